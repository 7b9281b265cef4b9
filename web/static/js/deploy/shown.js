// What the form shows of the typed values. Only that goes into a bundle or a link. No side effects.
import { without } from './spec.js';

/** @typedef {import('./spec.js').Spec} Spec */
/** @typedef {import('./spec.js').Node} Node */

/** @param {Spec} spec */
const isAppliance = (spec) => spec.target === 'appliance';
/** @param {Spec} spec */
const isServer = (spec) => !isAppliance(spec);
/** @param {Spec} spec */
const isContainer = (spec) => spec.target === 'compose' || spec.target === 'kubernetes';

/** When the form has a field. It always has those that aren't listed. @type {Record<string, (spec: Spec) => boolean>} */
const conditions = {
  gateway: isAppliance,
  dns: isAppliance,
  search_domains: isAppliance,
  time_servers: isAppliance,
  syslog_server: isAppliance,
  image: isContainer,
  namespace: (spec) => spec.target === 'kubernetes',
  console_changes: (spec) => !isContainer(spec),
  'client_tls.ca': (spec) => spec.client_tls.mode === 'provided',
  'client_tls.allow_plaintext': (spec) => spec.client_tls.mode === 'off',
  'node.address': isAppliance,
  'node.gateway': isAppliance,
  'node.dns': isAppliance,
  'node.client_port': isServer,
  'node.raft_port': isServer,
  'node.admin_port': isServer,
  'node.http_port': (spec) => isServer(spec) && spec.http !== false,
  'node.data_dir': isServer,
  'node.listen': isServer,
};

/** Reports whether the form has a field. @param {Spec} spec @param {string} field such as node.listen */
export function shows(spec, field) {
  return !Object.hasOwn(conditions, field) || conditions[field](spec);
}

/** Reports whether the server has no default for the hosts. @param {Spec} spec */
export const needsHosts = (spec) => Boolean(spec.target) && !isContainer(spec);

/** Returns the paths of the hosts that the form asks for, without an error. @param {Spec} spec */
export function unanswered(spec) {
  if (!needsHosts(spec)) return [];
  return spec.node.flatMap((n, i) => (n.address || n.hosts?.length ? [] : [`node[${i}].hosts`]));
}

/** @param {Node} node */
export const exampleHost = ({ id }) => `${id || 'node'}.example.com`;

/** Fills in missing hosts for a preview, unless that would mean DHCP. @param {Spec} spec @returns {Spec} */
export function withExamples(spec) {
  if (!needsHosts(spec) || isAppliance(spec)) return spec;
  return { ...spec, node: spec.node.map((n) => (n.hosts?.length ? n : { ...n, hosts: [exampleHost(n)] })) };
}

/** Returns the hosts that the form shows until the user edits them. @param {Spec} spec @param {Node} node */
function suggestedHosts(spec, { address }) {
  return address && !isAppliance(spec) ? [address.split('/')[0]] : [];
}

/** @param {Spec} spec @param {Node} node */
export function hostsOf(spec, node) {
  return node.hosts ?? suggestedHosts(spec, node);
}

/** Reports whether admins may make changes in the console. @param {Spec} spec */
export function allowsChanges(spec) {
  return spec.console_changes ?? isAppliance(spec);
}

/** Returns the spec with the suggested values, and without those of hidden fields. @param {Spec} typed @returns {Spec} */
export function shownOf(typed) {
  /** @type {<T extends object>(object: T, prefix: string) => T} */
  const visible = (object, prefix) => {
    const hidden = Object.keys(object).filter((name) => !shows(typed, prefix + name));
    return without(object, /** @type {never[]} */ (hidden));
  };
  const node = typed.node.map((n) => visible({ ...n, hosts: hostsOf(typed, n) }, 'node.'));
  const tls = visible(typed.client_tls, 'client_tls.');
  return visible({ ...typed, node, client_tls: tls, console_changes: allowsChanges(typed) || undefined }, '');
}

/** Returns typed values with which the form shows the spec of a link. @param {Spec} linked @returns {Spec} */
export function typedOf(linked) {
  const isSuggested = (/** @type {Node} */ n) => String(n.hosts) === String(suggestedHosts(linked, n));
  const node = linked.node.map((n) => (isSuggested(n) ? without(n, ['hosts']) : n));
  return { ...linked, node, console_changes: Boolean(linked.console_changes) };
}
