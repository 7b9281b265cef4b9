// The clients of all nodes with their locks, and those that failed to connect, on the page Clients.
import { html, Empty, Key, Name } from './ui.js';
import { portText, reasonText, UnknownNodes } from './connections.js';
import { count, duration, keyText } from './format.js';
import { PartHeading } from './parts/heading.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';
import { Gaps } from './recent.js';
import { href } from './state.js';

/** From how many connections on an earlier peak is worth showing. */
const minPeak = 10;

/** @param {{of: Api.Clients, q: string}} props q: the filter */
export function ClientList({ of: { clients, total, nodes, knows_locks: knowsLocks }, q }) {
  const use = (/** @type {Api.KeyCount | undefined} */ of) => (knowsLocks ? keyCount(of) : 'not known');
  const name = (/** @type {Api.ClientRow} */ c) => {
    const locks = knowsLocks && `holds ${count(c.held?.count ?? 0)}, waits for ${count(c.waiting?.count ?? 0)}`;
    return html`<a href=${href('/client', { name: c.name })}><${Name} of=${c.name} /></a><div class="narrow">${locks}</div>`;
  };
  const list = table({
    label: 'Clients',
    box: { class: 'connections' },
    rows: clients.filter((c) => c.name.includes(q)),
    rowKey: (c) => c.name,
    empty: html`<${Empty} title=${q ? 'No client’s name matches' : 'No clients'} />`,
    columns: [
      { name: 'Client', kind: 'key', cell: name },
      { name: 'Holds', from: 'tablet', help: 'Its locks, and the oldest of them', cell: (c) => use(c.held) },
      { name: 'Waits for', from: 'tablet', help: 'Its waits, and the longest of them', cell: (c) => use(c.waiting) },
      nodes.length > 1 && { name: 'Nodes', from: 'desktop', cell: (c) => c.nodes?.join(', ') ?? '–' },
      {
        name: 'Connections',
        kind: 'num',
        cell: (c) => html`${count(c.connections)}<div class="narrow">${peak(c)}</div>`,
      },
      clients.some(peak) && {
        name: 'Peak',
        kind: 'num',
        from: 'tablet',
        help: 'The most connections in the last hour',
        cell: peak,
      },
    ],
  });
  const shortened = total > clients.length && `, showing the ${count(clients.length)} that use the most`;
  return html`<section class="card flush client-list">
    <header><h2>Programs</h2><span class="muted">${count(total)}${shortened}</span></header>
    ${list}<${UnknownNodes} of=${nodes} />
  </section>`;
}

/** @param {Api.KeyCount} [of] */
function keyCount(of) {
  if (!of) return html`<div class="key-count muted">–</div>`;
  const others = of.count > 1 && html`<b>+${count(of.count - 1)}</b>`;
  return html`<div class="key-count"><${Key} of=${of.key} /><span class="muted">${duration(of.for_ms)}</span>${others}</div>`;
}

/** @param {Api.ClientRow} client */
function peak({ connections, peak: most }) {
  const hadMore = most && most.count >= Math.max(minPeak, 2 * connections);
  return hadMore && html`<b>${count(most.count)}</b> <span class="muted">at <${Time} at=${most.at_ms} /></span>`;
}

/** @param {{of: Api.Clients, q: string}} props */
export function Failures({ of: { failures, gaps, since_ms: since, nodes }, q }) {
  if (failures.length === 0 && gaps.length === 0) return null;
  const who = (/** @type {Api.FailedConnections} */ f) => {
    if (!f.host) return 'other clients';
    const name = f.client ? html`<${Name} of=${f.client} whole />` : 'name not known';
    return html`${name}<div class="muted detail">${f.host}, ${portText(f)}</div>`;
  };
  const list = table({
    label: 'Failed connections',
    box: { class: 'connections' },
    rows: failures.filter((f) => `${f.client} ${f.host} ${f.reason} ${reasonText(f.reason)}`.includes(q)),
    empty: html`<p class="muted none">None were recorded.</p>`,
    columns: [
      { name: 'Client', kind: 'prose', help: 'The name that it claims, and its address', cell: who },
      {
        name: 'Reason',
        kind: 'prose',
        cell: (f) => html`${reasonText(f.reason)}<div class="muted detail">${keyText(f.error ?? '')}</div>`,
      },
      nodes.length > 1 && { name: 'Nodes', from: 'desktop', cell: (f) => f.nodes?.join(', ') },
      { name: 'Attempts', kind: 'num', cell: (f) => count(f.count) },
      { name: 'First', kind: 'num', from: 'tablet', cell: (f) => html`<${Time} at=${f.from_ms} />` },
      { name: 'Last', kind: 'num', from: 'tablet', cell: (f) => html`<${Time} at=${f.to_ms} />` },
    ],
  });
  return html`<${PartHeading} id="failures" title="Failed connections" loaded>Since <${Time} at=${since} /><//>
    <section class="card flush failures">${list}<${Gaps} of=${gaps} /></section>`;
}
