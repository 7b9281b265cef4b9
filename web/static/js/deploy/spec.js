// The data of the form: a cluster.toml as JSON. The server completes it by the rules of "ticketing generate init".
import { labelOf } from './labels.js';

/**
 * @typedef {{id: string, hosts?: string[], sans?: string[], listen?: string, client_port?: number, raft_port?: number,
 *   admin_port?: number, http_port?: number, data_dir?: string, address?: string, gateway?: string, dns?: string[],
 *   settings?: Settings}} Node
 * @typedef {{name: string, target?: string, image?: string, namespace?: string, otlp_endpoint?: string, metrics?: boolean,
 *   http?: boolean, time_servers?: string[], syslog_server?: string, certificate_days?: number, console_changes?: boolean,
 *   gateway?: string, dns?: string[], search_domains?: string[], outbound?: {proxy?: string, no_proxy?: string[], ca?: string},
 *   client_tls: {mode?: string, allow_plaintext?: boolean, client_certificates?: boolean, ca?: string},
 *   settings?: Settings, node: Node[], client: {name: string}[], admin: User[]}} Spec
 * @typedef {{namespace?: Rules[], admin?: {oidc?: Provider}, max_waiters?: number, max_total_waiters?: number,
 *   max_connections?: number}} Settings those that the form has fields for; a link can have others
 * @typedef {{name: string, role: string, manages?: string[]}} User
 * @typedef {{prefix: string, clients?: string[], observers?: string[], max_locks?: number, max_waiters?: number}} Rules
 * @typedef {{group?: string, email?: string, domain?: string, subject?: string, role: string, manages?: string[]}} Grant
 * @typedef {{issuer?: string, client_id?: string, groups_claim?: string, scopes?: string[], grant?: Grant[]}} Provider
 */

export const targets = [
  { value: 'systemd', name: 'systemd', about: 'You copy one program.' },
  { value: 'deb', name: 'Debian package', about: 'You install it on each host.' },
  { value: 'appliance', name: 'Appliance', about: 'Ready-made VMs.' },
  { value: 'compose', name: 'Docker Compose', about: 'All nodes run on one host.' },
  { value: 'kubernetes', name: 'Kubernetes', about: 'A StatefulSet with its services.' },
  { value: '', name: 'By hand', about: 'You start each node yourself.' },
];

/** Returns the answers that an empty form suggests. @returns {Spec} */
export function initialSpec() {
  return {
    name: 'locks',
    target: 'systemd',
    client_tls: { mode: 'generated' },
    node: ['a', 'b', 'c'].map((id) => ({ id })),
    client: [{ name: 'app' }],
    admin: [{ name: 'admin', role: 'admin' }],
  };
}

/**
 * Returns an ID for a new node.
 * @param {Node[]} nodes
 */
export function nextId(nodes) {
  for (let i = 0; i < 26; i++) {
    const id = String.fromCharCode(97 + i);
    if (!nodes.some((n) => n.id === id)) return id;
  }
  return `n${nodes.length + 1}`;
}

/**
 * Changes the number of nodes. Those that were set aside return before new ones are added.
 * @param {Node[]} nodes @param {Node[]} aside @param {number} count @returns {[nodes: Node[], aside: Node[]]}
 */
export function withNodes(nodes, aside, count) {
  const all = [...nodes, ...aside];
  while (all.length < count) all.push({ id: nextId(all) });
  return [all.slice(0, count), all.slice(count)];
}

/** The lists that only appliances have. */
const networkLists = /** @type {const} */ (['dns', 'search_domains', 'time_servers']);

/**
 * @template {object} T
 * @param {T} object @param {(keyof T)[]} names of optional members @returns {T}
 */
export function without(object, names) {
  const rest = { ...object };
  for (const name of names) delete rest[name];
  return rest;
}

/** The paths of the fields for numbers. */
const numberFields =
  /^(node\[\d+\]\.\w+_port|settings\.(namespace\[\d+\]\.)?max_(locks|waiters|total_waiters|connections))$/;

/** Returns the value of a field for a number. Any other text stays, so that it can be corrected. @param {string} text */
export function numberOf(text) {
  const digits = text.trim();
  if (digits === '') return undefined;
  return /^[1-9]\d{0,14}$/.test(digits) ? Number(digits) : text;
}

/**
 * Returns the errors in the fields for numbers. The server can't tell a port of 0 from an empty field.
 * @param {Spec} spec @returns {Api.Fault[]}
 */
export function numberFaults(spec) {
  return [...leaves(spec)]
    .filter(([field, value]) => numberFields.test(field) && typeof numberOf(value) !== 'number')
    .map(([field]) => ({ field, text: 'enter a whole number above 0, or leave the field empty' }));
}

/**
 * Returns the body of a request for a preview or a bundle.
 * @param {Spec} spec
 * @param {string} webhookURL a secret, which is why it is not part of the spec and its link
 */
export function requestOf(spec, webhookURL) {
  return { spec: lean(trimmed(spec)), init: true, webhook_url: webhookURL };
}

/** The fields in which white space counts, and in which an empty text stands for the namespace of all other keys. */
const keyPrefixFields = ['prefix', 'manages'];

/**
 * Removes the white space that comes along with pasted values.
 * @param {unknown} value
 * @returns {unknown}
 */
function trimmed(value) {
  if (typeof value === 'string') return value.trim();
  if (Array.isArray(value)) return value.map(trimmed);
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, keyPrefixFields.includes(k) ? v : trimmed(v)]));
}

/** @param {Spec} spec @returns {Provider | undefined} */
export function providerOf(spec) {
  return spec.settings?.admin?.oidc;
}

/** @param {Spec} spec @param {Provider | undefined} oidc @returns {Spec} */
export function withProvider(spec, oidc) {
  return { ...spec, settings: { ...spec.settings, admin: { ...spec.settings?.admin, oidc } } };
}

/** The keys of which a grant has one. */
export const conditions = /** @type {const} */ (['group', 'email', 'domain', 'subject']);

/** @param {Grant} grant */
export function conditionOf(grant) {
  return conditions.find((key) => key in grant) ?? 'group';
}

/** @param {unknown} value @returns {value is Record<string, unknown>} */
export function isObject(value) {
  return value !== null && typeof value === 'object';
}

/** Reports whether the form can show a provider from a link. @param {unknown} provider */
function isProvider(provider) {
  if (!isObject(provider)) return false;
  const grants = provider.grant ?? [];
  const isGrant = (/** @type {unknown} */ grant) => isObject(grant) && Array.isArray(grant.manages ?? []);
  return Array.isArray(provider.scopes ?? []) && Array.isArray(grants) && grants.every(isGrant);
}

/** Splits a text at commas and spaces. @param {string} text */
export function words(text) {
  return text.split(/[\s,]+/).filter((w) => w !== '');
}

/**
 * Removes empty values, to make the link short. false is kept, because it may differ from the default.
 * @param {unknown} value
 * @returns {unknown}
 */
export function lean(value) {
  if (Array.isArray(value)) return value.map(lean);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, v]) => v !== '' && v !== undefined && !(Array.isArray(v) && v.length === 0))
      .map(([k, v]) => [k, k === 'namespace' && Array.isArray(v) ? v.map(leanRules) : lean(v)]),
  );
}

/** In a namespace, an empty prefix or list of clients has a meaning. @param {Rules} rules */
function leanRules(rules) {
  return rules.observers?.length ? rules : without(rules, ['observers']);
}

/** Reports whether a URL has a user, or a password whose @ is still to be typed. @param {string} url */
function mayHavePassword(url) {
  const afterScheme = url.trim().replace(/^\w+:\/\//, '');
  const afterIPv6 = afterScheme.replace(/^\[[^\]]*/, '');
  return url.includes('@') || /^[^/]*:\d*[^\d/]/.test(afterIPv6);
}

/** @param {string} text */
function hasPrivateKey(text) {
  return text.includes('PRIVATE KEY');
}

/** The fields into which a user may enter a secret by mistake. */
const riskyFields = [
  { path: 'client_tls.ca', isSecret: hasPrivateKey },
  { path: 'settings.admin.oidc.issuer', isSecret: mayHavePassword },
  { path: 'outbound.proxy', isSecret: mayHavePassword },
  { path: 'outbound.ca', isSecret: hasPrivateKey },
  { path: 'syslog_server', isSecret: mayHavePassword },
  { path: 'otlp_endpoint', isSecret: mayHavePassword },
];

/** Returns the labels of the risky fields that aren't empty. @param {Spec} spec */
export function filledRiskyFields(spec) {
  const values = leaves(spec);
  return riskyFields.filter(({ path }) => values.get(path)).map(({ path }) => labelOf(path));
}

/**
 * Returns a copy without the values that may contain a private key or a password.
 * @param {Spec} spec
 * @param {string} [unfinished] the path of the field that the user is typing in. Until its @ follows, a password can
 *   look like a port, and a token like a host
 * @returns {Spec}
 */
export function withoutSecrets(spec, unfinished) {
  const values = leaves(spec);
  const copy = JSON.parse(JSON.stringify(spec));
  for (const { path, isSecret } of riskyFields) {
    const value = values.get(path);
    if (!value || (path !== unfinished && !isSecret(value))) continue;
    const names = path.split('.');
    const parent = names.slice(0, -1).reduce((object, name) => object[name], copy);
    delete parent[names[names.length - 1]];
  }
  return copy;
}

/**
 * Encodes a spec for a link, without secrets.
 * @param {Spec} spec
 */
export function encode(spec) {
  const bytes = new TextEncoder().encode(JSON.stringify(lean(withoutSecrets(spec))));
  return btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(''))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');
}

/**
 * Decodes the spec in a link. Returns null if it is invalid.
 * @param {string} text @returns {Spec | null}
 */
export function decode(text) {
  try {
    const bytes = Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));
    return specOf(JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)));
  } catch {
    return null;
  }
}

/**
 * Returns a spec that the form can show, or null. The server checks the values that this passes on.
 * @param {unknown} got
 * @returns {Spec | null}
 */
export function specOf(got) {
  if (!isObject(got) || typeof got.name !== 'string') return null;
  const settings = isObject(got.settings) ? got.settings : {};
  const [nodes, clients, users, namespaces] = [got.node, got.client, got.admin, settings.namespace].map(objects);
  if (!nodes || !clients || !users || !namespaces) return null;

  const hasValidLists = namespaces.every((n) => Array.isArray(n.clients ?? []) && Array.isArray(n.observers ?? []));
  if (!hasValidLists) return null;
  const provider = isObject(settings.admin) ? settings.admin.oidc : undefined;
  if (provider !== undefined && !isProvider(provider)) return null;

  return {
    ...got,
    name: got.name,
    target: String(got.target ?? ''),
    client_tls: { mode: 'generated', ...(isObject(got.client_tls) && got.client_tls) },
    ...Object.fromEntries(networkLists.filter((name) => name in got).map((name) => [name, strings(got[name])])),
    ...('outbound' in got && { outbound: outboundOf(got.outbound) }),
    node: nodes.map((n) => ({
      ...n,
      id: String(n.id ?? ''),
      hosts: strings(n.hosts),
      ...(Boolean(n.sans) && { sans: strings(n.sans) }),
      ...(n.address !== undefined && { address: String(n.address) }),
      ...(n.dns !== undefined && { dns: strings(n.dns) }),
    })),
    client: clients.map((c) => ({ name: String(c.name ?? '') })),
    admin: users.map((a) => ({
      name: String(a.name ?? ''),
      role: String(a.role ?? 'viewer'),
      ...(Boolean(a.manages) && { manages: strings(a.manages) }),
    })),
  };
}

/** @param {unknown} got @returns {Spec['outbound']} */
function outboundOf(got) {
  if (!isObject(got)) return undefined;
  return { proxy: strings([got.proxy])[0], no_proxy: strings(got.no_proxy), ca: strings([got.ca])[0] };
}

/** Returns a list of objects, or null if it is something else. A missing list is empty. @param {unknown} list */
function objects(list = []) {
  return Array.isArray(list) && list.every(isObject) ? list : null;
}

/** @param {unknown} list @returns {string[]} */
function strings(list) {
  return Array.isArray(list) ? list.filter((s) => typeof s === 'string') : [];
}

/**
 * Returns the errors of a field and its subfields.
 * @param {Api.Fault[]} faults @param {string} field
 */
export function faultsAt(faults, field) {
  return faults
    .filter((f) => f.field === field || f.field.startsWith(`${field}[`) || f.field.startsWith(`${field}.`))
    .map((f) => f.text);
}

/**
 * Groups files by directory, the root first.
 * @param {Api.PreviewFile[]} files
 */
export function folders(files) {
  /** @type {Map<string, Api.PreviewFile[]>} */
  const byFolder = new Map([['', []]]);
  for (const f of files) {
    const at = f.path.lastIndexOf('/');
    const folder = at < 0 ? '' : f.path.slice(0, at);
    const list = byFolder.get(folder);
    if (list) list.push(f);
    else byFolder.set(folder, [f]);
  }
  return [...byFolder].map(([folder, list]) => ({ folder, files: list }));
}

/**
 * Returns all values that differ from those of another spec.
 * @param {Spec} spec @param {Spec} defaults @returns {{field: string, value: string}[]}
 */
export function changes(spec, defaults) {
  const now = leaves(spec),
    before = leaves(defaults);
  return [...new Set([...now.keys(), ...before.keys()])]
    .sort()
    .filter((field) => now.get(field) !== before.get(field))
    .map((field) => ({ field, value: now.get(field) || 'empty' }));
}

/**
 * Returns the values in an object by path.
 * @param {unknown} value
 * @param {Map<string, string>} into
 */
function leaves(value, path = '', into = new Map()) {
  if (Array.isArray(value)) value.forEach((v, i) => leaves(v, `${path}[${i}]`, into));
  else if (isObject(value)) Object.entries(value).forEach(([k, v]) => leaves(v, path ? `${path}.${k}` : k, into));
  else if (value !== undefined) into.set(path, String(value));
  return into;
}
