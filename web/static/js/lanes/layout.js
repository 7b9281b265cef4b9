// Sorts the turns of a recording into lanes, and turns times into pixels. No side effects.
import { hostOf, programOf } from '../format.js';
import { ticks } from '../past.js';

/** @typedef {import('./recording.js').Turn} Turn */
/** @typedef {[from: number, to: number]} Span */

/**
 * @typedef {object} Lane
 * @property {string} name a client's name or address, or '' for the lane that all other clients share
 * @property {number} clients how many processes share the lane
 * @property {Turn[]} turns ordered by the start of their waits
 * @property {number} holding how many of them hold the key now
 * @property {number} waiting how many of them are in the queue now
 * @property {number} longestHold in ms
 * @property {number} longestWait in ms
 * @property {number} failedTries
 * @property {Span[]} overlaps from the end of a hold to its late request, if another client had the lock meanwhile
 */

/** The part of time that a picture shows, and its width in pixels. @typedef {{from: number, to: number, width: number}} Scale */

export const mostLanes = 10;

/** No bar is narrower than this, in px. */
const leastWidth = 3;

const byName = new Intl.Collator('en', { numeric: true }).compare;

/**
 * Returns the lanes of the turns that reach into a time range. Each client process gets a lane. If there are too many,
 * the processes of one program share a lane, and if there are still too many, those with the least time share the last.
 * @param {Turn[]} all @param {(turn: Turn) => boolean} isOngoing @param {number} from @param {number} to
 */
export function lanesOf(all, isOngoing, from, to) {
  const reachesIn = (/** @type {Turn} */ turn) =>
    turn.queued <= to && ((lateSpan(turn)?.[1] ?? turn.until) >= from || isOngoing(turn));
  const turns = all.filter(reachesIn);
  const processes = groupBy(turns, clientOf);
  const groups = processes.size <= mostLanes ? processes : groupBy(turns, (turn) => programOf(clientOf(turn)));
  const lanes = [...groups].map(([name, list]) => laneOf(name, list, isOngoing));
  if (lanes.length <= mostLanes) return lanes.sort((a, b) => byName(a.name, b.name));

  lanes.sort((a, b) => b.holding - a.holding || b.longestHold - a.longestHold || b.longestWait - a.longestWait);
  const own = lanes.slice(0, mostLanes - 1).sort((a, b) => byName(a.name, b.name));
  const others = lanes.slice(mostLanes - 1).flatMap((lane) => lane.turns);
  return [...own, laneOf('', others, isOngoing)];
}

/** A client without a name gets a new port with each connection, so only its host identifies it. @param {Turn} turn */
function clientOf({ client, address }) {
  return client || hostOf(address) || 'unknown';
}

/** @param {Turn[]} turns @param {(turn: Turn) => string} nameOf */
function groupBy(turns, nameOf) {
  /** @type {Map<string, Turn[]>} */
  const groups = new Map();
  for (const turn of turns) {
    const name = nameOf(turn);
    const group = groups.get(name) ?? [];
    group.push(turn);
    groups.set(name, group);
  }
  return groups;
}

/** @param {string} name @param {Turn[]} turns @param {(turn: Turn) => boolean} isOngoing @returns {Lane} */
function laneOf(name, turns, isOngoing) {
  const ongoing = turns.filter(isOngoing);
  const holding = ongoing.filter((turn) => turn.token).length;
  return {
    name,
    clients: new Set(turns.map(clientOf)).size,
    turns: turns.sort((a, b) => a.queued - b.queued),
    holding,
    waiting: ongoing.length - holding,
    longestHold: turns.reduce((most, turn) => Math.max(most, turn.until - turn.decided), 0),
    longestWait: turns.reduce((most, turn) => Math.max(most, turn.decided - turn.queued), 0),
    failedTries: turns.reduce((sum, turn) => sum + (turn.acquire.tries?.count ?? 0), 0),
    overlaps: turns.filter((turn) => turn.end?.late?.overlap).map((turn) => /** @type {Span} */ (lateSpan(turn))),
  };
}

/** Returns the time from the end of a hold to its late request. @param {Turn} turn @returns {Span | undefined} */
export function lateSpan({ end, until }) {
  return end?.late && [until, Math.max(until, end.late.at_ms)];
}

/**
 * Returns the wait and the hold of a turn. An ongoing one lasts until now, but a hold never outlasts its lease.
 * A hold of which only the start is known has no span.
 * @param {Turn} turn @param {boolean} isOngoing @param {number} now
 * @returns {{wait: Span, hold?: Span, lease?: Span, isEndUnknown?: boolean}}
 */
export function spansOf(turn, isOngoing, now) {
  const { queued, decided, until, deadline } = turn;
  if (!turn.token) return { wait: [queued, isOngoing ? Math.max(decided, now) : decided] };
  if (turn.end) return { wait: [queued, decided], hold: [decided, until] };
  if (!isOngoing)
    return { wait: [queued, decided], hold: until > decided ? [decided, until] : undefined, isEndUnknown: true };

  const reached = Math.max(until, Math.min(now, deadline ?? now));
  const hasLeaseLeft = deadline !== undefined && deadline > reached;
  return { wait: [queued, decided], hold: [decided, reached], lease: hasLeaseLeft ? [reached, deadline] : undefined };
}

/** Returns the position of a time in px. It can be outside the picture. @param {Scale} scale @param {number} time */
export function xOf({ from, to, width }, time) {
  return ((time - from) / (to - from)) * width;
}

/** @param {Scale} scale @param {number} x */
export function timeOf({ from, to, width }, x) {
  return from + (x / width) * (to - from);
}

/**
 * Returns the bars for spans, in px. Their number depends only on the width: spans that overlap become one bar, and a
 * series of short ones becomes a row of narrow bars, so that it doesn't look like one long hold.
 * @param {Scale} scale @param {Span[]} spans
 */
export function barsOf(scale, spans) {
  const visible = spans.filter(([from, to]) => to >= scale.from && from <= scale.to).sort((a, b) => a[0] - b[0]);
  /** @type {Span[]} */
  const bars = [];
  let reached = -Infinity; // where the spans so far really end, without the least width
  for (const [from, to] of visible) {
    const left = Math.max(0, xOf(scale, from));
    const right = Math.min(scale.width, xOf(scale, to));
    const last = bars.at(-1) ?? [-Infinity, -Infinity];
    const start = Math.max(left, last[1]);
    if (left < reached - 1) last[1] = Math.max(last[1], right);
    else if (right > last[1]) bars.push([start, Math.max(start + leastWidth, right)]);
    reached = Math.max(reached, right);
  }
  return bars;
}

/**
 * Returns the positions of times in px, and leaves out those that are too close to the previous one.
 * @param {Scale} scale @param {number[]} times @param {number} apart the least distance, in px
 */
export function marksOf(scale, times, apart) {
  const visible = times.filter((time) => time >= scale.from && time <= scale.to).sort((a, b) => a - b);
  /** @type {number[]} */
  const marks = [];
  for (const time of visible) {
    const x = xOf(scale, time);
    if (x - (marks.at(-1) ?? -Infinity) >= apart) marks.push(x);
  }
  return marks;
}

/**
 * Returns the turn that is nearest to a time, if it is within reach. A hold is drawn over a wait, so it wins a tie.
 * @param {Turn[]} turns @param {(turn: Turn) => ReturnType<typeof spansOf>} spans
 * @param {number} time @param {number} reach in ms
 */
export function turnAt(turns, spans, time, reach) {
  const away = (/** @type {Span | undefined} */ span) =>
    span ? Math.max(0, span[0] - time, time - span[1]) : Infinity;
  let nearest;
  let least = reach;
  for (const turn of turns) {
    const { wait, hold, lease } = spans(turn);
    const distance = Math.min(away(wait) + 1, away(hold), away(lease), away(lateSpan(turn)));
    if (distance > least) continue;
    nearest = turn;
    least = distance;
  }
  return nearest;
}

/** The distances between the times of an axis, in seconds. Each is a round time in every time zone. */
const steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800];

/** The room for the label of a time on the axis, in px. */
const labelRoom = 88;

/** Returns the round times for an axis. @param {Scale} scale */
export function axisOf({ from, to, width }) {
  const leastSeconds = ((to - from) / 1000) * (labelRoom / width);
  const step = 1000 * (steps.find((seconds) => seconds >= leastSeconds) ?? 0);
  if (step === 0) return ticks(from, to, width / labelRoom);
  const first = Math.ceil(from / step) * step;
  return Array.from({ length: Math.floor((to - first) / step) + 1 }, (_, i) => first + i * step);
}

/**
 * Returns how far a live picture reaches into the future, in ms: far enough for the longest lease that takes at most
 * half of the picture. Longer leases are cut off.
 * @param {number} past how much of the past it shows, in ms @param {Iterable<number>} leaseSeconds
 */
export function futureOf(past, leaseSeconds) {
  const withMargin = [...leaseSeconds].map((seconds) => 1100 * seconds);
  const least = Math.max(past / 25, Math.min(past / 5, 60000));
  return Math.max(least, ...withMargin.filter((needed) => needed <= past));
}

/** Returns the time from the first wait in some lanes to the last end. @param {Lane[]} lanes @returns {Span | undefined} */
export function extentOf(lanes) {
  const turns = lanes.flatMap((lane) => lane.turns);
  if (turns.length === 0) return undefined;
  const first = turns.reduce((least, turn) => Math.min(least, turn.queued), Infinity);
  const last = turns.reduce((most, turn) => Math.max(most, lateSpan(turn)?.[1] ?? turn.until), 0);
  return [first, last];
}

/** Says which labels to show, so that none covers an earlier one. @param {number[]} centers @param {number} width of each */
export function labelsThatFit(centers, width) {
  /** @type {number[]} */
  const shown = [];
  return centers.map((center) => {
    const fits = shown.every((other) => Math.abs(center - other) >= width);
    if (fits) shown.push(center);
    return fits;
  });
}
