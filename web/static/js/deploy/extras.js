// Finds the values of a handwritten link for which the form has no field of its own. No side effects.
import { conditionOf, isObject } from './spec.js';

/** @typedef {import('./spec.js').Spec} Spec */
/** @typedef {{path: string[], field: string, value: string}} Extra field: the path as errors write it */

/**
 * The members that the form can show, for each object of a spec. An object has its path here, without list indexes.
 * @type {Record<string, string>}
 */
const members = {
  '':
    'name target http gateway dns search_domains time_servers syslog_server console_changes otlp_endpoint image ' +
    'namespace metrics node client_tls client admin outbound settings',
  node: 'id hosts sans listen client_port raft_port admin_port http_port data_dir address gateway dns',
  client_tls: 'mode client_certificates allow_plaintext ca',
  client: 'name',
  admin: 'name role manages',
  outbound: 'proxy no_proxy ca',
  settings: 'max_waiters max_total_waiters max_connections namespace admin',
  'settings.namespace': 'prefix clients observers max_locks max_waiters',
  'settings.admin': 'oidc',
  'settings.admin.oidc': 'issuer client_id groups_claim scopes grant',
  'settings.admin.oidc.grant': 'role manages',
};

/** @param {string} kind a key of members @param {Record<string, unknown>} object */
function shownMembers(kind, object) {
  const names = members[kind].split(' ');
  if (kind !== 'settings.admin.oidc.grant') return names;
  return [...names, conditionOf(/** @type {import('./spec.js').Grant} */ (object))];
}

/** @param {string} parent @param {string} name */
const joined = (parent, name) => (parent ? `${parent}.${name}` : name);

/** @param {unknown} value @param {string} kind @param {string[]} path @param {string} field @returns {Extra[]} */
function extrasIn(value, kind, path, field) {
  if (!Object.hasOwn(members, kind) || !isObject(value)) return [];
  if (Array.isArray(value))
    return value.flatMap((item, i) => extrasIn(item, kind, [...path, `${i}`], `${field}[${i}]`));

  const shown = shownMembers(kind, value);
  return Object.entries(value).flatMap(([name, member]) => {
    const at = { path: [...path, name], field: joined(field, name) };
    if (shown.includes(name)) return extrasIn(member, joined(kind, name), at.path, at.field);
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
