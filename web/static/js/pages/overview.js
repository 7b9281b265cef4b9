// The first page: what is and was wrong, the state of the jobs, who waits now, admission, and the load over time.
import { useMemo } from '../../vendor/hooks.mjs';
import { html, Key, KeyState, TimeLeft, Title } from '../ui.js';
import { Admission } from '../admission.js';
import { Trial } from '../appliance-state.js';
import { Attention } from '../attention.js';
import { Chart } from '../chart.js';
import { Help } from '../explain.js';
import { count, duration } from '../format.js';
import { Outage } from '../health.js';
import { JobsCard } from '../jobs.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { presets } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { Recent, useRecent } from '../recent.js';
import { feed, href, outage, overview } from '../state.js';
import { timed } from '../feed-rows.js';
import { chosenTeam } from '../team.js';
import { Upgrade } from './cluster.js';

/** The number of rows in the list. With more, the charts below wouldn't be visible. */
const listRows = 8;

export function Overview() {
  useNoFeed();
  const recent = useRecent();
  return html`<${Title} title="Overview" question="Problems, waiters and load" />
    <${Trial} /><${Attention} recent=${recent} /><${Recent} of=${recent} />
    <div class="precautions"><${Notifies} /><${LastBackup} /></div>
    <${Upgrade} /><${Present} /><${Charts} />`;
}

/** Says who learns of a problem without looking at this page. */
function Notifies() {
  const text = (chosenTeam() ?? overview.value?.data)?.notifies;
  if (!text) return null;
  const hasReceivers = !text.startsWith('nobody');
  const says = hasReceivers
    ? `Notifications go to ${text}`
    : `No notifications are set up${chosenTeam() ? ' for your namespaces' : ''}`;
  return html`<p class="notifies muted">${says}.<${Help} topic="notifications" /></p>`;
}

/** Shows the age of the last backup. A team sees only its own jobs and locks here. */
function LastBackup() {
  const backup = overview.value?.data.backup;
  if (!backup || chosenTeam()) return null;
  const { stored_at: stored, unconfirmed_at: attempt } = backup;
  const last = stored
    ? html`The last backup was stored ${duration(backup.age_ms ?? 0)} ago (<${Time} at=${stored} />).`
    : 'No backup is known.';
  const incomplete = backup.records_lost && ' It doesn’t contain the records from before the data loss.';
  const failed = attempt && html` An attempt (<${Time} at=${attempt} />) was not stored, or is still running.`;
  return html`<p class="last-backup muted">${last}${incomplete}${failed}<${Help} topic="backups" /></p>`;
}

/** All cards show the same response, so that they are consistent. */
function Present() {
  if (!overview.value) return null;
  if (outage.value) return html`<${Outage} />`;
  const { data, at } = overview.value;
  const team = chosenTeam();
  return html`<div class="grid data">
    <${JobsCard} counts=${(team ?? data).jobs} />
    <${Waiting} of=${team ?? data} locks=${team ? undefined : data.locks} at=${at} />
    <${Admission} of=${data} />
  </div>`;
}

/** @param {{of: Api.Locks}} props */
function LockCounts({ of: { held, waiters, cooling } }) {
  return html`<a href="#/keys?held=1&sort=held_for&order=desc">${count(held)} held</a>
    <a href="#/keys?contended=1&sort=waiters&order=desc">${count(waiters)} waiting</a>
    ${cooling ? html`<a href="#/keys?cooling=1">${count(cooling)} cooling down</a>` : null}`;
}

/**
 * The keys with the most waiters, and then those with standbys.
 * @param {{of: Api.Overview | Api.Team, locks?: Api.Locks, at: number}} props
 *   locks: missing for a team, because they count all namespaces; at: when the response arrived
 */
function Waiting({ of: { contended = [], standbys = [] }, locks, at }) {
  const keys = [...contended, ...standbys].slice(0, listRows);
  const standsBy = (/** @type {Api.Row} */ row) => standbys.some(({ key }) => key === row.key);
  const holder = (/** @type {Api.Row} */ row) => html`<${KeyState} of=${row} />`;
  const longestWait = (/** @type {Api.Row} */ row) =>
    standsBy(row)
      ? html`<span class="muted" title="It waits on purpose, to take over if the holder fails">standby</span>`
      : duration(row.oldest_wait_ms);
  const rows = table({
    label: 'Keys with waiters',
    rows: keys.map((row) => timed(row, at - feed.offset)),
    rowKey: (row) => row.key,
    columns: [
      {
        name: 'Key',
        kind: 'key',
        cell: (row) => html`<${Key} of=${row.key} /><div class="narrow">${holder(row)}</div>`,
      },
      { name: 'Holder', kind: 'name', from: 'tablet', cell: holder },
      { name: 'Expires in', kind: 'num', from: 'tablet', cell: (row) => html`<${TimeLeft} of=${row} />` },
      { name: 'Waiters', kind: 'num', cell: (row) => html`<b>${count(row.waiters)}</b>` },
      { name: 'Longest wait', kind: 'num', cell: longestWait },
    ],
  });
  const ofTeam = html`<span class="muted">${keys.length > 0 ? 'with waiters' : 'no queues'} in your namespaces</span>`;
  return html`<section class="card flush waiting">
    <header>
      <h2>Locks</h2>
      ${locks ? html`<${LockCounts} of=${locks} />` : ofTeam}
      <a class="more" href=${href('/contention')}>Show what causes the waiting</a>
    </header>
    ${keys.length > 0 && rows}
  </section>`;
}

/**
 * Polls the points of the charts. It prefers those of the last 15 minutes, which are finer, if the server has no older ones.
 * @param {boolean} isShort the range starts within the last 15 minutes
 */
function usePoints(isShort) {
  const long = useApi('/history', isShort ? null : { span: '24h' }, 30000);
  const known = long.data ? (long.data.series.held.length + 1) * long.data.step_ms : Infinity;
  const wantsShort = isShort || known <= presets['15m'].ms;
  const short = useApi('/history', wantsShort ? { span: '15m' } : null, 2000);
  return wantsShort ? short : long;
}

function Charts() {
  const range = pageRange();
  const startsWithin = (/** @type {string} */ preset) => Date.now() - range.from <= presets[preset].ms + 1000;
  const polled = usePoints(startsWithin('15m'));
  const newest = useMemo(() => Date.now() - (polled.data?.age_ms ?? 0), [polled.data]);
  /** @param {Api.History} history */
  const charts = ({ series, step_ms: step, points: kept, leaders, outages: all = [] }) => {
    const outages = all.filter((one) => one.to_ms >= range.from && one.from_ms <= range.to);
    const later = range.since ? 0 : Math.max(0, Math.floor((newest - range.to) / step));
    const points = Math.min(kept - later, Math.ceil((range.to - range.from) / step));
    if (points < 2) return null;

    const inRange = (/** @type {(number | null)[]} */ values) =>
      values.slice(0, Math.max(0, values.length - later)).slice(-points);
    const common = { step, newest: newest - later * step, leaders, outages };
    const figures = chartsOf(series, inRange).map(
      (chart) => html`<div class="span-6"><${Chart} key="${step} ${points}" ...${chart} ...${common} /></div>`,
    );
    return html`<${Outages} of=${outages} /><div class="grid">${figures}</div>`;
  };
  const older = html`<p class="outages">
    These charts go back 24 hours. <a href=${href('/history')}>Show this range in History</a>
  </p>`;
  return html`<div class="toolbar over-charts">
      <h2>${chosenTeam() ? 'Load of all namespaces' : 'Load'}</h2>
      <span class="count">Click or drag on a chart to see what happened then.</span>
    </div>
    ${!startsWithin('24h') && older}
    ${answered(polled, charts)}`;
}

/** Says what the red bands in the charts are. @param {{of?: Api.Outage[]}} props */
function Outages({ of = [] }) {
  const last = of.at(-1);
  if (!last) return null;
  const length = duration(last.to_ms - last.from_ms);
  const link = href('/history', last.id ? { id: last.id } : { at: String(last.from_ms) });
  return html`<p class="outages">
    <i></i>${of.length > 1 ? `${of.length} outages. The last one` : 'An outage'} began at <${Time} at=${last.from_ms} /> and${' '}
    ${last.ongoing ? 'has lasted' : 'lasted'} ${length}. <a href=${link}>Show it in History</a>
  </p>`;
}

/**
 * @param {Api.Series} values
 * @param {(values: (number | null)[]) => (number | null)[]} inRange
 * @returns {{label: string, unit: string, series: import('../chart.js').Series[]}[]}
 */
function chartsOf(values, inRange) {
  const acquires = [
    { label: 'granted', values: inRange(values.granted), metric: 'ticketing_acquires_total' },
    {
      label: 'failed try or timeout',
      values: inRange(values.timeout),
      metric: 'ticketing_acquires_total',
      colour: '--warn',
    },
    { label: 'busy', values: inRange(values.busy), metric: 'ticketing_acquires_total', colour: '--bad' },
  ];
  const waits = [
    { label: 'p99 up to', values: inRange(values.wait_p99_ms), metric: 'ticketing_acquire_wait_seconds' },
    { label: 'p50 up to', values: inRange(values.wait_p50_ms), metric: 'ticketing_acquire_wait_seconds' },
  ];
  return [
    { label: 'Acquires', unit: 'per second', series: acquires },
    { label: 'Wait time', unit: 'ms', series: waits },
  ];
}
