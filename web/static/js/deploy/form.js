// The form that describes a cluster. Each field shows its errors.
import { html } from '../ui.js';
import { faultsAt, nextId, targets, withNodes, words } from './spec.js';

/** @typedef {import('./spec.js').Spec} Spec */
/** @typedef {import('./spec.js').Rules} Rules */
/** @typedef {{spec: Spec, faults: import('./spec.js').Fault[], set: (change: Partial<Spec>) => void}} Props */

/**
 * @param {{label: string, value: string | number | undefined, at: string, faults: import('./spec.js').Fault[], onChange: (text: string) => void,
 *   hint?: string, type?: string, placeholder?: string, list?: boolean, rows?: number}} props
 */
export function Field({ label, value, at, faults, onChange, hint, type = 'text', placeholder, rows }) {
  const wrong = faultsAt(faults, at);
  const id = `field-${at.replaceAll(/[^a-z0-9]+/g, '-')}`;
  const typed = (/** @type {InputEvent} */ e) => onChange(/** @type {HTMLInputElement} */ (e.target).value);
  const common = {
    name: at,
    value: value ?? '',
    placeholder,
    autocomplete: 'off',
    spellcheck: false,
    onInput: typed,
    'aria-invalid': wrong.length > 0,
    'aria-describedby': wrong.length ? `${id}-wrong` : undefined,
  };
  return html`<label class="field ${wrong.length ? 'wrong' : ''}">${label}
    ${rows ? html`<textarea class="mono" rows=${rows} ...${common}></textarea>` : html`<input type=${type} ...${common}/>`}
    ${wrong.length ? html`<small class="says" id="${id}-wrong">${wrong.join(' ')}</small>` : hint && html`<small>${hint}</small>`}</label>`;
}

/** @param {{label: string, checked: boolean, onChange: (on: boolean) => void, hint?: string, name: string}} props */
export function Check({ label, checked, onChange, hint, name }) {
  return html`<label class="check"><input type="checkbox" name=${name} checked=${checked} onChange=${(/** @type {Event} */ e) => onChange(/** @type {HTMLInputElement} */ (e.target).checked)}/>
    <span>${label}${hint && html`<small>${hint}</small>`}</span></label>`;
}

/** @param {{label: string, value: string, options: {value: string, name: string}[], name: string, onChange: (value: string) => void}} props */
export function Choice({ label, value, options, name, onChange }) {
  return html`<label class="field">${label}<select name=${name} value=${value} onChange=${(/** @type {Event} */ e) => onChange(/** @type {HTMLSelectElement} */ (e.target).value)}>
    ${options.map((o) => html`<option value=${o.value}>${o.name}</option>`)}</select></label>`;
}

/** The errors of a list as a whole. @param {{of: string, faults: import('./spec.js').Fault[]}} props */
export function Wrong({ of, faults }) {
  const wrong = faults.filter((f) => f.field === of).map((f) => f.text);
  return wrong.length > 0 && html`<p class="says" role="alert">${wrong.join(' ')}</p>`;
}

/** A list in one line. A trailing separator is kept while the user types. @param {any} props */
export function ListField({ value, onChange, ...rest }) {
  return html`<${Field} ...${rest} value=${value.join(', ')} onChange=${(/** @type {string} */ text) => onChange(text.endsWith(',') || text.endsWith(' ') ? [...words(text), ''] : words(text))}/>`;
}

/** @param {Props} props */
export function ClusterCard({ spec, faults, set }) {
  return html`<section class="card"><header><h2>Cluster</h2></header><div class="form">
    <${Field} label="Name" at="name" value=${spec.name} faults=${faults} onChange=${(/** @type {string} */ name) => set({ name })} hint="names certificates and services"/>
    <fieldset><legend>Nodes</legend><div class="segment">${[1, 3, 5].map((n) => html`<button type="button" aria-pressed=${spec.node.length === n} onClick=${() => set(withNodes(spec, n))}>${n}</button>`)}</div>
      <small class="muted">${spec.node.length === 1 ? 'no service while the node is down' : `can lose ${Math.floor((spec.node.length - 1) / 2)} of ${spec.node.length}`}</small></fieldset>
    <div class="whole"><${Choice} label="How the nodes run" name="target" value=${spec.target ?? ''} options=${targets} onChange=${(/** @type {string} */ target) => set({ target, time_servers: undefined, syslog_server: undefined })}/>
      <${Wrong} of="target" faults=${faults}/></div>
    <div class="whole"><${Check} name="http" label="HTTP API for locks" hint="for Python, Java and other languages" checked=${spec.http ?? false} onChange=${(/** @type {boolean} */ on) => set({ http: on || undefined })}/>
      <${Wrong} of="http" faults=${faults}/></div>
  </div></section>`;
}

/** @param {Props} props */
export function NodesCard({ spec, faults, set }) {
  /** @param {number} i @param {Partial<import('./spec.js').Node>} change */
  const change = (i, change) => set({ node: spec.node.map((n, j) => (j === i ? { ...n, ...change } : n)) });
  const port = (/** @type {string} */ text) => (text === '' ? undefined : Number(text));
  return html`<section class="card"><header><h2>Nodes</h2><button type="button" class="small more" onClick=${() => set({ node: [...spec.node, { id: nextId(spec.node), hosts: [] }] })}>Add node</button></header>
    <${Wrong} of="node" faults=${faults}/>
    ${spec.node.map(
      (n, i) => html`<fieldset class="node" key=${i}><legend>Node ${n.id || i + 1}</legend><div class="form">
      <${Field} label="ID" at=${`node[${i}].id`} value=${n.id} faults=${faults} onChange=${(/** @type {string} */ id) => change(i, { id })}/>
      <${ListField} label="Names and addresses" at=${`node[${i}].hosts`} value=${n.hosts} faults=${faults} onChange=${(/** @type {string[]} */ hosts) => change(i, { hosts })}
        hint="Clients and other nodes connect to the first. Write IPv6 addresses without brackets." placeholder="a.example.com, 10.0.0.1"/>
      <details class="whole"><summary>Ports, data directory and more</summary><div class="form">
        <${Field} label="Client port" type="number" at=${`node[${i}].client_port`} value=${n.client_port} placeholder="5225" faults=${faults} onChange=${(/** @type {string} */ t) => change(i, { client_port: port(t) })}/>
        <${Field} label="Port for other nodes" type="number" at=${`node[${i}].raft_port`} value=${n.raft_port} placeholder="5226" faults=${faults} onChange=${(/** @type {string} */ t) => change(i, { raft_port: port(t) })}/>
        <${Field} label="Console port" type="number" at=${`node[${i}].admin_port`} value=${n.admin_port} placeholder="5280" faults=${faults} onChange=${(/** @type {string} */ t) => change(i, { admin_port: port(t) })}/>
        ${spec.http && html`<${Field} label="HTTP API port" type="number" at=${`node[${i}].http_port`} value=${n.http_port} placeholder=${String((n.client_port ?? 5225) + 2)} faults=${faults} onChange=${(/** @type {string} */ t) => change(i, { http_port: port(t) })}/>`}
        <${Field} label="Data directory" at=${`node[${i}].data_dir`} value=${n.data_dir} placeholder="/var/lib/ticketing" faults=${faults} onChange=${(/** @type {string} */ data_dir) => change(i, { data_dir })}/>
        <${Field} label="Listen address" at=${`node[${i}].listen`} value=${n.listen} placeholder="all addresses" faults=${faults} onChange=${(/** @type {string} */ listen) => change(i, { listen })}/>
        <${ListField} label="Additional names in certificates" at=${`node[${i}].sans`} value=${n.sans ?? []} faults=${faults} onChange=${(/** @type {string[]} */ sans) => change(i, { sans })}/>
      </div></details>
      ${spec.node.length > 1 && html`<button type="button" class="small danger" onClick=${() => set({ node: spec.node.filter((_, j) => j !== i) })}>Remove node ${n.id}</button>`}
    </div></fieldset>`,
    )}</section>`;
}

const modes = [
  { value: 'generated', name: 'TLS, generated certificates' },
  { value: 'provided', name: 'TLS, your own certificates' },
  { value: 'off', name: 'no TLS' },
];

/** @param {Props} props */
export function EncryptionCard({ spec, faults, set }) {
  const tls = spec.client_tls;
  /** @param {object} change */
  const change = (change) => set({ client_tls: { ...tls, ...change } });
  return html`<section class="card"><header><h2>Encryption</h2><span class="muted">connections between nodes are always encrypted</span></header><div class="form">
    <${Choice} label="Client connections" name="client_tls.mode" value=${tls.mode ?? 'generated'} options=${modes} onChange=${(/** @type {string} */ mode) => change({ mode })}/>
    <${Check} name="client_certificates" label="Require client certificates" hint="in addition to tokens" checked=${tls.client_certificates ?? false} onChange=${(/** @type {boolean} */ client_certificates) => change({ client_certificates })}/>
    ${tls.mode === 'provided' && html`<div class="whole"><${Field} label="Certificate of your CA, if clients don’t trust it yet" rows="4" at="client_tls.ca" value=${tls.ca} faults=${faults} placeholder="-----BEGIN CERTIFICATE-----" onChange=${(/** @type {string} */ ca) => change({ ca })}/></div>`}
    ${
      tls.mode === 'off' &&
      html`<div class="whole"><${Check} name="allow_plaintext" label="Allow connections without TLS" hint="anyone on the network can read, take and release locks" checked=${tls.allow_plaintext ?? false}
      onChange=${(/** @type {boolean} */ allow_plaintext) => change({ allow_plaintext })}/></div>`
    }
    <${Wrong} of="client_tls.mode" faults=${faults}/></div></section>`;
}

/** @param {Props} props */
export function PeopleCard({ spec, faults, set }) {
  return html`<section class="card"><header><h2>Clients and users</h2></header>
    <${Wrong} of="client" faults=${faults}/><${Wrong} of="admin" faults=${faults}/>
    <div class="form"><div class="whole"><${ListField} label="Programs that take locks" at="client" value=${spec.client.map((c) => c.name)} faults=${faults.filter((f) => f.field !== 'client')}
      onChange=${(/** @type {string[]} */ names) => set({ client: names.map((name) => ({ name })) })} hint="Each gets its own token. The console shows these names." placeholder="web, batch"/></div>
    ${spec.admin.map(
      (a, i) => html`<fieldset class="whole row" key=${i}><legend>Console user</legend>
      <${Field} label="Name" at=${`admin[${i}].name`} value=${a.name} faults=${faults} onChange=${(/** @type {string} */ name) => set({ admin: spec.admin.map((x, j) => (j === i ? { ...x, name } : x)) })}/>
      <${Choice} label="Role" name=${`admin[${i}].role`} value=${a.role} options=${['viewer', 'operator', 'admin'].map((r) => ({ value: r, name: r }))} onChange=${(/** @type {string} */ role) => set({ admin: spec.admin.map((x, j) => (j === i ? { ...x, role } : x)) })}/>
      ${spec.admin.length > 1 && html`<button type="button" class="small danger" onClick=${() => set({ admin: spec.admin.filter((_, j) => j !== i) })}>Remove ${a.name}</button>`}
      <${Manages} of=${a} at=${`admin[${i}].manages`} spec=${spec} faults=${faults}
        onChange=${(/** @type {string[]} */ manages) => set({ admin: spec.admin.map((x) => (x === a ? { ...x, manages } : x)) })}/></fieldset>`,
    )}
    <button type="button" class="small" onClick=${() => set({ admin: [...spec.admin, { name: '', role: 'viewer' }] })}>Add user</button></div></section>`;
}

/**
 * The namespaces that a user manages. One that was renamed or removed stays listed with its error, until it is unchecked.
 * @param {Omit<Props, 'set'> & {of: {role: string, manages?: string[]}, at: string, onChange: (prefixes: string[]) => void}} props
 */
export function Manages({ of: { role, manages = [] }, at, spec, faults, onChange }) {
  /** @type {Rules[]} */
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
  /** @type {Rules[]} */
  const list = spec.settings?.namespace ?? [];
  const setList = (/** @type {Rules[]} */ namespace) => set({ settings: { ...spec.settings, namespace } });
  const add = () => {
    const name = spec.client.find((c) => c.name && !list.some((n) => n.clients?.includes(c.name)))?.name;
    setList([...list, name ? { prefix: `${name}/`, clients: [name] } : { prefix: '' }]);
  };
  return html`<section class="card"><header><h2>Namespaces</h2><span class="muted">keys and quotas for each team</span><button type="button" class="small more" onClick=${add}>Add namespace</button></header>
    <${Wrong} of="settings.namespace" faults=${faults}/>
    ${list.length === 0 && html`<p class="muted">Every client can use every key.</p>`}
    ${list.map(
      (n, i) => html`<${RulesFields} key=${i} of=${n} at=${`settings.namespace[${i}]`} faults=${faults}
      change=${(/** @type {Partial<Rules>} */ change) => setList(list.map((x) => (x === n ? { ...n, ...change } : x)))} remove=${() => setList(list.filter((x) => x !== n))}/>`,
    )}</section>`;
}

const audiences = [
  { value: 'listed', name: 'only the listed clients' },
  { value: 'all', name: 'all but the observers' },
];

/** @param {{of: Rules, at: string, faults: import('./spec.js').Fault[], change: (change: Partial<Rules>) => void, remove: () => void}} props */
function RulesFields({ of, at, faults, change, remove }) {
  /** @param {string} label @param {'max_locks' | 'max_waiters'} name */
  const quota = (label, name) =>
    html`<${Field} label=${label} type="number" at="${at}.${name}" value=${of[name]} placeholder="no quota" faults=${faults} onChange=${(/** @type {string} */ t) => change({ [name]: t === '' ? undefined : Number(t) })}/>`;
  return html`<fieldset class="node"><legend>${of.prefix ? `Namespace ${of.prefix}` : 'All other keys'}</legend><div class="form">
    <${Field} label="Key prefix" at="${at}.prefix" value=${of.prefix} placeholder="all other keys" faults=${faults} onChange=${(/** @type {string} */ prefix) => change({ prefix })}/>
    <${Choice} label="Who may acquire" name="${at}.audience" value=${of.clients ? 'listed' : 'all'} options=${audiences} onChange=${(/** @type {string} */ v) => change({ clients: v === 'all' ? undefined : [] })}/>
    ${of.clients && html`<${ListField} label="Clients" at="${at}.clients" value=${of.clients} placeholder="nobody" faults=${faults} onChange=${(/** @type {string[]} */ clients) => change({ clients })}/>`}
    <${ListField} label="Observers" at="${at}.observers" value=${of.observers ?? []} hint="may only ask who holds a key" faults=${faults} onChange=${(/** @type {string[]} */ observers) => change({ observers })}/>
    ${quota('Quota of locks', 'max_locks')}${quota('Quota of waiters', 'max_waiters')}
    <div class="whole"><button type="button" class="small danger" onClick=${remove}>Remove namespace</button></div></div></fieldset>`;
}

/** @param {Props} props */
export function RestCard({ spec, faults, set }) {
  const settings = spec.settings ?? {};
  const number = (/** @type {string} */ text) => (text === '' ? undefined : Number(text));
  const contained = spec.target === 'compose' || spec.target === 'kubernetes';
  return html`<section class="card"><header><h2>Limits and telemetry</h2><span class="muted">empty fields use the server’s defaults</span></header><div class="form">
    <${Field} label="Waiters per key" type="number" at="settings.max_waiters" value=${settings.max_waiters} placeholder="2048" faults=${faults} onChange=${(/** @type {string} */ t) => set({ settings: { ...settings, max_waiters: number(t) } })}/>
    <${Field} label="Waiters in total" type="number" at="settings.max_total_waiters" value=${settings.max_total_waiters} placeholder="16384" faults=${faults} onChange=${(/** @type {string} */ t) => set({ settings: { ...settings, max_total_waiters: number(t) } })}/>
    <${Field} label="Connections" type="number" at="settings.max_connections" value=${settings.max_connections} placeholder="1024" faults=${faults} onChange=${(/** @type {string} */ t) => set({ settings: { ...settings, max_connections: number(t) } })}/>
    <${Field} label="OTLP collector for traces" at="otlp_endpoint" value=${spec.otlp_endpoint} placeholder="http://collector:4318" faults=${faults} onChange=${(/** @type {string} */ otlp_endpoint) => set({ otlp_endpoint })}/>
    ${contained && html`<${Field} label="Image" at="image" value=${spec.image} placeholder="the released one of this version" faults=${faults} onChange=${(/** @type {string} */ image) => set({ image })}/>`}
    ${spec.target === 'kubernetes' && html`<${Field} label="Kubernetes namespace" at="namespace" value=${spec.namespace} placeholder=${spec.name} faults=${faults} onChange=${(/** @type {string} */ namespace) => set({ namespace })}/>`}
    ${
      spec.target === 'appliance' &&
      html`<${ListField} label="Time servers" at="time_servers" value=${spec.time_servers ?? []} placeholder="from DHCP, or else Debian’s" faults=${faults} onChange=${(/** @type {string[]} */ time_servers) => set({ time_servers })}/>
      <${Field} label="Syslog server" at="syslog_server" value=${spec.syslog_server} placeholder="tcp://logs.example.com:514" faults=${faults} onChange=${(/** @type {string} */ syslog_server) => set({ syslog_server })}/>`
    }
    <${Check} name="metrics" label="Prometheus metrics" hint="with a separate credential" checked=${spec.metrics ?? true} onChange=${(/** @type {boolean} */ on) => set({ metrics: on ? undefined : false })}/>
  </div></section>`;
}
