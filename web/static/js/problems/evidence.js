// Chooses the times, the keys and the bars that a problem's page draws. No side effects.

/** @typedef {{from: number, to: number}} Span */
/** @typedef {Span & {value: number}} Bar */

const minute = 60000;

/** The chart shows the repeats that ended at most this long before the last one began, in ms. */
const chartedRepeats = 60 * minute;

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

/** @param {Span[]} times the oldest first */
export function chartRange(times) {
  const last = times[times.length - 1];
  const first = times.find((time) => time.to >= last.from - chartedRepeats) ?? last;
  return around({ from: first.from, to: last.to }, leastMargins.chart);
}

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
 * @param {Pick<Api.ProblemPage, 'symptom' | 'culprit' | 'chain' | 'keys' | 'row'>} page
 */
export function timelineKeys({ symptom = '', culprit, chain = [], keys = [], row }) {
  if (row.kind === 'job') return [];
  if (row.kind === 'deadlock') return keys.slice(0, deadlockKeys);
  const victim = keys.at(0);
  const isAboutOneHold = ['overlap', 'lost', 'revoked'].includes(symptom);
  const hasSeveralKeys = chain.length > 0 || symptom === 'unprotected';
  const candidates = hasSeveralKeys
    ? [victim, ...chain.map((link) => link.waits_for), culprit.key]
    : [culprit.key ?? (isAboutOneHold ? victim : undefined)];
  return [...new Set(candidates.flatMap((key) => (key && !key.includes('*') ? key : [])))];
}

/**
 * Divides a count of several minutes, such as an hour of missed runs, into equal parts with at least one harm each.
 * @param {Api.ProblemTime} count @returns {Api.ProblemTime[]}
 */
function spread({ from, to, n = 0 }) {
  const parts = Math.max(1, Math.min(n, Math.round((to - from) / minute)));
  const step = (to - from) / parts;
  return Array.from({ length: parts }, (_, i) => ({ from: from + i * step, to: from + (i + 1) * step, n: n / parts }));
}

/**
 * Adds up the counts that end in the same minute. The bars of consecutive minutes touch, so that steady harm has no
 * gaps. The first and the last of them begin and end with the harm.
 * @param {Api.ProblemTime[]} counts @returns {Bar[]}
 */
export function harmBars(counts) {
  /** @type {Map<number, Bar>} */
  const bars = new Map();
  for (const { from, to, n = 0 } of counts.flatMap(spread)) {
    const start = to - (to % minute);
    const bar = bars.get(start) ?? { from: to, to, value: 0 };
    bars.set(start, {
      from: Math.max(start, Math.min(bar.from, from)),
      to: Math.max(bar.to, to),
      value: bar.value + n,
    });
  }
  const hasHarm = (/** @type {number} */ start) => Boolean(bars.get(start)?.value);
  const harmful = [...bars].filter(([start]) => hasHarm(start));
  return harmful.map(([start, { from, to, value }]) => ({
    from: hasHarm(start - minute) ? start : from,
    to: hasHarm(start + minute) ? start + minute : to,
    value,
  }));
}
