// The first questions of the form, how and where the nodes run, and the nodes' folded details.
import { html } from '../ui.js';
import { binder, Field, itemFields, ListField, NumberField, Section, Wrong } from './fields.js';
import { exampleHost, hostsOf, needsHosts, shows } from './shown.js';
import { nextId, targets, withNodes } from './spec.js';

/** @typedef {import('./fields.js').Props} Props */
/** @typedef {import('./spec.js').Node} Node */

/** @param {Props} props */
export function TargetCard({ spec, faults, set }) {
  const tiles = targets.map(
    ({ value, name, about }) => html`<label>
      <input type="radio" name="target" value=${value} checked=${value === (spec.target ?? '')}
        onChange=${() => set({ target: value })} />
      <b>${name}</b> <small>${about}</small>
    </label>`,
  );
  return html`<section class="card step">
    <header><h2 id="target-question">How do the nodes run?</h2></header>
    <div class="targets" role="radiogroup" aria-labelledby="target-question">${tiles}</div>
    <${Wrong} of="target" faults=${faults} />
  </section>`;
}

/** @param {Props} props */
export function HostsCard({ spec, completed, faults, aside, set }) {
  const sizes = [1, 3, 5].map((count) => {
    const [node, removed] = withNodes(spec.node, /** @type {Node[]} */ (aside.node ?? []), count);
    const choose = () => set({ node }, { node: removed });
    return html`<button type="button" aria-pressed=${spec.node.length === count} onClick=${choose}>
      ${count} ${count === 1 ? 'node' : 'nodes'}
    </button>`;
  });
  const isAppliance = shows(spec, 'node.address');
  const rows = spec.node.map((node, i) => {
    const bind = binder(node, `node[${i}].`, faults, (next) => set({ node: spec.node.with(i, next) }));
    const name = `node ${node.id || i + 1}`;
    const example = needsHosts(spec) ? `such as ${exampleHost(node)}` : completed?.node?.[i]?.hosts?.[0];
    const address = html`<${Field} ...${bind('address')} label="Static address of ${name}"
      placeholder="such as 10.0.0.${11 + i}/24" />`;
    return html`<div class="form" key=${i}>
      ${isAppliance && address}
      <${ListField} ...${bind('hosts')} label="Host of ${name}" value=${hostsOf(spec, node)}
        placeholder=${isAppliance ? 'only needed with DHCP' : example} />
    </div>`;
  });
  return html`<section class="card step">
    <header><h2>Where do they run?</h2><div class="segment more">${sizes}</div></header>
    <div class="hosts">
      <p class="muted">${hostsHint(spec)} If you list several, clients and other nodes connect to the first.</p>
      <${Wrong} of="node" faults=${faults} />
      ${rows}
    </div>
  </section>`;
}

/** @param {Props['spec']} spec */
function hostsHint(spec) {
  if (shows(spec, 'node.address'))
    return 'Give each appliance a static address, or enter its reserved DHCP name as the host.';
  return `Enter each node’s host name or IP address${needsHosts(spec) ? '' : ', or keep the default'}.`;
}

/** @param {Props} props */
export function NodesSection(props) {
  const { spec, completed, faults, aside, set } = props;
  const isAppliance = shows(spec, 'node.address');
  const nodes = itemFields(props, {
    at: 'node',
    noun: 'node',
    list: spec.node,
    least: 1,
    fresh: { id: nextId([...spec.node, .../** @type {Node[]} */ (aside.node ?? [])]) },
    nameOf: (node) => node.id,
    replace: (node, removed) => set({ node }, removed),
    fields: (/** @type {Node} */ node, at, replace, i) => {
      const bind = binder(node, at, faults, replace);
      const ownNetwork = html`<${Field} ...${bind('gateway')} placeholder=${spec.gateway} />
        <${ListField} ...${bind('dns')} placeholder=${spec.dns?.join(', ')} />`;
      return html`<${Field} ...${bind('id')} />
        ${isAppliance ? ownNetwork : serverFields(spec, node, bind, completed?.node?.[i])}
        <${ListField} ...${bind('sans')} />`;
    },
  });
  const gist = isAppliance ? 'IDs, and another gateway for a node' : 'IDs, ports and data directories';
  return html`<${Section} title="Nodes" gist=${gist}>${nodes}<//>`;
}

/** @param {Props['spec']} spec @param {Node} node @param {(name: keyof Node) => object} bind @param {Node} [filled] */
function serverFields(spec, node, bind, filled) {
  const clientPort = Number(node.client_port) || (filled?.client_port ?? 5225);
  return html`<${NumberField} ...${bind('client_port')} placeholder=${clientPort} />
    <${NumberField} ...${bind('raft_port')} placeholder=${filled?.raft_port ?? 5226} />
    <${NumberField} ...${bind('admin_port')} placeholder=${filled?.admin_port ?? 5280} />
    ${shows(spec, 'node.http_port') && html`<${NumberField} ...${bind('http_port')} placeholder=${clientPort + 2} />`}
    <${Field} ...${bind('data_dir')} placeholder=${filled?.data_dir ?? '/var/lib/ticketing'} />
    <${Field} ...${bind('listen')} placeholder=${filled?.listen ?? 'all addresses'} />`;
}
