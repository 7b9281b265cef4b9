// The form's words for the paths of a cluster.toml, which the server uses in its errors. No side effects.

/** @typedef {import('./spec.js').Spec} Spec */

/** The label of each field or group, by its path without list indexes. @type {Record<string, string>} */
const labels = {
  name: 'Cluster name',
  target: 'How the nodes run',
  node: 'Nodes',
  'node.id': 'ID',
  'node.hosts': 'Host',
  'node.address': 'Static address',
  'node.gateway': 'Gateway',
  'node.dns': 'DNS servers',
  'node.client_port': 'Client port',
  'node.raft_port': 'Port for other nodes',
  'node.admin_port': 'Console port',
  'node.http_port': 'HTTP API port',
  'node.data_dir': 'Data directory',
  'node.listen': 'Listen address',
  'node.sans': 'More names in certificates',
  http: 'HTTP API for locks',
  image: 'Image',
  namespace: 'Kubernetes namespace',
  gateway: 'Gateway',
  dns: 'DNS servers',
  search_domains: 'Search domains',
  time_servers: 'Time servers',
  syslog_server: 'Syslog server',
  client_tls: 'Encryption',
  'client_tls.mode': 'TLS for clients',
  'client_tls.client_certificates': 'Require client certificates',
  'client_tls.allow_plaintext': 'Allow connections without TLS',
  'client_tls.ca': 'Certificate of your CA',
  client: 'Programs that use locks',
  'client.name': 'Programs that use locks',
  admin: 'Console users',
  'admin.name': 'Name',
  'admin.role': 'Role',
  'admin.manages': 'Manages',
  console_changes: 'Let admins make changes in the console',
  webhook_url: 'Webhook URL',
  settings: 'Settings',
  'settings.namespace': 'Namespaces',
  'settings.namespace.prefix': 'Key prefix',
  'settings.namespace.clients': 'Clients',
  'settings.namespace.observers': 'Observers',
  'settings.namespace.max_locks': 'Lock quota',
  'settings.namespace.max_waiters': 'Waiter quota',
  'settings.admin': 'Console',
  'settings.admin.oidc': 'Single sign-on',
  'settings.admin.oidc.issuer': 'Issuer',
  'settings.admin.oidc.client_id': 'Client ID',
  'settings.admin.oidc.groups_claim': 'Claim with groups or roles',
  'settings.admin.oidc.scopes': 'Scopes',
  'settings.admin.oidc.grant': 'Grants',
  'settings.admin.oidc.grant.group': 'Group',
  'settings.admin.oidc.grant.email': 'Email address',
  'settings.admin.oidc.grant.domain': 'Domain',
  'settings.admin.oidc.grant.subject': 'Subject',
  'settings.admin.oidc.grant.role': 'Role',
  'settings.admin.oidc.grant.manages': 'Manages',
  outbound: 'Company proxy and CA',
  'outbound.proxy': 'Proxy',
  'outbound.no_proxy': 'No proxy for',
  'outbound.ca': 'Company CA certificate',
  'settings.max_waiters': 'Waiters per key',
  'settings.max_total_waiters': 'Waiters in total',
  'settings.max_connections': 'Connections',
  otlp_endpoint: 'OTLP collector for traces',
  metrics: 'Prometheus metrics',
};

/** Returns the label of a path, or '' if the form has no field for it. @param {string} path */
export function labelOf(path) {
  const plain = path.replaceAll(/\[\d+\]/g, '');
  return Object.hasOwn(labels, plain) ? labels[plain] : '';
}

/** Reports whether a path has fields below it. @param {string} path without list indexes */
export function isGroup(path) {
  return Object.keys(labels).some((other) => other.startsWith(`${path}.`));
}

/** Names the list item of a path, such as "node b", or returns ''. @param {string} path @param {Spec} spec */
function ownerOf(path, spec) {
  const [, list, index] = /^(?:.*\.)?(node|admin|namespace|grant)\[(\d+)\]/.exec(path) ?? [];
  const i = Number(index);
  if (list === 'node') return `node ${spec.node[i]?.id || i + 1}`;
  if (list === 'admin') return `user ${spec.admin[i]?.name || i + 1}`;
  if (list === 'namespace') return `namespace ${spec.settings?.namespace?.[i]?.prefix || i + 1}`;
  return list ? `grant ${i + 1}` : '';
}

/** Names a field, as in "Host of node b". A path without one stays. @param {string} path @param {Spec} spec */
export function fieldName(path, spec) {
  const [label, owner] = [labelOf(path), ownerOf(path, spec)];
  if (!label) return path;
  if (!owner) return label;
  return isGroup(path.replaceAll(/\[\d+\]/g, '')) ? owner : `${label} of ${owner}`;
}

/** A value in quotes, or a word that may be a path, perhaps as a TOML header or with the value true. */
const quoteOrPath = /"(?:[^"\\]|\\.)*"|(set )?(?<![\w./@-])\[*([a-z]\w*(?:\[\d+\]|\.[a-z]\w*)*)\]*( = true)?/g;

/**
 * Turns an error or a note of the server into a sentence in the form's words. Quoted values stay as they are.
 * @param {Api.Fault} fault @param {Spec} spec
 */
export function inWords({ field, text }, spec) {
  const worded = text.replaceAll(quoteOrPath, (match, verb = '', /** @type {string} */ word = '', isSwitch) => {
    if (!isSwitch && !/[._[]/.test(word)) return match;
    const sibling = field.replace(/[^.]*$/, word);
    const path = [`${field}.${word}`, sibling, word, `settings.${word}`].find(labelOf);
    if (!path) return match;
    const label = labelOf(path);
    const owner = path === word ? ownerOf(path, spec) : '';
    if (isSwitch) return `${verb && 'turn on '}“${label}”`;
    if (path.endsWith(']') && owner) return verb + owner;
    return owner ? `${verb}“${label}” of ${owner}` : `${verb}“${label}”`;
  });
  const capitalized = worded.replace(/^[a-z]+(?=[ :,])/, (word) => word[0].toUpperCase() + word.slice(1));
  return /[.?]$/.test(capitalized) ? capitalized : `${capitalized}.`;
}
