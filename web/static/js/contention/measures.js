// The figures of a table of requests, and which differ from the last period or between clients. No side effects.
import { count, percent, perSecond, span } from '../format.js';

/** @typedef {{program: string, pattern?: string, current: Api.RequestFigures, previous: Api.RequestFigures}} Counted */

/**
 * @typedef {object} Measure
 * @property {string} id its name in the parameter sort
 * @property {string} name
 * @property {string} help
 * @property {(figures: Api.RequestFigures, ms: number) => number | undefined} of ms is the counted time
 * @property {(value: number) => string} text
 * @property {number} least the smallest difference that matters
 * @property {boolean} [mayFall] a fall matters as much as a rise
 * @property {boolean} [optional] it is shown only if a row has it
 * @property {boolean} [isMinor] the table of all programs shows it only if it is highlighted
 * @property {(figures: Api.RequestFigures) => number} [samples] how many events it rests on; without it, it isn't compared
 * @property {(figures: Api.RequestFigures) => number} [detail] the number of requests behind a share
 * @property {(figures: Api.RequestFigures) => string | undefined} [key] the key that it links to
 */

/** Two figures differ if one is this many times the other, and rests on this many events. */
const factor = 2;
const leastSamples = 3;

/** The smallest difference between two shares that matters. */
const leastShare = 0.01;

/** How many clients a program needs to have a typical one. */
const leastCopies = 3;

/** @typedef {'p50_ms' | 'p99_ms' | 'max_ms'} Statistic */

/** @type {(field: 'wait' | 'commit' | 'hold', part: Statistic) => Pick<Measure, 'of' | 'text' | 'samples'>} */
const time = (field, part) => ({
  of: (f) => (f[field].count > 0 ? f[field][part] : undefined),
  text: span,
  samples: (f) => f[field].count,
});

/** @type {(part: (figures: Api.RequestFigures) => number) => Pick<Measure, 'of' | 'text' | 'samples' | 'least'>} */
const share = (part) => ({
  of: (f) => (f.requests > 0 ? part(f) / f.requests : undefined),
  text: (value) => (value > 0 ? percent(value) : '0'),
  samples: part,
  least: leastShare,
});

/** @type {Measure[]} */
export const measures = [
  {
    id: 'requests',
    name: 'Requests',
    help: 'Requests of any outcome',
    of: (f, ms) => (1000 * f.requests) / Math.max(1000, ms),
    text: perSecond,
    samples: (f) => f.requests,
    least: 0.5,
    mayFall: true,
  },
  {
    id: 'taken',
    name: 'Failed tries',
    help: 'Requests that gave up at once because the lock was held, which programs often intend',
    ...share((f) => f.failed_tries),
    detail: (f) => f.failed_tries,
    optional: true,
  },
  {
    id: 'failed',
    name: 'Timed out',
    help: 'Requests that waited, but reached their time limit',
    ...share((f) => f.timeouts),
    detail: (f) => f.timeouts,
    optional: true,
  },
  {
    id: 'rejected',
    name: 'Rejected',
    help: 'Requests that a limit or a rule of the server turned away, not counting retries',
    ...share((f) => f.rejected),
    detail: (f) => f.rejected,
    optional: true,
  },
  {
    id: 'skipped',
    name: 'Skipped',
    help: 'Job starts that were skipped, and standbys that left the queue. The key’s page tells them apart',
    ...share((f) => f.skipped),
    optional: true,
    isMinor: true,
  },
  {
    id: 'cancelled',
    name: 'Cancelled',
    help: 'The client gave up or disconnected',
    ...share((f) => f.cancelled),
    optional: true,
  },
  {
    id: 'expired',
    name: 'Expired',
    help: 'Locks whose lease ran out before they were released',
    of: (f) => f.expired,
    text: count,
    least: 1,
    optional: true,
  },
  {
    id: 'wait',
    name: 'Wait, p99',
    help: '99 % of the requests waited less, not counting the commit. A figure links to the key with the longest wait',
    ...time('wait', 'p99_ms'),
    least: 250,
    key: (f) => f.wait.key,
  },
  {
    id: 'commit',
    name: 'Commit, p99',
    help: 'How long Ticketing takes to store a grant. Acquiring a lock takes the wait plus the commit',
    ...time('commit', 'p99_ms'),
    least: 50,
    optional: true,
    isMinor: true,
  },
  {
    id: 'hold',
    name: 'Typical hold',
    help: 'The median time from a grant until its release arrived, which includes the network’s round trip',
    ...time('hold', 'p50_ms'),
    least: 20,
    mayFall: true,
  },
  {
    id: 'longest',
    name: 'Longest hold',
    help: 'A figure links to its key',
    ...time('hold', 'max_ms'),
    least: 1000,
    key: (f) => f.hold.key,
  },
];

/** @typedef {{value: number, figures: Api.RequestFigures}} Reading */

/** @param {Measure} measure @param {Api.RequestFigures} figures @param {number} ms @returns {Reading | undefined} */
function read(measure, figures, ms) {
  const value = measure.of(figures, ms);
  return value === undefined ? undefined : { value, figures };
}

/** @param {Measure} measure @param {Reading} now @param {Reading} usual */
function differs({ least, mayFall, samples }, now, usual) {
  const exceeds = (/** @type {Reading} */ a, /** @type {Reading} */ b) =>
    a.value >= Math.max(factor * b.value, b.value + least) && (samples?.(a.figures) ?? 0) >= leastSamples;
  return exceeds(now, usual) || (Boolean(mayFall) && exceeds(usual, now));
}

/** Clients are compared with the copies of their program that use the same pattern. @param {Counted} client */
const groupOf = ({ pattern, program }) => `${pattern} ${program}`;

/**
 * Returns the median of each group of clients. It prefers the previous period, because a bad deploy may be on most of them.
 * @param {Measure} measure one that doesn't depend on the counted time
 * @param {Counted[]} clients
 */
function typicalReadings(measure, clients) {
  /** @param {Api.RequestFigures[]} list @param {number} least @param {string} name */
  const median = (list, least, name) => {
    const readings = list.flatMap((figures) => read(measure, figures, 0) ?? []).sort((a, b) => a.value - b.value);
    return readings.length >= least ? { ...readings[Math.floor((readings.length - 1) / 2)], name } : undefined;
  };
  const typical = (/** @type {string} */ group) => {
    const copies = clients.filter((client) => groupOf(client) === group);
    const before = copies.map((client) => client.previous);
    const now = copies.map((client) => client.current);
    return median(before, 1, 'usually') ?? median(now, leastCopies, 'others');
  };
  return new Map([...new Set(clients.map(groupOf))].map((group) => [group, typical(group)]));
}

/** @typedef {{value?: number, isUnusual: boolean, comparison?: string, rose?: boolean}} Verdict */

/**
 * Returns the function that judges one figure of a row. It compares with the previous period, and a client also with its copies.
 * @param {Measure} measure
 * @param {Pick<Api.Requests, 'counted_ms' | 'previous'>} report
 * @param {Counted[]} [clients] the rows, if they are clients
 * @returns {(row: Counted) => Verdict}
 */
export function judgeOf(measure, { counted_ms: ms, previous }, clients) {
  const typical = typicalReadings(measure, clients ?? []);
  const isClientRate = clients && measure.id === 'requests'; // it changes whenever pods come and go
  return (row) => {
    const now = read(measure, row.current, ms);
    if (isClientRate) return { value: now?.value, isUnusual: false };

    const before = row.previous.requests > 0 ? read(measure, row.previous, previous.counted_ms) : undefined;
    const was = before && `was ${measure.text(before.value)}`;
    if (!now) return { isUnusual: false, comparison: before?.value ? was : undefined };

    const { value } = now;
    if (before && differs(measure, now, before))
      return { value, isUnusual: true, comparison: was, rose: value > before.value };
    const others = typical.get(groupOf(row));
    if (others && differs(measure, now, others))
      return {
        value,
        isUnusual: true,
        comparison: `${others.name} ${measure.text(others.value)}`,
        rose: value > others.value,
      };
    return { value, isUnusual: false };
  };
}
