import { useEffect } from '../../vendor/hooks.mjs';
import { html, Title, Answer, Empty, usePoll } from '../ui.js';
import { Gauge, limitNames as names } from '../gauge.js';
import { count } from '../format.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { feed } from '../state.js';

/** @type {Record<string, [string, string]>} */
const reasons = {
  acquires: ['Acquires in flight', 'Too many acquires at once. In a cluster, check for slow disks.'],
  keys: [
    'Active keys',
    'Too many active keys. Check for leases that are longer than the work, and for keys that are never released.',
  ],
  waiters: ['Waiters', 'Too many waiters in total. See the page Contention.'],
  key_waiters: ['Waiters per key', 'A single key has reached max_waiters.'],
  draining: ['Draining', 'The node is stopping or transferring its leadership. Clients switch to another node.'],
  grace_period: ['Grace period', 'No locks are granted for 250 s after a snapshot is restored.'],
  crowded: [
    'Few connections left',
    'The last connections are kept for holders. The waiter returns later, and keeps its place.',
  ],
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
        <${Rejected} of=${d}/>
        <section class="card span-4"><header><h2>Usage and limits</h2></header><dl class="facts">
          <dt>Acquires in flight</dt><dd>${count(d.in_flight.acquires.in_use)} of ${count(d.in_flight.acquires.limit)}</dd>
          <dt>Releases in flight</dt><dd>${count(d.in_flight.releases.in_use)} of ${count(d.in_flight.releases.limit)} <span class="muted">(never rejected)</span></dd>
          <dt>Waiters per key</dt><dd>${count(d.capacity.waiters_per_key)}</dd><dt>Waiters</dt><dd>${count(d.capacity.waiters)}</dd>
          <dt>Active keys</dt><dd>${count(d.capacity.keys)}</dd><dt>Connections</dt><dd>${count(d.capacity.connections)}</dd></dl>
          <p class="muted" style=${{ marginTop: '12px' }}>New acquires are rejected when acquires in flight, active keys or waiters reach 90% of their limit, and accepted again below 75%.</p></section>
      </div>`;
    }}</${Answer}>`;
}

/** @param {{of: Api.Admission}} props */
function Rejected({ of: { rejected, totals_since: since } }) {
  const rows = table({
    label: 'Rejected acquires',
    rows: Object.keys(rejected).filter((id) => rejected[id]),
    empty: html`<${Empty} title="None"/>`,
    columns: [
      { name: 'Reason', cell: (id) => reasons[id]?.[0] ?? id },
      { name: 'Count', kind: 'num', cell: (id) => html`<b>${count(rejected[id] ?? 0)}</b>` },
      { name: 'Description', kind: 'prose', from: 'tablet', cell: (id) => reasons[id]?.[1] },
    ],
  });
  return html`<section class="card flush span-8 largest"><header><h2>Rejected acquires</h2>
    <span class="muted">since ${since ? html`<${Time} at=${since}/>` : 'the leader started'}</span></header>${rows}</section>`;
}
