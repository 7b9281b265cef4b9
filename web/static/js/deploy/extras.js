// Finds the values of a handwritten link for which the form has no field of its own. No side effects.
import { isGroup, labelOf } from './labels.js';
import { conditionOf, conditions, isObject } from './spec.js';

/** @typedef {import('./spec.js').Spec} Spec */
/** @typedef {{path: string[], field: string, value: string}} Extra field: the path as errors write it */

/** @param {string} parent @param {string} name */
const joined = (parent, name) => (parent ? `${parent}.${name}` : name);

/** @param {string} kind the path of the object, without list indexes @param {object} object @param {string} name */
function hasField(kind, object, name) {
  const isCondition = kind === 'settings.admin.oidc.grant' && conditions.some((key) => key === name);
  if (isCondition) return name === conditionOf(/** @type {import('./spec.js').Grant} */ (object));
  const isMember = /^\w+$/.test(name) && name !== 'webhook_url'; // that field is no part of the spec
  return isMember && labelOf(joined(kind, name)) !== '';
}

/** @param {unknown} value @param {string} kind @param {string[]} path @param {string} field @returns {Extra[]} */
function extrasIn(value, kind, path, field) {
  if ((kind !== '' && !isGroup(kind)) || !isObject(value)) return [];
  if (Array.isArray(value))
    return value.flatMap((item, i) => extrasIn(item, kind, [...path, `${i}`], `${field}[${i}]`));

  return Object.entries(value).flatMap(([name, member]) => {
    const at = { path: [...path, name], field: joined(field, name) };
    if (hasField(kind, value, name)) return extrasIn(member, joined(kind, name), at.path, at.field);
    return [{ ...at, value: JSON.stringify(member) }];
  });
}

/** @param {Spec} spec */
export function extrasOf(spec) {
  return extrasIn(spec, '', [], '');
}

/** @param {Spec} spec @param {Extra} extra @returns {Spec} */
export function withoutExtra(spec, { path }) {
  const copy = JSON.parse(JSON.stringify(spec));
  const parent = path.slice(0, -1).reduce((object, name) => object[name], copy);
  delete parent[path[path.length - 1]];
  return copy;
}
