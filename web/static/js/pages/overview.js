// The first page: the state of the jobs, who waits now, and the load over time.
import { useMemo, useState } from '../../vendor/hooks.mjs';
import { html, Empty, Key, KeyState, Loading, TimeLeft, Title } from '../ui.js';
import { Chart } from '../chart.js';
import { count, duration, rate } from '../format.js';
import { Gauge, isNear } from '../gauge.js';
import { Outage } from '../health.js';
import { JobsCard } from '../jobs.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { presets } from '../parts/range.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { feed, href, outage, overview } from '../state.js';
import { timed } from '../feed-rows.js';
import { chosenTeam } from '../team.js';
import { MemberTable, Upgrade } from './cluster.js';

/** An overview from a node that serves. @typedef {Required<Api.Overview>} Served */

/** The number of rows in the list. With more, the charts below wouldn't be visible. */
const listRows = 8;

export function Overview() {
  useNoFeed();
  return html`<${Title} title="Overview" question="Jobs, waiters and load" /><${Upgrade} /><${Present} /><${Charts} />`;
}

/** All cards show the same response, so that they are consistent. */
function Present() {
  if (!overview.value) return html`<${Loading} />`;
  const { data, at } = overview.value;
  if (outage.value && !data.node.clustered) return html`<${Outage} />`;
  if (outage.value) return html`<div class="grid"><${MemberTable} members=${data.members} by=${data.node.id} /></div>`;
  const limits = data.limits?.some(isNear) && html`<${Limits} of=${data.limits} />`;
  const team = chosenTeam();
  if (team) {
    return html`<div class="grid data"><${JobsCard} counts=${team.jobs} /><${Waiting} of=${team} at=${at} /></div>
      <div class="toolbar over-charts"><h2>All namespaces</h2></div>
      <div class="grid data"><${Figures} of=${data} />${limits}</div>`;
  }
  return html`<div class="grid data">
    <${Figures} of=${data} />
    <${JobsCard} counts=${data.jobs} />
    ${limits}
    <${Waiting} of=${data} at=${at} />
  </div>`;
}

/** @param {{name: string, value: string, metric: string, children: Content}} props */
function Figure({ name, value, metric, children }) {
  return html`<div class="card span-3 figure" title="Metric: ${metric}">
    <span>${name}</span><b>${value}</b><span>${children}</span>
  </div>`;
}

/** @param {{of: Served}} props */
function Figures({
  of: {
    locks,
    rates,
    longest_held: [oldest],
    longest_waits: [longest],
  },
}) {
  const held =
    oldest && html`<a href="#/keys?held=1&sort=held_for&order=desc">longest for ${duration(oldest.held_for_ms)}</a>`;
  const cooling =
    Boolean(locks.cooling) && html`<a href="#/keys?cooling=1">${count(locks.cooling ?? 0)} cooling down</a>`;
  return html`<${Figure} name="Locks held" value=${count(locks.held)} metric="ticketing_keys_held">
      ${held}${held && cooling && ', '}${cooling}${!held && !cooling && 'no locks held'}
    </${Figure}>
    <${Figure} name="Waiters" value=${count(locks.waiters)} metric="ticketing_waiters">
      ${locks.waiters ? `longest queue ${count(locks.longest_queue)}` : 'no waiters'}
    </${Figure}>
    <${Figure} name="Longest current wait" value=${longest ? duration(longest.waited_ms) : '–'}
      metric="ticketing_acquire_wait_seconds">
      ${longest ? html`<${Key} of=${longest.key} />` : 'none'}
    </${Figure}>
    <${Figure} name="Grants per second" value=${rate(rates.granted)} metric="ticketing_acquires_total">
      in the last 10 s${rates.timeout + rates.busy > 0 && `; ${rate(rates.timeout)} timed out, ${rate(rates.busy)} busy`}
    </${Figure}>`;
}

/** @param {{of: Api.Limit[]}} props */
function Limits({ of }) {
  return html`<section class="card">
    <header>
      <h2>A limit is near</h2>
      <span class="muted">new acquires are rejected at 90%, and accepted again below 75%</span>
      <a class="more" href="#/cluster?show=limits">Details</a>
    </header>
    <div class="grid">${of.map((limit) => html`<div class="span-4"><${Gauge} of=${limit} /></div>`)}</div>
  </section>`;
}

/** @param {{of: Served | Api.Team, at: number}} props at: when the response arrived */
function Waiting({ of: { contended = [], standbys = [] }, at }) {
  const holder = (/** @type {Api.Row} */ row) => html`<${KeyState} of=${row} />`;
  const rows = table({
    label: 'Keys with waiters',
    rows: contended.slice(0, listRows).map((row) => timed(row, at - feed.offset)),
    rowKey: (row) => row.key,
    empty: html`<${Empty} title="No queues"><p>No work is waiting for a lock.</p></${Empty}>`,
    columns: [
      {
        name: 'Key',
        kind: 'key',
        cell: (row) => html`<${Key} of=${row.key} /><div class="narrow">${holder(row)}</div>`,
      },
      { name: 'Holder', kind: 'name', from: 'tablet', cell: holder },
      { name: 'Expires in', kind: 'num', from: 'tablet', cell: (row) => html`<${TimeLeft} of=${row} />` },
      { name: 'Waiters', kind: 'num', cell: (row) => html`<b>${count(row.waiters)}</b>` },
      { name: 'Longest wait', kind: 'num', cell: (row) => duration(row.oldest_wait_ms) },
    ],
  });
  return html`<section class="card flush waiting">
    <header>
      <h2>Longest queues</h2><span class="muted">now</span>
      <a class="more" href=${href('/contention')}>Who causes it</a>
      <a class="more" href=${href('/keys', { contended: '1', sort: 'waiters', order: 'desc' })}>Show all</a>
    </header>
    ${rows}
    ${standbys.length > 0 && html`<${Standbys} of=${standbys} />`}
  </section>`;
}

/** A standby of an election or a job waits by design, so its key is only named. @param {{of: Api.Row[]}} props */
function Standbys({ of }) {
  const links = of.map((row) => html`<${Key} of=${row.key} whole />`);
  return html`<footer class="standbys"><span class="muted">Keys with standbys:</span>${links}</footer>`;
}

function Charts() {
  const [span, setSpan] = useState('15m');
  const polled = useApi('/history', { span }, span === '15m' ? 2000 : 30000);
  const newest = useMemo(() => Date.now() - (polled.data?.age_ms ?? 0), [polled.data]);
  const buttons = ['15m', '24h'].map(
    (name) =>
      html`<button type="button" aria-pressed=${name === span} onClick=${() => setSpan(name)}>${presets[name].label}</button>`,
  );
  /** @param {Api.History} history */
  const charts = (history) => {
    const outages = history.outages ?? [];
    const common = { step: history.step_ms, newest, points: history.points, leaders: history.leaders, outages };
    return chartsOf(history.series).map(
      (chart) => html`<div class="span-6"><${Chart} key=${span} ...${chart} ...${common} /></div>`,
    );
  };
  return html`<div class="toolbar over-charts">
      <h2>Load</h2>
      <div class="segment" role="group" aria-label="Time range">${buttons}</div>
      <span class="count">Click or drag on a chart to see what happened then.</span>
    </div>
    ${answered(polled, (history) => html`<${Outages} of=${history.outages} /><div class="grid">${charts(history)}</div>`)}`;
}

/** Says what the red bands in the charts are. @param {{of?: Api.Outage[]}} props */
function Outages({ of = [] }) {
  const last = of.at(-1);
  if (!last) return null;
  const length = duration(last.to_ms - last.from_ms);
  const link = href('/history', { at: String(last.from_ms) });
  return html`<p class="outages">
    <i></i>${of.length > 1 ? `${of.length} outages. The last one` : 'An outage'} began at <${Time} at=${last.from_ms} /> and${' '}
    ${last.ongoing ? 'has lasted' : 'lasted'} ${length}. <a href=${link}>Show it in History</a>
  </p>`;
}

/**
 * @param {Api.Series} values
 * @returns {{label: string, unit: string, series: import('../chart.js').Series[]}[]}
 */
function chartsOf(values) {
  const acquires = [
    { label: 'granted', values: values.granted, metric: 'ticketing_acquires_total' },
    { label: 'timed out', values: values.timeout, metric: 'ticketing_acquires_total', colour: '--warn' },
    { label: 'busy', values: values.busy, metric: 'ticketing_acquires_total', colour: '--bad' },
  ];
  const waits = [
    { label: 'p99 up to', values: values.wait_p99_ms, metric: 'ticketing_acquire_wait_seconds' },
    { label: 'p50 up to', values: values.wait_p50_ms, metric: 'ticketing_acquire_wait_seconds' },
  ];
  const ends = [
    { label: 'released', values: values.released, metric: 'ticketing_releases_total' },
    { label: 'expired', values: values.expired, metric: 'ticketing_expiries_total', colour: '--warn' },
  ];
  const levels = [
    { label: 'keys held', values: values.held, metric: 'ticketing_keys_held' },
    { label: 'waiters', values: values.waiters, metric: 'ticketing_waiters' },
    { label: 'connections', values: values.connections, metric: 'ticketing_connections_open' },
  ];
  return [
    { label: 'Acquires', unit: 'per second', series: acquires },
    { label: 'Wait time', unit: 'ms', series: waits },
    { label: 'Released and expired locks', unit: 'per second', series: ends },
    { label: 'Keys, waiters and connections', unit: '', series: levels },
  ];
}
