// Chooses the times, the keys, the figures and the advice that a problem's page shows. No side effects.
import { groupByHint } from '../members.js';

/** @typedef {{from: number, to: number}} Span */

const minute = 60000;

/** The kinds of problems that show in the commit time. */
const commitKinds = ['disk', 'commits'];

/** Whether a problem is about one job, a crontab entry or hosts. Jobs needn't have locks. @param {{kind: string}} row */
export const isOfJobs = ({ kind }) => ['job', 'line', 'machine', 'machines'].includes(kind);

/** From how many jobs on their equal problems form a group. */
const leastGroup = 4;

/**
 * Returns the rows in their order, each in a list of its own. Many jobs with the same problem share one list.
 * @template {Pick<Api.ProblemRow, 'kind' | 'title' | 'keys'>} Row @param {Row[]} rows @returns {Row[][]}
 */
export function grouped(rows) {
  const ofOneJob = rows.filter(({ kind, keys = [] }) => kind === 'job' && keys.length === 1);
  return rows.flatMap((row) => {
    const equal = ofOneJob.filter(({ title }) => title === row.title);
    if (equal.length < leastGroup || !equal.includes(row)) return [[row]];
    return row === equal[0] ? [equal] : [];
  });
}

/** How many keys of a deadlock get a timeline. */
const deadlockKeys = 3;

/** The least time before a problem that the chart and a key's timeline show, in ms. */
const leastMargins = { chart: 2 * minute, lanes: 15000 };

/**
 * Returns a range with ordinary time on both sides. It grows in steps, so a lasting problem rarely loads it again.
 * @param {Span} span @param {number} leastMargin @returns {import('../parts/range.js').Range}
 */
function around({ from, to }, leastMargin) {
  const doublings = Math.ceil(Math.log2(Math.max(1, (to - from) / leastMargin)));
  const size = leastMargin * 2 ** doublings;
  const margin = Math.max(leastMargin, size / 2);
  return { since: '', at: 0, from: from - margin, to: from + size + margin / 2 };
}

/** @param {Span} time */
export const chartRange = (time) => around(time, leastMargins.chart);

/**
 * Returns the times of a problem. One that is still happening lasts until now, although it is judged with a delay.
 * @param {Pick<Api.ProblemPage, 'times' | 'row' | 'now_ms'>} page @returns {Span[]}
 */
export function shadedTimes({ times, row, now_ms: now }) {
  if (!row.current) return times;
  return [...times.slice(0, -1), { from: times[times.length - 1].from, to: now }];
}

/** @param {Span} time */
export const lanesRange = (time) => around(time, leastMargins.lanes);

/**
 * Returns the keys whose timelines show the cause, such as those along a chain of waits, or an old key and a new one.
 * @param {Pick<Api.ProblemPage, 'symptom' | 'measure' | 'culprit' | 'chain' | 'keys' | 'row'>} page
 */
export function timelineKeys({ symptom, measure, culprit, chain = [], keys = [], row }) {
  if (row.kind === 'deadlock') return keys.slice(0, deadlockKeys);
  if (isOfJobs(row) || (symptom === 'server' && row.kind !== 'queue')) return [];
  const hasSeveralKeys = chain.length > 0 || symptom === 'unprotected';
  const isOfAllKeys = keys.length > 1 && (measure === 'hold' || measure === 'rate'); // the chart shows that
  const candidates = hasSeveralKeys
    ? [keys.at(0), ...chain.map((link) => link.waits_for), culprit.key]
    : [culprit.key ?? (isOfAllKeys ? undefined : keys.at(0))];
  return [...new Set(candidates.flatMap((key) => (key && !key.includes('*') ? key : [])))];
}

/**
 * Returns the figures of the requests that can show the cause, and whose requests those are.
 * @param {Pick<Api.ProblemPage, 'symptom' | 'measure' | 'culprit' | 'chain' | 'pattern' | 'row'>} page
 * @returns {{only: string[], field: 'requests' | 'hold_ms' | 'commit_ms', pattern?: string, program?: string} | null}
 */
export function figuresOf({ symptom, measure, culprit, chain, pattern, row }) {
  if (isOfJobs(row)) return null;
  if (commitKinds.includes(row.kind)) return { only: ['Mean commit'], field: 'commit_ms' };
  const isBurst = symptom === 'rejected' && !culprit.key; // a key's timeline shows that better
  if (isBurst || measure === 'rate') return { only: ['Requests'], field: 'requests', pattern };
  if (measure !== 'hold') return null;
  const held = chain?.at(-1)?.waits_for ?? pattern;
  return { only: ['Mean hold'], field: 'hold_ms', pattern: held, program: culprit.program };
}

/**
 * Reports whether a figure is known both before and after some time. A mean needs requests, but a rate can be 0.
 * @param {Pick<Api.Requests, 'series' | 'from' | 'step_ms'>} report
 * @param {'requests' | 'hold_ms' | 'commit_ms'} field @param {number} start
 */
export function hasBeforeAndAfter({ series, from, step_ms: step }, field, start) {
  const isKnown = (/** @type {Api.RequestPoint} */ point) => point[field === 'requests' ? 'counted_ms' : field] > 0;
  const first = Math.max(0, Math.floor((start - from) / step));
  return series.slice(0, first).some(isKnown) && series.slice(first).some(isKnown);
}

/**
 * Returns the advice of the warning and of the cause. For rejections, both would say which limit to raise.
 * @param {Pick<Api.ProblemPage, 'row' | 'advice'>} page @returns {Pick<Api.Notice, 'hint' | 'advice'>[]}
 */
export function adviceOf({ row, advice }) {
  const lines = row.kind === 'rejected' && advice ? [] : (row.concern?.lines ?? []);
  return groupByHint([...lines, { hint: advice ?? '' }]).flatMap(([first]) => (first.hint ? first : []));
}

/**
 * Returns the server's links, with one example run at most. A problem of one job always leads to that job.
 * @param {Pick<Api.ProblemPage, 'row' | 'keys'>} page
 */
export function linksOf({ row: { kind, links = [] }, keys = [] }) {
  const run = links.find(({ page }) => page.startsWith('run?'));
  const shown = links.filter((link) => link === run || !link.page.startsWith('run?'));
  const lacksJob = kind === 'job' && keys.length === 1 && !links.some(({ page }) => page.startsWith('job?'));
  return lacksJob ? [...shown, { text: 'Show the job', page: `job?${new URLSearchParams({ key: keys[0] })}` }] : shown;
}
