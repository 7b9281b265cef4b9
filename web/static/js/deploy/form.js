// The form that describes a cluster. Each field shows its errors.
import { useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { allowsChanges, hostsOf, shows } from './shown.js';
import { faultsAt, nextId, numberOf, targets, withNodes, words } from './spec.js';

/** @typedef {import('./spec.js').Spec} Spec */
/** @typedef {import('./spec.js').Rules} Rules */
/** @typedef {import('./spec.js').Node} Node */
/** @typedef {import('./spec.js').User} User */
/**
 * spec has the typed values, including those of hidden fields.
 * completed is the spec with what the server has chosen for its empty fields. It lags behind the form by one request.
 * @typedef {{spec: Spec, completed?: Spec, faults: Api.Fault[], set: (change: Partial<Spec>) => void}} Props
 */

/**
 * @template Value
 * @typedef {{label: string, value: Value, at: string, faults: Api.Fault[], hint?: string, placeholder?: string}} FieldProps
 */

/**
 * @param {FieldProps<string | number | undefined> & {onChange: (text: string) => void, type?: string, rows?: number,
 *   inputmode?: string}} props
 */
export function Field({ label, value, at, faults, onChange, hint, type = 'text', placeholder, rows, inputmode }) {
  const wrong = faultsAt(faults, at);
  const id = `field-${at.replaceAll(/[^a-z0-9]+/g, '-')}`;
  const typed = (/** @type {Typed} */ e) => onChange(e.currentTarget.value);
  const common = {
    name: at,
    value: value ?? '',
    placeholder,
    inputmode,
    autocomplete: type === 'password' ? 'new-password' : 'off', // or the browser fills in the saved admin token
    spellcheck: false,
    onInput: typed,
    'aria-invalid': wrong.length > 0,
    'aria-describedby': wrong.length ? `${id}-wrong` : undefined,
  };
  return html`<label class="field ${wrong.length ? 'wrong' : ''}">
    ${label}
    ${rows ? html`<textarea class="mono" rows=${rows} ...${common}></textarea>` : html`<input type=${type} ...${common} />`}
    ${wrong.length ? html`<small class="says" id="${id}-wrong">${wrong.join(' ')}</small>` : hint && html`<small>${hint}</small>`}
  </label>`;
}

/**
 * @param {{label: string, checked?: boolean, onChange: (on: boolean) => void, hint?: string, name: string}} props
 *   checked: undefined while the server hasn't sent its default
 */
export function Check({ label, checked, onChange, hint, name }) {
  const changed = (/** @type {Typed} */ e) => onChange(e.currentTarget.checked);
  return html`<label class="check">
    <input type="checkbox" name=${name} checked=${checked ?? false} indeterminate=${checked === undefined} onChange=${changed} />
    <span>${label}${hint && html`<small>${hint}</small>`}</span>
  </label>`;
}

/**
 * @param {{label: string, value: string, options: {value: string, name: string}[], name: string,
 *   onChange: (value: string) => void}} props
 */
export function Choice({ label, value, options, name, onChange }) {
  return html`<label class="field">
    ${label}
    <select name=${name} value=${value} onChange=${(/** @type {Typed} */ e) => onChange(e.currentTarget.value)}>
      ${options.map((o) => html`<option value=${o.value}>${o.name}</option>`)}
    </select>
  </label>`;
}

/** The errors of a list as a whole. @param {{of: string, faults: Api.Fault[]}} props */
export function Wrong({ of, faults }) {
  const wrong = faults.filter((f) => f.field === of).map((f) => f.text);
  return wrong.length > 0 && html`<p class="says" role="alert">${wrong.join(' ')}</p>`;
}

/**
 * A list in one line. The text stays as it was typed, until the list is changed in another way.
 * @param {FieldProps<string[] | undefined> & {onChange: (list: string[]) => void}} props
 */
export function ListField({ value, onChange, ...rest }) {
  const [text, setText] = useState('');
  const typed = (/** @type {string} */ next) => {
    setText(next);
    onChange(words(next));
  };
  const listed = value?.join(', ') ?? '';
  const isTyped = words(text).join(', ') === listed;
  return html`<${Field} ...${rest} value=${isTyped ? text : listed} onChange=${typed} />`;
}

/**
 * It isn't an input of the type number, which would report a typing error as an empty field.
 * @param {FieldProps<number | string | undefined> & {onChange: (n: number | string | undefined) => void}} props
 */
function NumberField({ onChange, ...rest }) {
  const typed = (/** @type {string} */ text) => onChange(numberOf(text));
  return html`<${Field} ...${rest} inputmode="numeric" onChange=${typed} />`;
}

/**
 * Returns a function that gives the props of the field for a member of an object.
 * @template {object} T
 * @param {T} object
 * @param {string} prefix of its members' paths in the spec
 * @param {Api.Fault[]} faults
 * @param {(change: Partial<T>) => void} change
 * @returns {(name: keyof T & string) => object}
 */
export function binder(object, prefix, faults, change) {
  return (name) => ({
    at: prefix + name,
    value: object[name],
    faults,
    onChange: (/** @type {T[keyof T]} */ value) => change(/** @type {Partial<T>} */ ({ [name]: value })),
  });
}

/** @param {Props} props */
export function ClusterCard({ spec, completed, faults, set }) {
  const bind = binder(spec, '', faults, set);
  const size = spec.node.length;
  const sizes = [1, 3, 5].map(
    (n) =>
      html`<button type="button" aria-pressed=${size === n} onClick=${() => set(withNodes(spec, n))}>${n}</button>`,
  );
  const tolerance =
    size === 1
      ? 'no service while the node is down'
      : `keeps working if ${Math.floor((size - 1) / 2)} of ${size} nodes ${size < 5 ? 'fails' : 'fail'}`;
  const setTarget = (/** @type {string} */ target) => set({ target });
  return html`<section class="card">
    <header><h2>Cluster</h2></header>
    <div class="form">
      <${Field} label="Name" ...${bind('name')} hint="used in the names of certificates and services" />
      <fieldset><legend>Nodes</legend><div class="segment">${sizes}</div><small class="muted">${tolerance}</small></fieldset>
      <div class="whole">
        <${Choice} label="How the nodes run" name="target" value=${spec.target ?? ''} options=${targets} onChange=${setTarget} />
        <${Wrong} of="target" faults=${faults} />
      </div>
      <div class="whole">
        <${Check} name="http" label="HTTP API for locks" hint="The libraries for Python, Java and Node.js need it."
          checked=${spec.http ?? (completed && Boolean(completed.http))}
          onChange=${(/** @type {boolean} */ http) => set({ http })} />
        <${Wrong} of="http" faults=${faults} />
      </div>
    </div>
  </section>`;
}

/** @param {Props} props */
export function NodesCard(props) {
  const { spec, faults, set } = props;
  const add = () => set({ node: [...spec.node, { id: nextId(spec.node), hosts: [] }] });
  const addresses = html`<p class="muted about-nodes">
    Give each appliance a static address. To use DHCP instead, enter its reserved name or address under Host names.
    Clients and other nodes connect to the first host name, if the node has one.
  </p>`;
  return html`<section class="card">
    <header><h2>Nodes</h2><button type="button" class="small more" onClick=${add}>Add node</button></header>
    ${spec.target === 'appliance' && addresses}
    <${Wrong} of="node" faults=${faults} />
    ${spec.node.map((_, i) => html`<${NodeFields} key=${i} index=${i} ...${props} />`)}
  </section>`;
}

/** @param {Props & {index: number}} props */
function NodeFields({ index, spec, completed, faults, set }) {
  const node = spec.node[index];
  const change = (/** @type {Partial<Node>} */ fields) => set({ node: spec.node.with(index, { ...node, ...fields }) });
  const remove = () => set({ node: spec.node.toSpliced(index, 1) });
  const bind = binder({ ...node, hosts: hostsOf(spec, node) }, `node[${index}].`, faults, change);
  const Fields = shows(spec, 'node.address') ? ApplianceFields : ServerFields;
  const removeButton = html`<button type="button" class="small danger" onClick=${remove}>Remove node ${node.id}</button>`;
  return html`<fieldset class="node">
    <legend>Node ${node.id || index + 1}</legend>
    <div class="form ${spec.target === 'appliance' ? 'addressed' : ''}">
      <${Field} label="ID" ...${bind('id')} />
      <${Fields} index=${index} spec=${spec} completed=${completed} bind=${bind} />
      ${spec.node.length > 1 && removeButton}
    </div>
  </fieldset>`;
}

/** @typedef {{index: number, spec: Spec, completed?: Spec, bind: (name: keyof Node) => object}} NodeProps */

/** @param {NodeProps} props */
function ServerFields({ index, spec, completed, bind }) {
  const node = spec.node[index];
  const filled = completed?.node?.[index];
  const clientPort = Number(node.client_port) || (filled?.client_port ?? 5225);
  const hasHTTP = shows(spec, 'node.http_port');
  const httpPort = String(clientPort + 2);
  return html`<${ListField} label="Names and addresses" ...${bind('hosts')}
      placeholder=${filled?.hosts?.[0] ?? 'a.example.com, 10.0.0.1'}
      hint="Clients and other nodes connect to the first one. Write IPv6 addresses without brackets." />
    <details class="whole">
      <summary>Ports, data directory and more</summary>
      <div class="form">
        <${NumberField} label="Client port" ...${bind('client_port')} placeholder=${clientPort} />
        <${NumberField} label="Port for other nodes" ...${bind('raft_port')} placeholder=${filled?.raft_port ?? 5226} />
        <${NumberField} label="Console port" ...${bind('admin_port')} placeholder=${filled?.admin_port ?? 5280} />
        ${hasHTTP && html`<${NumberField} label="HTTP API port" ...${bind('http_port')} placeholder=${httpPort} />`}
        <${Field} label="Data directory" ...${bind('data_dir')} placeholder=${filled?.data_dir ?? '/var/lib/ticketing'} />
        <${Field} label="Listen address" ...${bind('listen')} placeholder=${filled?.listen ?? 'all addresses'} />
        <${ListField} label="Additional names in certificates" ...${bind('sans')} />
      </div>
    </details>`;
}

/** An appliance sets up its own network, and its ports and data directory are fixed. @param {NodeProps} props */
function ApplianceFields({ index, spec, bind }) {
  const hostsHint = spec.node[index].address ? 'optional' : 'only needed with DHCP';
  return html`<${Field} label="Static address" ...${bind('address')} placeholder="such as 10.0.0.${11 + index}/24" />
    <div class="whole"><${ListField} label="Host names" ...${bind('hosts')} placeholder=${hostsHint} /></div>
    <details class="whole">
      <summary>Another gateway and more</summary>
      <div class="form">
        <${Field} label="Gateway of this node" ...${bind('gateway')} placeholder=${spec.gateway} />
        <${ListField} label="DNS servers of this node" ...${bind('dns')} placeholder=${spec.dns?.join(', ')} />
        <${ListField} label="Additional names in certificates" ...${bind('sans')} />
      </div>
    </details>`;
}

const modes = [
  { value: 'generated', name: 'TLS, generated certificates' },
  { value: 'provided', name: 'TLS, your own certificates' },
  { value: 'off', name: 'no TLS' },
];

/** @param {Props} props */
export function EncryptionCard({ spec, faults, set }) {
  const tls = spec.client_tls;
  const change = (/** @type {Spec['client_tls']} */ fields) => set({ client_tls: { ...tls, ...fields } });
  const bind = binder(tls, 'client_tls.', faults, change);
  const ca = html`<div class="whole">
    <${Field} label="Certificate of your CA, if clients don’t trust it yet" ...${bind('ca')} rows="4"
      placeholder="-----BEGIN CERTIFICATE-----" />
  </div>`;
  const plaintext = html`<div class="whole">
    <${Check} name="allow_plaintext" label="Allow connections without TLS"
      hint="anyone on the network can read, acquire and release locks" checked=${tls.allow_plaintext ?? false}
      onChange=${(/** @type {boolean} */ on) => change({ allow_plaintext: on })} />
  </div>`;
  return html`<section class="card">
    <header><h2>Encryption</h2><span class="muted">connections between nodes are always encrypted</span></header>
    <div class="form">
      <${Choice} label="Client connections" name="client_tls.mode" value=${tls.mode ?? 'generated'} options=${modes}
        onChange=${(/** @type {string} */ mode) => change({ mode })} />
      <${Check} name="client_certificates" label="Require client certificates" hint="in addition to tokens"
        checked=${tls.client_certificates ?? false}
        onChange=${(/** @type {boolean} */ on) => change({ client_certificates: on })} />
      ${shows(spec, 'client_tls.ca') && ca}
      ${shows(spec, 'client_tls.allow_plaintext') && plaintext}
      <${Wrong} of="client_tls.mode" faults=${faults} />
    </div>
  </section>`;
}

/** @param {Props} props */
export function PeopleCard({ spec, faults, set }) {
  const setClients = (/** @type {string[]} */ names) => set({ client: names.map((name) => ({ name })) });
  const add = () => set({ admin: [...spec.admin, { name: '', role: 'viewer' }] });
  const editing = html`<div class="whole">
    <${Check} name="console_changes" label="Let admins make changes in the console" checked=${allowsChanges(spec)}
      hint="They can then add and remove clients, users and receivers on the Settings page."
      onChange=${(/** @type {boolean} */ on) => set({ console_changes: on })} />
  </div>`;
  return html`<section class="card">
    <header><h2>Clients and users</h2></header>
    <${Wrong} of="client" faults=${faults} />
    <${Wrong} of="admin" faults=${faults} />
    <div class="form">
      <div class="whole">
        <${ListField} label="Programs that use locks" at="client" value=${spec.client.map((c) => c.name)}
          faults=${faults.filter((f) => f.field !== 'client')} onChange=${setClients}
          hint="Each gets its own client token. The console shows these names." placeholder="web, batch" />
      </div>
      ${spec.admin.map((_, i) => html`<${UserFields} key=${i} index=${i} spec=${spec} faults=${faults} set=${set} />`)}
      <button type="button" class="small" onClick=${add}>Add user</button>
      ${shows(spec, 'console_changes') && editing}
    </div>
  </section>`;
}

/** @param {{url: string, faults: Api.Fault[], onChange: (url: string) => void}} props */
export function NotificationsCard({ url, faults, onChange }) {
  const field = html`<${Field} label="Webhook URL" at="webhook_url" type="password" value=${url} faults=${faults}
    onChange=${onChange} placeholder="https://hooks.slack.com/services/…"
    hint="The URL is a secret. It is saved in the bundle’s file webhook-url, but not in cluster.toml or in a link." />`;
  const insecure = html`<p class="muted">A webhook URL is a secret, so you can enter it only over HTTPS or on localhost.</p>`;
  return html`<section class="card">
    <header>
      <h2>Notifications</h2>
      <span class="muted">alerts about failed jobs, deadlocks and outages</span>
      <a class="more" href="manual/topic/notifications" target="_blank">Email, PagerDuty and others</a>
    </header>
    ${window.isSecureContext ? field : insecure}
  </section>`;
}

export const roleOptions = ['viewer', 'operator', 'admin'].map((value) => ({ value, name: value }));

/** @param {Props & {index: number}} props */
function UserFields({ index, spec, faults, set }) {
  const user = spec.admin[index];
  const at = `admin[${index}]`;
  const change = (/** @type {Partial<User>} */ fields) =>
    set({ admin: spec.admin.with(index, { ...user, ...fields }) });
  const remove = () => set({ admin: spec.admin.toSpliced(index, 1) });
  const bind = binder(user, `${at}.`, faults, change);
  return html`<fieldset class="whole row">
    <legend>Console user</legend>
    <${Field} label="Name" ...${bind('name')} />
    <${Choice} label="Role" name="${at}.role" value=${user.role} options=${roleOptions}
      onChange=${(/** @type {string} */ role) => change({ role })} />
    ${spec.admin.length > 1 && html`<button type="button" class="small danger" onClick=${remove}>Remove ${user.name}</button>`}
    <${Manages} of=${user} at="${at}.manages" spec=${spec} faults=${faults}
      onChange=${(/** @type {string[]} */ manages) => change({ manages })} />
  </fieldset>`;
}

/**
 * The namespaces that a user manages. One that was renamed or removed stays listed with its error, until it is unchecked.
 * @param {Omit<Props, 'set'> & {of: {role: string, manages?: string[]}, at: string,
 *   onChange: (prefixes: string[]) => void}} props
 */
export function Manages({ of: { role, manages = [] }, at, spec, faults, onChange }) {
  const namespaces = role === 'admin' ? [] : (spec.settings?.namespace ?? []); // an admin may operate all of them
  const prefixes = [...new Set([...namespaces.map((n) => n.prefix), ...manages])];
  const boxes = prefixes.map(
    (prefix) => html`<${Check} key=${prefix} name="${at}.${prefix}" checked=${manages.includes(prefix)}
    label=${`Manages ${prefix || 'all other keys'}`}
    onChange=${(/** @type {boolean} */ on) => onChange(on ? [...manages, prefix] : manages.filter((p) => p !== prefix))}/>`,
  );
  return boxes.length > 0 && html`<div class="manages">${boxes}<${Wrong} of=${at} faults=${faults}/></div>`;
}

/** @param {Props} props */
export function NamespacesCard({ spec, faults, set }) {
  const list = spec.settings?.namespace ?? [];
  const setList = (/** @type {Rules[]} */ namespace) => set({ settings: { ...spec.settings, namespace } });
  const add = () => {
    const name = spec.client.find((c) => !list.some((n) => n.clients?.includes(c.name)))?.name;
    setList([...list, name ? { prefix: `${name}/`, clients: [name] } : { prefix: '' }]);
  };
  const fields = list.map(
    (n, i) => html`<${RulesFields} key=${i} of=${n} at="settings.namespace[${i}]" faults=${faults}
      change=${(/** @type {Partial<Rules>} */ change) => setList(list.map((x) => (x === n ? { ...n, ...change } : x)))}
      remove=${() => setList(list.filter((x) => x !== n))} />`,
  );
  return html`<section class="card">
    <header>
      <h2>Namespaces</h2>
      <span class="muted">keys and quotas for each team</span>
      <button type="button" class="small more" onClick=${add}>Add namespace</button>
    </header>
    <${Wrong} of="settings.namespace" faults=${faults} />
    ${list.length === 0 && html`<p class="muted">Every client can use every key.</p>`}
    ${fields}
  </section>`;
}

const audiences = [
  { value: 'listed', name: 'only the listed clients' },
  { value: 'all', name: 'all clients except observers' },
];

/** @param {{of: Rules, at: string, faults: Api.Fault[], change: (change: Partial<Rules>) => void, remove: () => void}} props */
function RulesFields({ of, at, faults, change, remove }) {
  const bind = binder(of, `${at}.`, faults, change);
  return html`<fieldset class="node">
    <legend>${of.prefix ? `Namespace ${of.prefix}` : 'All other keys'}</legend>
    <div class="form">
      <${Field} label="Key prefix" ...${bind('prefix')} placeholder="all other keys" />
      <${Choice} label="Who may acquire" name="${at}.audience" value=${of.clients ? 'listed' : 'all'} options=${audiences}
        onChange=${(/** @type {string} */ audience) => change({ clients: audience === 'all' ? undefined : [] })} />
      ${of.clients && html`<${ListField} label="Clients" ...${bind('clients')} placeholder="no clients" />`}
      <${ListField} label="Observers" ...${bind('observers')} hint="clients that can only see who holds a lock" />
      <${NumberField} label="Quota of locks" ...${bind('max_locks')} placeholder="no quota" />
      <${NumberField} label="Quota of waiters" ...${bind('max_waiters')} placeholder="no quota" />
      <div class="whole"><button type="button" class="small danger" onClick=${remove}>Remove namespace</button></div>
    </div>
  </fieldset>`;
}

/** @param {Props} props */
export function RestCard({ spec, faults, set }) {
  const settings = spec.settings ?? {};
  const bind = binder(spec, '', faults, set);
  const bindSetting = binder(settings, 'settings.', faults, (fields) => set({ settings: { ...settings, ...fields } }));
  const image = html`<${Field} label="Image" ...${bind('image')} placeholder="the official image for this version" />`;
  const kubernetes = html`<${Field} label="Kubernetes namespace" ...${bind('namespace')} placeholder=${spec.name} />`;
  return html`<section class="card">
    <header><h2>Limits and telemetry</h2><span class="muted">empty fields use the defaults</span></header>
    <div class="form">
      <${NumberField} label="Waiters per key" ...${bindSetting('max_waiters')} placeholder="2048" />
      <${NumberField} label="Waiters in total" ...${bindSetting('max_total_waiters')} placeholder="16384" />
      <${NumberField} label="Connections" ...${bindSetting('max_connections')} placeholder="8192" />
      <${Field} label="OTLP collector for traces" ...${bind('otlp_endpoint')} placeholder="http://collector:4318" />
      ${shows(spec, 'image') && image}
      ${shows(spec, 'namespace') && kubernetes}
      <${Check} name="metrics" label="Prometheus metrics" hint="protected by their own token" checked=${spec.metrics ?? true}
        onChange=${(/** @type {boolean} */ on) => set({ metrics: on ? undefined : false })} />
    </div>
  </section>`;
}
