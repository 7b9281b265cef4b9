import { useEffect, useState } from '../../vendor/hooks.mjs';
import { html, Title, ClientLink, Name, Answer, Badge, Empty, usePoll } from '../ui.js';
import { ActionDialog } from '../dialog.js';
import { bytes, count, duration, hostOf, programOf, times, whoText } from '../format.js';
import { feed, hasRole, currentPage, replaceParams } from '../state.js';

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
  write_failed: 'write failed',
  drain: 'server stopping',
  redirected: 'redirected to the leader',
  auth_failed: 'invalid client token',
  operator: 'closed by operator',
  token_removed: 'client token removed',
  not_active: 'node stopped serving',
  no_leader: 'no leader',
};

export function Connections() {
  const answer = usePoll('/connections', 2000);
  const [dialog, setDialog] = useState(/** @type {any} */ (null));
  const q = currentPage().query.get('q') ?? '';
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  const fits = (/** @type {any} */ c) =>
    `${c.client} ${c.client_token} ${c.address} ${c.subject} ${c.reason ?? ''}`.includes(q);
  return html`<${Title} title="Connections" question="Open a client to see its locks and waits"/>
    <div class="toolbar"><input type="search" aria-label="Filter connections" placeholder="Filter by client, address or reason" value=${q} maxlength="128"
      onInput=${(/** @type {InputEvent} */ e) => replaceParams('/connections', { q: /** @type {HTMLInputElement} */ (e.target).value })}/></div>
    <${Answer} of=${answer}>${(/** @type {any} */ d) => {
      const open = d.open.filter(fits),
        ended = grouped(d.closed.filter(fits));
      return html`<div class="grid">
      <section class="card flush"><header><h2>Open</h2><span class="muted">${count(d.open_total)} of ${count(d.limit)}${d.open_total > d.open.length ? `, showing the newest ${count(d.open.length)}` : ''}</span></header>
        ${open.length === 0 ? html`<${Empty} title="No open connections"/>` : html`<${Open} list=${open} onClose=${setDialog}/>`}</section>
      <section class="card flush"><header><h2>Recently closed</h2></header>
        ${
          ended.length === 0
            ? html`<p class="muted none">No closed connections.</p>`
            : html`<div class="scroll" tabindex="0" style=${{ maxHeight: '52vh' }}><table>
        <thead><tr><th scope="col">Client</th><th scope="col" class="wide">Address</th><th scope="col">Reason</th><th scope="col" class="num wide">Duration</th><th scope="col" class="num">Closed</th></tr></thead>
        <tbody>${ended.map(
          (
            /** @type {any} */ c,
          ) => html`<tr class="row" key=${c.id}><td class="of-key"><${Client} of=${c}/><div class="narrow">${c.address}</div></td><td class="mono wide">${c.address}</td><td title=${c.reason}>${reasons[c.reason] ?? `protocol error: ${c.reason}`}${c.n > 1 && html` <span class="muted detail">${times(c.n)}</span>`}</td>
          <td class="num wide">${duration(c.duration_ms)}</td><td class="num">${duration(c.ago_ms)} ago</td></tr>`,
        )}</tbody></table></div>`
        }</section></div>`;
    }}</${Answer}>
    ${dialog && html`<${ActionDialog} ...${dialog} onClose=${() => setDialog(null)} onDone=${answer.reload}/>`}`;
}

/** Returns the newest closed connection of each program and reason, with their number. @param {any[]} list the newest first */
function grouped(list) {
  const groups = new Map();
  for (const c of list) {
    const client = programOf(c.client),
      id = JSON.stringify([client, hostOf(c.address), c.client_token, c.reason]),
      newest = groups.get(id);
    groups.set(id, newest ? { ...newest, client, n: newest.n + 1 } : { ...c, n: 1 });
  }
  return [...groups.values()];
}

/** @param {{list: any[], onClose: (dialog: any) => void}} props */
export function Open({ list, onClose }) {
  return html`<div class="scroll" tabindex="0" style=${{ maxHeight: '52vh' }}><table>
    <thead><tr><th scope="col">Client</th><th scope="col" class="wide">Address</th><th scope="col" class="wide">State</th><th scope="col" class="num">Age</th><th scope="col" class="num wider">Received</th><th scope="col" class="num wider">Sent</th><th scope="col"><span class="sr-only">Actions</span></th></tr></thead>
    <tbody>${list.map(
      (
        c,
      ) => html`<tr class="row" key=${c.id}><td class="of-key"><${Client} of=${c}/><div class="narrow">${c.address}</div></td><td class="mono wide">${c.address}</td>
      <td class="wide">${c.state === 'open' ? 'open' : html`<${Badge} kind="warn">handshake</${Badge}>`}${c.tls && html` <span class="muted">TLS</span>`}</td>
      <td class="num">${duration(c.age_ms)}</td><td class="num wider">${bytes(c.received)}</td><td class="num wider">${bytes(c.sent)}</td>
      <td class="num">${hasRole('admin') && html`<button type="button" class="small" onClick=${() => onClose(close(c))}>Close…</button>`}</td></tr>`,
    )}</tbody></table></div>`;
}

/** The name of a client, with its client token and certificate, which prove its identity. @param {{of: any}} props */
function Client({ of: c }) {
  const proven = [c.client_token !== c.client && c.client_token && `token ${c.client_token}`, c.subject]
    .filter(Boolean)
    .join(', ');
  return html`<span class="who"><${ClientLink} of=${c}>${c.client ? html`<${Name} of=${c.client}/>` : 'unnamed'}</${ClientLink}>${proven && html`<span class="muted wide">${proven}</span>`}</span>`;
}

/** @param {any} c */
function close(c) {
  return {
    title: 'Close connection',
    path: '/actions/close-connection',
    body: { connection: c.id },
    button: 'Close connection',
    done: 'Connection closed.',
    says: html`<p>This closes the connection of <b>${whoText(c)}</b>. Its waiters leave their queues, and the results of its pending requests are unknown to the client. <b>Its locks stay held</b> until their leases expire. Ticketing clients reconnect immediately.</p>`,
  };
}
