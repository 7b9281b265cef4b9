// Decides what the picture of a key shows at one moment. No side effects.
import { extentOf, futureOf, lanesOf, spansOf } from './layout.js';

/** @typedef {import('./layout.js').Lane} Lane */
/** @typedef {import('./layout.js').Span} Span */
/** @typedef {import('./recording.js').Recording} Recording */
/** @typedef {import('./recording.js').Turn} Turn */

/**
 * What the picture shows at one moment.
 * @typedef {object} Scene
 * @property {number} from
 * @property {number} to
 * @property {number} rangeFrom where the picture would begin if it weren't fitted
 * @property {boolean} isFitted it shows only the part of its range in which the key was used
 * @property {number} now
 * @property {number} at the time that a link points to, or 0
 * @property {number} knownUntil where the waits and holds that are ongoing end
 * @property {Lane[]} lanes
 * @property {import('./lane.js').Spans} spans
 * @property {(turn: Turn) => boolean} isOngoing
 * @property {Span[]} gaps the times in which waits and holds may be missing
 * @property {number} completeFrom the server has not recorded every short wait and hold before this time
 * @property {number} loadedFrom the server has stored events before this time that the page has not loaded
 * @property {boolean} hasHoles whether the picture includes a time without live events, or a gap of the server's journal
 * @property {Span[]} outages
 * @property {Span[]} overlaps the times in which a holder may have gone on working while another one had its lock
 */

/**
 * @typedef {object} Sources
 * @property {import('../parts/range.js').Range} range
 * @property {Api.Timeline | null} stored
 * @property {Api.Outage[]} outages
 * @property {boolean} [fits] zooms in if the key was used in less than half of the range
 */

/** The least of the past that a live picture shows, in ms. */
const leastPast = 10000;

/** After this time without a new state of the key, the picture no longer claims that anyone holds it or waits, in ms. */
export const stateLife = 5000;

/**
 * Returns a function that makes the scene of a moment. It sorts the turns into lanes only if something has changed.
 * @param {Recording} recording
 */
export function scenesOf(recording) {
  let sorted = { of: '', lanes: /** @type {Lane[]} */ ([]), extent: extentOf([]) };
  return (/** @type {Sources} */ { range, stored, outages, fits }, /** @type {number} */ now) => {
    const past = Math.min(range.to - range.from, Math.max(leastPast, now - recording.beginning));
    const whole = range.since ? liveSpan(past, now, recording) : [range.from, range.to];

    const isCurrent = now - recording.updated <= stateLife;
    const isOngoing = (/** @type {Turn} */ turn) => isCurrent && recording.isOngoing(turn);
    const knownUntil = recording.isLive && isCurrent ? now : recording.updated;
    const inputs = [recording.version, isCurrent, range.since || whole].join();
    if (sorted.of !== inputs) {
      const lanes = lanesOf(recording.all(), isOngoing, whole[0], whole[1]);
      sorted = { of: inputs, lanes, extent: extentOf(lanes) };
    }
    const mayFit = fits && stored && !stored.next;
    const fitted = mayFit && sorted.extent ? spanAround(sorted.extent, now, recording) : whole;
    const isFitted = fitted[1] - fitted[0] < (whole[1] - whole[0]) / 2;
    const [from, to] = isFitted ? [Math.max(fitted[0], whole[0]), Math.min(fitted[1], whole[1])] : whole;

    const completeFrom = Math.max(recording.completeFrom, Math.min(storedFrom(stored), recording.opened));
    const oldestLoaded = stored?.next ? (stored.events.at(-1)?.at_ms ?? 0) : 0;
    const loadedFrom = Math.min(oldestLoaded, recording.opened);
    const holes = [...recording.gapsUntil(now), ...(stored?.gaps ?? []).map(spanOf)];
    /** @type {Span[]} */
    const gaps = [[0, Math.max(completeFrom, loadedFrom)], ...holes];
    if (!isCurrent) gaps.push([recording.updated, now]);
    const isVisible = (/** @type {Span} */ gap) => gap[1] > from && gap[0] < to;

    /** @type {Scene} */
    const scene = {
      from,
      to,
      rangeFrom: whole[0],
      isFitted,
      now,
      knownUntil,
      isOngoing,
      completeFrom,
      loadedFrom,
      at: range.at,
      lanes: sorted.lanes,
      gaps: gaps.filter(isVisible),
      hasHoles: holes.some(isVisible),
      outages: outages.map(spanOf),
      overlaps: sorted.lanes.flatMap((lane) => lane.overlaps),
      spans: (turn) => spansOf(turn, isOngoing(turn), knownUntil),
    };
    return scene;
  };
}

/** Returns the span of a live picture. @param {number} past @param {number} now @param {Recording} recording */
function liveSpan(past, now, recording) {
  return [now - past, now + futureOf(past, recording.leaseSeconds)];
}

/**
 * Adds a margin to the time in which a key was used. That reaches the present until the key has been free for as long.
 * @param {Span} used @param {number} now @param {Recording} recording
 */
function spanAround([first, last], now, recording) {
  const margin = Math.max(1000, (last - first) / 10);
  const isInUse = now - last < Math.max(leastPast, last - first);
  return isInUse
    ? liveSpan(Math.max(leastPast, now - first + margin), now, recording)
    : [first - margin, last + margin];
}

/** @param {{from_ms: number, to_ms: number}} time @returns {Span} */
function spanOf({ from_ms: from, to_ms: to }) {
  return [from, to];
}

/** Returns from when on a timeline is complete. @param {Api.Timeline | null} stored */
function storedFrom(stored) {
  return stored ? stored.now_ms - stored.complete_since_ms : 0;
}

/** Returns a copy of a scene that doesn't change with its recording. @param {Scene} scene @returns {Scene} */
export function frozen(scene) {
  const lanes = scene.lanes.map((lane) => ({ ...lane, turns: lane.turns.map((turn) => ({ ...turn })) }));
  const turns = scene.lanes.flatMap((lane) => lane.turns);
  const ongoing = new Set(turns.filter(scene.isOngoing).map((turn) => turn.id));
  const isOngoing = (/** @type {Turn} */ turn) => ongoing.has(turn.id);
  return { ...scene, lanes, isOngoing, spans: (turn) => spansOf(turn, isOngoing(turn), scene.knownUntil) };
}
