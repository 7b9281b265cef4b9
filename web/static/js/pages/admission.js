import { html, Title, Empty } from '../ui.js';
import { Gauge, limitNames as names } from '../gauge.js';
import { count } from '../format.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';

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
  const answer = useApi('/admission', {}, 1000);
  useNoFeed();
  const content = answered(
    answer,
    (d) => html`<${Reached} limits=${d.limits} />
      <div class="grid">
        ${d.limits.map((limit) => html`<section class="card span-4"><${Gauge} of=${limit} /></section>`)}
        <${Rejected} of=${d} />
        <${Usage} of=${d} />
      </div>`,
  );
  return html`<${Title} title="Limits" question="Admission limits, requests in flight and rejected acquires" />${content}`;
}

/** @param {{limits: Api.Limit[]}} props */
function Reached({ limits }) {
  const reached = limits.filter((limit) => limit.rejecting).map((limit) => names[limit.name]);
  if (reached.length === 0) return null;
  return html`<div class="banner bad" role="alert">
    Limit reached: ${reached.join(', ')}.${' '}
    <small>New acquires are rejected as busy until usage drops below 75%. Releases are not affected.</small>${' '}
    <a href="#/namespaces">Show who fills it</a>
  </div>`;
}

/** @param {{of: Api.Admission}} props */
function Usage({ of: { in_flight, capacity } }) {
  const used = (/** @type {Api.InFlight} */ { in_use, limit }) => `${count(in_use)} of ${count(limit)}`;
  const facts = [
    ['Acquires in flight', used(in_flight.acquires)],
    ['Releases in flight', html`${used(in_flight.releases)} <span class="muted">(never rejected)</span>`],
    ['Waiters per key', count(capacity.waiters_per_key)],
    ['Waiters', count(capacity.waiters)],
    ['Active keys', count(capacity.keys)],
    ['Connections', count(capacity.connections)],
  ];
  return html`<section class="card span-4">
    <header><h2>Usage and limits</h2></header>
    <${Facts} of=${facts} />
    <p class="muted" style=${{ marginTop: '12px' }}>
      New acquires are rejected when acquires in flight, active keys or waiters reach 90% of their limit,
      and accepted again below 75%.
    </p>
  </section>`;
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
