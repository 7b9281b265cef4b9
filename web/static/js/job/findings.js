// A job's runs in a time range, grouped by how they ended. No side effects.
import { duration } from '../format.js';
import { resultOf } from '../outcome.js';
import { isEnd } from '../past.js';

/** @typedef {Api.JobRun & {event?: Api.PastEvent}} Run event: set if only the history knows the run */
/** @typedef {Run & {clients: string[]}} Start */
/** @typedef {{from: number, to: number}} Span */
/** @typedef {'failed' | 'stopped' | 'slow' | 'skipped' | 'other' | 'exit code'} Kind */
/** @typedef {Span & {kind: Kind, runs: Run[]}} Finding */

/** How many successful runs it takes to know what is usual. */
const leastRuns = 4;

/** Hosts that start a job within this many ms are taken to mean the same scheduled time. */
const sameStart = 20000;

/** How long before its scheduled time a host may start a run, in ms. */
const earlyStart = 2000;

/** @param {Run} run */
export const startOf = (run) => Date.parse(run.start);

/** One entry can stand for several scheduled times without a run. @param {Run} run */
const endOf = (run) => (run.periods && run.period_end ? Date.parse(run.period_end) : startOf(run) + run.duration_ms);

/** @param {Run} run @param {Span} range */
export const isIn = (run, { from, to }) => startOf(run) <= to && endOf(run) >= from;

/** Returns a client's name without its process ID. @param {{client?: string}} run */
export const starterOf = ({ client = '' }) => client.replace(/\[\d+\]$/, '');

/** @param {{client?: string}} run */
const commandOf = (run) => starterOf(run).split(' ').slice(1).join(' ');

/** Returns the last run of the command that started more than half of the runs. @param {Run[]} runs */
export function usualRun(runs) {
  const started = runs.filter((run) => run.token);
  const middle = started.map(commandOf).sort()[Math.floor(started.length / 2)];
  const usual = started.filter((run) => commandOf(run) === middle);
  return 2 * usual.length > started.length ? usual.at(-1) : undefined;
}

/** @param {number[]} list */
const median = (list) => list.toSorted((a, b) => a - b)[Math.floor((list.length - 1) / 2)];

/** @param {Api.PastEvent} event the end of a hold or a watched run @returns {Run} */
function endedRun(event) {
  const { kind, client, token, at_ms: end, held_for_ms: length } = event;
  const { name, code } = resultOf(event);
  const outcome = /** @type {Run['outcome']} */ (kind === 'forced' ? 'revoked' : (event.outcome ?? 'finished'));
  const texts = /** @type {Record<string, string>} */ ({
    revoked: 'released by an admin',
    finished: 'held the lock, and reported no result',
    timed_out: 'stopped at its time limit',
  });
  const text = texts[outcome] ?? (code ? `${name} with ${code}` : name);
  const start = new Date(end - length).toJSON();
  return {
    outcome,
    text,
    token,
    client,
    host: client.split(' ')[0],
    start,
    duration_ms: length,
    watched: kind === 'watched',
    event,
  };
}

/** @param {Api.PastEvent} event a request that wasn't granted */
const startIn = (event) => ({
  start: new Date(event.at_ms - event.waited_ms).toJSON(),
  duration_ms: 0,
  client: event.client,
  event,
});

/**
 * Returns the start that an event stands for, if it didn't get the lock.
 * @param {Api.PastEvent} event @param {Run[]} runs @returns {Run[]}
 */
function skippedStart(event, runs) {
  const at = event.at_ms - event.waited_ms;
  const skip = startIn(event);
  if (event.kind === 'paused') return [{ ...skip, outcome: 'paused', text: 'skipped: the job was paused' }];
  if (event.kind === 'busy' || event.kind === 'rejected')
    return [{ ...skip, outcome: 'missed', text: `rejected: ${resultOf(event).means}` }];
  if (!event.tries && event.kind !== 'timeout') return [];

  const holder = runs.find((run) => run.token && !run.watched && isIn(run, { from: at, to: at }));
  const why = holder ? `${holder.client} still held the lock` : 'the key was held or cooling down';
  const text = event.waited_ms
    ? `timed out after waiting ${duration(event.waited_ms)}, because ${event.cause?.text ?? why}`
    : `skipped: ${why}`;
  return [{ ...skip, outcome: 'overlapped', text }];
}

/**
 * Returns the start that an event stands for, if it was skipped because another command had run under the job's key.
 * @param {Api.PastEvent} event @param {Run[]} runs the oldest first @returns {Run[]}
 */
function displacedStart(event, runs) {
  const winner = event.kind === 'skipped' && runs.findLast((run) => run.token && startOf(run) <= event.at_ms);
  if (!winner || commandOf(winner) === commandOf(event)) return [];
  const text = `skipped: ${starterOf(winner)} ran instead of ${starterOf(event)}`;
  return [{ ...startIn(event), outcome: 'missed', text }];
}

/** @param {Run} start */
const isTimeout = (start) => start.event?.kind === 'timeout';

/** @param {Run} a @param {Run} b */
const byStart = (a, b) => startOf(a) - startOf(b);

/**
 * Returns the runs, the oldest first. A job's record has only the latest, so the history supplies the others.
 * @param {Api.JobRun[]} recorded @param {Api.PastEvent[]} events
 * @returns {Run[]}
 */
export function runsOf(recorded, events) {
  const tokens = new Set(recorded.map((run) => run.token));
  const ends = events.filter((event) => (isEnd(event) || event.kind === 'watched') && !tokens.has(event.token));
  const runs = [...ends.map(endedRun), ...recorded];
  const starts = runs.map(startOf);
  const series = recorded.filter((run) => run.periods);
  for (const skip of events.toReversed().flatMap((event) => skippedStart(event, runs))) {
    const at = startOf(skip);
    const isInSeries = series.some((run) => isIn(run, { from: at, to: at }));
    const isSameStart = starts.some((start) => Math.abs(start - at) < sameStart);
    if (isInSeries || isSameStart) continue;
    starts.push(at);
    runs.push(skip);
  }
  runs.sort(byStart);
  return [...runs, ...events.flatMap((event) => displacedStart(event, runs))].sort(byStart);
}

/** Like skippedStart, but includes the routine skips. @param {Api.PastEvent} event @param {Run[]} runs @returns {Run[]} */
function startWithoutRun(event, runs) {
  if (event.kind !== 'skipped') return skippedStart(event, runs);
  const outcome = /** @type {Run['outcome']} */ (/** @type {string} */ ('skipped'));
  return [{ ...startIn(event), outcome, text: 'skipped: already done' }];
}

/**
 * Returns the run that followed a time without starts, and the first later start that was skipped because of that run.
 * @param {Run} gap @param {Run[]} runs the oldest first @param {Api.PastEvent[]} events
 */
export function afterGap(gap, runs, events) {
  const run = runAfter(gap, runs);
  if (!run?.period_end) return undefined;
  const rest = { from: startOf(run) + sameStart, to: Date.parse(run.period_end) };
  const skips = events.filter((event) => event.kind === 'skipped').flatMap((event) => startWithoutRun(event, runs));
  const skip = skips.sort(byStart).find((start) => isIn(start, rest));
  return { run, skip: run.outcome === 'succeeded' ? skip : undefined };
}

/** @param {Run} run @param {Run[]} runs the oldest first */
function runAfter(run, runs) {
  return runs.find((other) => other.token && other.token !== run.token && startOf(other) > startOf(run));
}

/**
 * Adds the starts that runsOf leaves out, such as those that lost the race. Hosts that were skipped together share an entry.
 * @param {Run[]} runs @param {Api.PastEvent[]} events @returns {Start[]} the oldest first
 */
export function startsOf(runs, events) {
  const listed = new Set(runs.map((run) => run.event));
  const skips = events.filter((event) => !listed.has(event)).flatMap((event) => startWithoutRun(event, runs));

  /** @type {Start[]} */
  const starts = [];
  for (const start of [...runs, ...skips].sort(byStart)) {
    const last = starts.at(-1);
    const clients = start.client ? [start.client] : [];
    const isAlike = !start.token && last?.outcome === start.outcome && isTimeout(last) === isTimeout(start);
    if (isAlike && startOf(start) - startOf(last) < sameStart) last.clients.push(...clients);
    else starts.push({ ...start, clients });
  }
  return starts;
}

/**
 * Returns the times in which a job may have had runs that neither its record nor the history lists.
 * @param {Api.Job} job @param {Run[]} runs @param {Api.Timeline | null} timeline @returns {Api.HistoryGap[]}
 */
export function gapsOf(job, runs, timeline) {
  if (!job.runs_since) return [];
  const recorded = Date.parse(job.runs_since);
  const isMostlyWatched = 2 * runs.filter((run) => run.watched).length >= runs.filter((run) => run.token).length;
  if (!timeline || job.watched || isMostlyWatched) return [{ from_ms: 0, to_ms: recorded }];
  const unread = timeline.next ? [{ from_ms: 0, to_ms: timeline.events.at(-1)?.at_ms ?? recorded }] : [];
  return [...unread, ...(timeline.gaps ?? [])]
    .filter((gap) => gap.from_ms < recorded)
    .map((gap) => ({ ...gap, to_ms: Math.min(gap.to_ms, recorded) }));
}

/**
 * Says who ran the job again right after a failure, or before its next scheduled time.
 * @param {Run} failed @param {Run[]} runs the oldest first
 */
export function repeatOf(failed, runs) {
  const run = runAfter(failed, runs);
  if (!run) return undefined;
  const delay = startOf(run) - endOf(failed);
  if (Math.abs(delay) < earlyStart) return { run, delay: 0 };
  const isSamePeriod = failed.period_end && startOf(run) + earlyStart < Date.parse(failed.period_end);
  return delay > 0 && isSamePeriod ? { run, delay } : undefined;
}

/** Returns the median duration of the successful runs, if there are enough. @param {Run[]} runs */
export function usualDuration(runs) {
  const durations = runs.filter((run) => run.outcome === 'succeeded').map((run) => run.duration_ms);
  return durations.length >= leastRuns ? median(durations) : undefined;
}

/** @param {Run} run @param {number} slowAfter @returns {Finding['kind'] | undefined} */
function kindOf({ token, outcome, duration_ms: length }, slowAfter) {
  if (!token) return outcome === 'waiting' ? undefined : 'skipped';
  if (outcome === 'cut_short' || outcome === 'interrupted') return 'stopped';
  if (!['succeeded', 'running', 'finished'].includes(outcome)) return 'failed';
  return length > slowAfter ? 'slow' : undefined;
}

/**
 * Groups the unusual runs of a range by what went wrong.
 * @param {Run[]} runs @param {Span} range @param {number} [slowAfter] the job's own limit, in ms
 */
export function findingsOf(runs, range, slowAfter) {
  /** @type {Map<string, Finding>} */
  const groups = new Map();
  /** @param {Run} run @param {Finding['kind']} kind @param {string} text */
  const add = (run, kind, text) => {
    const name = `${kind} ${text}`;
    const group = groups.get(name) ?? { kind, from: startOf(run), to: 0, runs: [] };
    group.runs.push(run);
    group.to = Math.max(group.to, endOf(run));
    groups.set(name, group);
  };
  const typical = usualRun(runs);
  const hasPlainSuccess = runs.some((run) => run.outcome === 'succeeded' && !run.code && !run.event);
  for (const run of runs.filter((each) => isIn(each, range))) {
    const isOtherCommand = run.token && typical && commandOf(run) !== commandOf(typical);
    if (isOtherCommand) add(run, 'other', starterOf(run));
    if (run.outcome === 'succeeded' && run.code && hasPlainSuccess) add(run, 'exit code', run.text);
    const kind = kindOf(run, slowAfter || Infinity);
    if (kind) add(run, kind, run.text);
  }
  return [...groups.values()];
}
