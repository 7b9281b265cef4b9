// The connections on the page Clients.
import { html, ClientLink, Name, Badge, Empty } from './ui.js';
import { useFirst } from './contention/text.js';
import { useAction } from './dialog.js';
import { bytes, count, duration, hostOf, keyText, programOf, times, whoText } from './format.js';
import { Menu, Original } from './parts/controls.js';
import { answered, arrival, useApi } from './parts/data.js';
import { matches } from './parts/match.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';
import { hasRole } from './state.js';

/** How many connections a table shows at first. */
const firstRows = 50;

/** @type {Record<string, string>} */
const reasons = {
  client_closed: 'closed by client',
  reset: 'connection lost',
  limit: 'connection limit reached',
  displaced: 'too many handshakes',
  handshake_broken: 'closed during handshake',
  handshake_timeout: 'handshake timeout',
  tls_failed: 'TLS handshake failed',
  slow: 'client reads too slowly',
  silent: 'silent until its lock expired',
  write_failed: 'write failed',
  drain: 'server stopping',
  redirected: 'redirected to the leader',
  auth_failed: 'invalid client token',
  operator: 'closed by an admin',
  token_removed: 'client token removed',
  not_active: 'node stopped serving',
  no_leader: 'no leader',
  idle: 'idle on a full server',
  http_finished: 'idle, or not kept alive',
};

/** @param {string} reason */
export const reasonText = (reason) => reasons[reason] ?? `protocol error: ${reason}`;

/** @param {{http?: boolean, node?: string}} connection */
export function portText({ http, node }) {
  return `${http ? 'HTTP' : 'TCP'}${node ? ` on ${node}` : ''}`;
}

/** @param {{of?: Api.NodeConnections[]}} props */
export function UnknownNodes({ of: nodes = [] }) {
  return nodes
    .filter(({ error }) => error)
    .map(
      ({ id, error }) =>
        html`<div class="unknown">The connections of node ${id} are <b>not known</b>.
          <${Original} text=${error} /></div>`,
    );
}

/** The open connections of all nodes, or the closed ones. @param {{q: string, showsClosed?: boolean}} props */
export function Connections({ q, showsClosed }) {
  const answer = useApi('/connections', { all_nodes: '1' }, 4000);
  const [dialog, openDialog] = useAction(answer.reload);
  const fits = (/** @type {Api.Connection & {reason?: string}} */ c) =>
    matches(q, c.client, c.client_token, c.address, c.subject, c.reason ?? '', c.reason ? reasonText(c.reason) : '');
  const empty = html`<${Empty} title=${q ? 'No connection matches' : 'No open connections'} />`;
  const content = answered(answer, ({ open, open_total: total, closed, nodes = [] }) => {
    const shortened = total > open.length && `the newest ${count(open.length)}`;
    const list = showsClosed
      ? html`<header><h2>Recently closed connections</h2></header>
        <${Closed} list=${closed.filter(fits)} received=${arrival(answer.at)} />`
      : html`<header><h2>Open connections</h2><span class="muted">${shortened}</span></header>
        <${Open} list=${open.filter(fits)} empty=${empty} onAct=${openDialog} />`;
    return html`<section class="card flush connections">${list}<${UnknownNodes} of=${nodes} /></section>`;
  });
  return html`${content}${dialog}`;
}

/**
 * Returns the newest closed connection of each program and reason, with their number.
 * @param {Api.ClosedConnection[]} list the newest first
 */
function grouped(list) {
  /** @type {Map<string, Api.ClosedConnection & {n: number}>} */
  const groups = new Map();
  for (const c of list) {
    const client = programOf(c.client);
    const id = JSON.stringify([client, hostOf(c.address), c.client_token, c.reason, c.http, c.node]);
    const newest = groups.get(id);
    groups.set(id, newest ? { ...newest, client, n: newest.n + 1 } : { ...c, n: 1 });
  }
  return [...groups.values()];
}

/** @type {import('./parts/table.js').Column<Api.Connection>[]} */
const clientColumns = [
  { name: 'Client', kind: 'key', cell: (c) => html`<${Client} of=${c} /><div class="narrow">${c.address}</div>` },
  { name: 'Address', from: 'tablet', class: 'mono', cell: (c) => c.address },
  { name: 'Protocol', from: 'desktop', cell: portText },
];

/** @param {{list: Api.Connection[], empty: Content, onAct: (action: import('./dialog.js').Action) => void}} props */
export function Open({ list, empty, onAct }) {
  const [rows, more] = useFirst(list, firstRows);
  const connections = table({
    label: 'Open connections',
    rows,
    rowKey: (c) => c.id,
    empty,
    columns: [
      ...clientColumns,
      {
        name: 'State',
        from: 'tablet',
        cell: (c) => html`${stateOf(c)}
          ${c.tls && html` <span class="muted">TLS</span>`}`,
      },
      { name: 'Age', kind: 'num', cell: (c) => duration(c.age_ms) },
      {
        name: 'Traffic',
        kind: 'num',
        from: 'desktop',
        title: (c) => `${bytes(c.received)} received, ${bytes(c.sent)} sent`,
        cell: (c) => bytes(c.received + c.sent),
      },
      {
        name: 'Actions',
        kind: 'actions',
        cell: (c) =>
          hasRole('admin') &&
          html`<${Menu} small>
            <button type="button" class="danger" onClick=${() => onAct(close(c))}>Close…</button>
          <//>`,
      },
    ],
  });
  return html`${connections}${more}`;
}

/** @param {Api.Connection} connection */
function stateOf({ state, http }) {
  if (state === 'open') return 'open';
  return http ? 'unused' : html`<${Badge} kind="warn">handshake</${Badge}>`;
}

/** @param {{list: Api.ClosedConnection[], received: number}} props received: by Date.now() */
function Closed({ list, received }) {
  const [rows, more] = useFirst(grouped(list), firstRows);
  const connections = table({
    label: 'Closed connections',
    rows,
    rowKey: (c) => c.id,
    empty: html`<p class="muted none">No closed connections are on record.</p>`,
    columns: [
      ...clientColumns,
      {
        name: 'Reason',
        title: (c) => keyText(c.error ?? c.reason),
        cell: (c) => html`${reasonText(c.reason)}
          ${c.n > 1 && html`<div class="muted detail">${times(c.n)}</div>`}`,
      },
      { name: 'Duration', kind: 'num', from: 'desktop', cell: (c) => duration(c.duration_ms) },
      { name: 'Closed', kind: 'num', cell: (c) => html`<${Time} at=${received - c.ago_ms} />` },
    ],
  });
  return html`${connections}${more}`;
}

/**
 * The name of a client, with its client token and certificate, which prove its identity.
 * @param {{of: Api.Connection}} props
 */
function Client({ of: c }) {
  const proven = [c.client_token !== c.client && c.client_token && `token ${c.client_token}`, c.subject]
    .filter(Boolean)
    .join(', ');
  return html`<span class="who">
    <${ClientLink} of=${c}>${c.client ? html`<${Name} of=${c.client} />` : 'unnamed'}</${ClientLink}>
    ${proven && html`<span class="muted wider">${proven}</span>`}
  </span>`;
}

/** @param {Api.Connection} c */
function close(c) {
  return {
    title: 'Close connection',
    path: '/actions/close-connection',
    body: { connection: c.id },
    button: 'Close connection',
    done: 'Connection closed.',
    says: html`<p>
      This closes the connection of <b>${whoText(c)}</b>. Its waiters leave their queues, and the results of its pending
      requests are unknown to the client. <b>Its locks stay held</b> until their leases expire.
      Ticketing clients reconnect immediately.
    </p>`,
  };
}
