import { useEffect } from '../../vendor/hooks.mjs';
import { html, Title, Answer, usePoll } from '../ui.js';
import { Gauge, limitNames as names } from '../gauge.js';
import { count } from '../format.js';
import { feed } from '../state.js';

/** @type {Record<string, [string, string]>} */
const reasons = {
  acquires: ['Acquires in flight', 'Too many acquires at once. In a cluster, check for slow disks.'],
  keys: ['Active keys', 'Too many active keys. Check for leases that are longer than the work, and for keys that are never released.'],
  waiters: ['Waiters', 'Too many waiters in total. Check the most contended keys.'],
  key_waiters: ['Waiters per key', 'A single key has reached max_waiters.'],
  draining: ['Draining', 'The node is stopping or transferring its leadership. Clients switch to another node.'],
  grace_period: ['Grace period', 'No locks are granted for 250 s after a snapshot is restored.'],
  crowded: ['Few connections left', 'The last connections are kept for holders. The waiter returns later, and keeps its place.'],
  not_proposed: ['Not replicated', 'The cluster did not accept the request. Check that it has a leader.'],
  denied: ['Denied', 'A namespace does not allow the client token. See the page Namespaces.'],
  lock_quota: ['Quota of locks', 'A namespace has reached its max_locks.'],
  waiter_quota: ['Quota of waiters', 'A namespace has reached its max_waiters.'],
  dropped: ['Dropped', 'An operator dropped the waiter. See the audit log.'],
};

export function Admission() {
  const answer = usePoll('/admission', 1000);
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  return html`<${Title} title="Limits" question="Admission limits, requests in flight and rejected acquires"/>
    <${Answer} of=${answer}>${(/** @type {any} */ d) => {
      const closed = d.limits.filter((/** @type {any} */ g) => g.rejecting);
      return html`${closed.length > 0 && html`<div class="banner bad" role="alert">Limit reached: ${closed.map((/** @type {any} */ g) => names[g.name]).join(', ')}. <small>New acquires are rejected as busy until usage drops below 75%. Releases are not affected.</small> <a href="#/namespaces">Show who fills it</a></div>`}
      <div class="grid">
        ${d.limits.map((/** @type {any} */ g) => html`<section class="card span-4"><${Gauge} of=${g}/></section>`)}
        <section class="card flush span-8"><header><h2>Rejected acquires since start</h2></header><div class="scroll" tabindex="0"><table>
          <thead><tr><th scope="col">Reason</th><th scope="col" class="num">Count</th><th scope="col" class="wide">Description</th></tr></thead>
          <tbody>${Object.entries(reasons).map(([id, [name, says]]) => html`<tr><td>${name}</td><td class="num">${d.rejected[id] ? html`<b>${count(d.rejected[id])}</b>` : html`<span class="muted">0</span>`}</td><td class="wide muted prose">${says}</td></tr>`)}</tbody></table></div></section>
        <section class="card span-4"><header><h2>Usage and limits</h2></header><dl class="facts">
          <dt>Acquires in flight</dt><dd>${count(d.in_flight.acquires.in_use)} of ${count(d.in_flight.acquires.limit)}</dd>
          <dt>Releases in flight</dt><dd>${count(d.in_flight.releases.in_use)} of ${count(d.in_flight.releases.limit)} <span class="muted">(never rejected)</span></dd>
          <dt>Waiters per key</dt><dd>${count(d.capacity.waiters_per_key)}</dd><dt>Waiters</dt><dd>${count(d.capacity.waiters)}</dd>
          <dt>Active keys</dt><dd>${count(d.capacity.keys)}</dd><dt>Connections</dt><dd>${count(d.capacity.connections)}</dd></dl>
          <p class="muted" style=${{ marginTop: '12px' }}>New acquires are rejected when acquires in flight, active keys or waiters reach 90% of their limit, and accepted again below 75%.</p></section>
      </div>`;
    }}</${Answer}>`;
}
