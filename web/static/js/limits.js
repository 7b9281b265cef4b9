// The admission limits on the page Cluster: how much of them is in use, and what was rejected.
import { html } from './ui.js';
import { Gauge, hardLimit } from './gauge.js';
import { count } from './format.js';
import { countedReasons, rejectionOf } from './rejections.js';
import { Advice } from './parts/controls.js';
import { answered, useApi } from './parts/data.js';
import { PartHeading } from './parts/heading.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';
import { href, overview } from './state.js';

export function Limits() {
  const answer = useApi('/admission', {}, 1500);
  const content = answered(answer, (d) => html`<${Usage} of=${d} /><${Rejected} of=${d} />`);
  return html`<${PartHeading} id="limits" title="Limits" loaded=${Boolean(answer.data)}>
      A limit with marks rejects new requests at 90%, and accepts them again below 75%.${' '}
    <a href=${href('/clients', { show: 'namespaces' })}>Show who uses the most</a>
    </${PartHeading}>
    ${content}`;
}

/** @param {{of: Api.Admission}} props */
function Usage({ of: { limits, in_flight: inFlight, capacity } }) {
  const { locks, connections } = overview.value?.data ?? {};
  const all = [
    ...limits,
    locks && hardLimit('key_waiters', locks.longest_queue, capacity.waiters_per_key),
    connections && hardLimit('connections', connections.open, capacity.connections),
  ];
  const { releases } = inFlight;
  const http = capacity.http_connections;
  return html`<section class="card limits">
    <div class="gauges">${all.map((limit) => limit && html`<${Gauge} of=${limit} />`)}</div>
    <p class="muted detail">
      ${overview.value?.data.node.clustered && 'These are the leader’s figures. '}
      ${http > 0 && `Each node’s HTTP API accepts another ${count(http)} connections. `}
      Releases are never rejected; ${count(releases.in_use)} of ${count(releases.limit)} are in progress.
    </p>
  </section>`;
}

/** @param {{of: Api.Admission}} props */
function Rejected({ of: { rejected, totals_since: since } }) {
  const rows = table({
    label: 'Rejected requests',
    rows: countedReasons(rejected),
    empty: html`<p class="muted none">None.</p>`,
    columns: [
      { name: 'Reason', cell: (id) => rejectionOf(id).name },
      { name: 'Count', kind: 'num', cell: (id) => html`<b>${count(rejected[id] ?? 0)}</b>` },
      { name: 'Description', kind: 'prose', from: 'tablet', cell: (id) => description(rejectionOf(id)) },
    ],
  });
  return html`<section class="card flush below"><header><h2>Rejected requests</h2>
    <span class="muted">since ${since ? html`<${Time} at=${since}/>` : 'the leader started'}</span>
  </header>${rows}</section>`;
}

/** @param {ReturnType<typeof rejectionOf>} reason */
const description = ({ why, advice }) => html`<${Advice} text="${why} ${advice}" />`;
