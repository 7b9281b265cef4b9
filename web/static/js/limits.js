// The admission limits on the page Cluster: how much of them is in use, and what was rejected.
import { html, Empty } from './ui.js';
import { Gauge } from './gauge.js';
import { count } from './format.js';
import { countedReasons, rejectionOf } from './rejections.js';
import { answered, useApi } from './parts/data.js';
import { Facts } from './parts/facts.js';
import { PartHeading } from './parts/heading.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';

export function Limits() {
  const answer = useApi('/admission', {}, 1500);
  const content = answered(
    answer,
    (d) => html`<div class="grid">
      ${d.limits.map((limit) => html`<section class="card span-4"><${Gauge} of=${limit} /></section>`)}
      <${Rejected} of=${d} />
      <${Usage} of=${d} />
    </div>`,
  );
  return html`<${PartHeading} id="limits" title="Limits" loaded=${Boolean(answer.data)}>
      New lock requests are rejected at 90% of a limit, and accepted again below 75%.${' '}
    <a href="#/clients?show=namespaces">Show who uses the most</a>
    </${PartHeading}>
    ${content}`;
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
    ['Lock port connections', count(capacity.connections)],
    ['HTTP API connections', capacity.http_connections > 0 && count(capacity.http_connections)],
  ];
  return html`<section class="card span-4">
    <header><h2>Usage and limits</h2></header>
    <${Facts} of=${facts} />
  </section>`;
}

/** @param {{of: Api.Admission}} props */
function Rejected({ of: { rejected, totals_since: since } }) {
  const rows = table({
    label: 'Rejected acquires',
    rows: countedReasons(rejected),
    empty: html`<${Empty} title="None"/>`,
    columns: [
      { name: 'Reason', cell: (id) => rejectionOf(id).name },
      { name: 'Count', kind: 'num', cell: (id) => html`<b>${count(rejected[id] ?? 0)}</b>` },
      {
        name: 'Description',
        kind: 'prose',
        from: 'tablet',
        cell: (id) => `${rejectionOf(id).why} ${rejectionOf(id).advice}`,
      },
    ],
  });
  return html`<section class="card flush span-8 largest"><header><h2>Rejected acquires</h2>
    <span class="muted">since ${since ? html`<${Time} at=${since}/>` : 'the leader started'}</span></header>${rows}</section>`;
}
