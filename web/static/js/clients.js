// The connected programs with their clients and locks, and the clients that failed to connect.
import { useState } from '../vendor/hooks.mjs';
import { html, Empty, Key, Name } from './ui.js';
import { byProgram } from './client-groups.js';
import { portText, reasonText, UnknownNodes } from './connections.js';
import { counted, useFirst } from './contention/text.js';
import { count, duration, keyText } from './format.js';
import { Menu, Original } from './parts/controls.js';
import { matches } from './parts/match.js';
import { pageOrder } from './parts/order.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';
import { Gaps } from './problems/gaps.js';
import { ReleaseAll } from './release.js';
import { hasRole, href } from './state.js';

/** @typedef {Api.ClientRow & {clients?: Api.ClientRow[], isNested?: boolean}} Row */

/** From how many connections on an earlier peak is worth showing. */
const minPeak = 10;

/** How many programs, or failures, a table shows at first. */
const firstRows = 50;

/** @type {Record<string, (row: Api.ClientRow) => number>} */
const ranks = {
  holds: (row) => row.held?.count ?? 0,
  waits: (row) => row.waiting?.count ?? 0,
  connections: (row) => row.connections,
};

/** @param {{of: Api.Clients, q: string, onChange: () => void}} props q: the filter */
export function ClientList({ of: { clients, total, nodes, knows_locks: knowsLocks }, q, onChange }) {
  const [opened, setOpened] = useState('');
  const [releasing, setReleasing] = useState('');
  const order = pageOrder(ranks);
  const matching = order.sorted(clients.filter((c) => matches(q, c.name, c.program ?? '')));
  const [programs, more] = useFirst(order.sorted(byProgram(matching)), firstRows);
  /** @type {Row[]} */
  const rows = programs.flatMap((program) => {
    if (program.clients.length === 1) return program.clients;
    const listed = program.name === opened ? program.clients : program.unusual;
    return [program, ...listed.map((client) => ({ ...client, isNested: true }))];
  });

  const use = (/** @type {Api.KeyCount | undefined} */ of) => (knowsLocks ? keyCount(of) : 'not known');
  const name = (/** @type {Row} */ row) => {
    const isOpen = row.name === opened;
    const subject = row.clients
      ? html`<button type="button" class="unfold" aria-expanded=${isOpen} onClick=${() => setOpened(isOpen ? '' : row.name)}>
          <${Name} of=${row.name} /><span class="muted detail">${counted(row.clients.length, 'client')}</span>
        </button>`
      : html`<a href=${href('/client', { name: row.name })}><${Name} of=${row.name} /></a>`;
    const locks = [
      row.held && `, holds ${count(row.held.count)}`,
      row.waiting && `, waits for ${count(row.waiting.count)}`,
    ];
    return html`${subject}<div class="narrow early">${counted(row.connections, 'connection')}${peak(row)}${locks}</div>`;
  };
  // The list doesn't say whose keys a client holds. Its own page does, and offers the release to their team.
  const release = (/** @type {Row} */ row) =>
    row.held &&
    !row.clients &&
    html`<${Menu} small label="Actions for ${keyText(row.name)}">
      <button type="button" class="danger" onClick=${() => setReleasing(row.name)}>Release…</button>
    <//>`;
  const list = table({
    label: 'Clients',
    rows,
    rowKey: (row) => `${Boolean(row.clients)} ${row.name}`,
    empty: html`<${Empty} title=${q ? 'No client’s name matches' : 'No clients'}>
      <p>A client is listed while it is connected or holds a lock.</p>
      ${q && html`<a href=${href('/clients', { show: 'connections', q })}>Search addresses and client tokens</a>`}
      <a href=${href('/requests', { q })}>Show earlier requests</a>
    <//>`,
    columns: [
      { name: 'Program', kind: 'key', class: (row) => (row.isNested ? 'nested' : ''), cell: name },
      {
        name: 'Holds',
        from: 'tablet',
        help: 'Its locks, and the oldest of them',
        sort: order.by('holds'),
        cell: (row) => use(row.held),
      },
      {
        name: 'Waits for',
        from: 'desktop',
        help: 'Its waits, and the longest of them',
        sort: order.by('waits'),
        cell: (row) => use(row.waiting),
      },
      {
        name: 'Connections',
        kind: 'num',
        from: 'desktop',
        sort: order.by('connections'),
        title: (row) => row.nodes?.join(', '),
        cell: (row) => html`${count(row.connections)}<div class="detail">${peak(row)}</div>`,
      },
      hasRole('admin') && { name: 'Actions', kind: 'actions', cell: release },
    ],
  });
  const shortened = html`<p class="unknown">Only the ${count(clients.length)} clients that use the most are listed.</p>`;
  return html`<section class="card flush client-list">
      ${list}${more}${total > clients.length && shortened}<${UnknownNodes} of=${nodes} />
    </section>
    ${releasing && html`<${ReleaseAll} of=${{ client: releasing }} onClose=${() => setReleasing('')} onDone=${onChange} />`}`;
}

/** @param {Api.KeyCount} [of] */
function keyCount(of) {
  if (!of) return html`<div class="key-count muted">–</div>`;
  if (of.standbys === of.count) {
    return html`<div class="key-count"><${Key} of=${of.key} /><span class="muted">${counted(of.count, 'standby')}</span></div>`;
  }
  const others = of.count > 1 && html`<b>+${count(of.count - 1)}</b>`;
  return html`<div class="key-count"><${Key} of=${of.key} /><span class="muted">${duration(of.for_ms)}</span>${others}</div>`;
}

/** @param {Api.ClientRow} client */
function peak({ connections, peak: most }) {
  const hadMore = most && most.count >= Math.max(minPeak, 2 * connections);
  return hadMore && html` <span class="late">(${count(most.count)} at <${Time} at=${most.at_ms} />)</span>`;
}

/** @param {{of: Api.Clients, q: string}} props */
export function Failures({ of: { failures, gaps, since_ms: since, nodes }, q }) {
  const matching = failures.filter((f) => matches(q, f.client, f.host, f.reason, reasonText(f.reason)));
  const [rows, more] = useFirst(matching, firstRows);
  const who = (/** @type {Api.FailedConnections} */ f) => {
    if (!f.host) return 'other clients';
    const name = f.client ? html`<${Name} of=${f.client} whole />` : 'name not known';
    return html`${name}<div class="muted detail">${f.host}, ${portText(f)}</div>`;
  };
  const list = table({
    label: 'Failed connections',
    rows,
    empty: html`<p class="muted none">${q ? 'None matches.' : 'None were recorded.'}</p>`,
    columns: [
      { name: 'Client', kind: 'prose', help: 'The name that it claims, and its address', cell: who },
      {
        name: 'Reason',
        kind: 'prose',
        cell: (f) => html`${reasonText(f.reason)}<${Original} text=${keyText(f.error ?? '')} />`,
      },
      nodes.length > 1 && { name: 'Nodes', from: 'desktop', cell: (f) => f.nodes?.join(', ') },
      { name: 'Attempts', kind: 'num', cell: (f) => count(f.count) },
      { name: 'First', kind: 'num', from: 'tablet', cell: (f) => html`<${Time} at=${f.from_ms} />` },
      { name: 'Last', kind: 'num', from: 'tablet', cell: (f) => html`<${Time} at=${f.to_ms} />` },
    ],
  });
  return html`<section class="card flush failures">
    <header><h2>Failed connections</h2><span class="muted">since <${Time} at=${since} />; earlier ones are unknown</span></header>
    ${list}${more}<${Gaps} of=${gaps} />
  </section>`;
}
