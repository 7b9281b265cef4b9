// The rows of a timeline, and the times of an axis. No side effects.
import { afterMidnight } from './zone.js';

/**
 * One acquire with its grant and that grant's end, or another event.
 * @typedef {object} Row
 * @property {Api.PastEvent} first the acquire. It is the end if the timeline doesn't list the acquire
 * @property {Api.PastEvent} last the end of the grant, or else the same as first
 * @property {number} at when it was granted, or happened
 * @property {boolean} held the grant has not ended
 * @property {Api.PastEvent} [overlapped] the end of a lost lock whose holder may still have worked during this grant
 */

const ends = ['released', 'expired', 'forced'];

/** Whether an event is the end of a grant. @param {Api.PastEvent} event */
export function isEnd(event) {
  return ends.includes(event.kind);
}

/**
 * Returns the rows of a timeline, the newest first.
 * @param {Api.PastEvent[]} events
 * @param {Api.PastEvent[]} [held] the grants that have not ended
 */
export function rowsOf(events, held = []) {
  const grantOf = (/** @type {Api.PastEvent} */ event) => `${event.token} ${event.key}`;
  const current = new Set(held.map(grantOf));
  const isOfGrant = (/** @type {Api.PastEvent} */ event) => event.kind === 'granted' || isEnd(event);
  const grants = new Map([...held, ...events].filter((e) => e.kind === 'granted').map((e) => [grantOf(e), e]));
  const endings = new Map(events.filter(isEnd).map((e) => [grantOf(e), e]));
  const overlaps = new Map(events.filter((e) => e.late?.overlap).map((e) => [e.late?.overlap?.token, e]));
  // The row of a lost lock tells of its late requests.
  const hasOwnRow = (/** @type {Api.PastEvent} */ event) =>
    !isOfGrant(event) && !(event.late && endings.has(grantOf(event)));

  /** @type {Row[]} */
  const rows = events.filter(hasOwnRow).map((e) => ({ first: e, last: e, at: e.at_ms, held: false }));
  for (const [grant, last] of new Map([...grants, ...endings])) {
    const first = grants.get(grant) ?? last;
    const at = isEnd(first) ? first.at_ms - first.held_for_ms : first.at_ms;
    rows.push({ first, last, at, held: current.has(grant) && !isEnd(last), overlapped: overlaps.get(last.token) });
  }
  return rows.sort((a, b) => b.at - a.at);
}

/** Returns at most "most" round times for an axis. @param {number} from @param {number} to @param {number} most */
export function ticks(from, to, most) {
  const steps = [0.25, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 180, 240, 360, 720, 1440, 2880, 7200, 10080];
  const seconds = 60 * (steps.find((minutes) => (to - from) / (minutes * 60000) <= most) ?? 20160);
  const list = new Set();
  // Counts on the wall clock from midnight, so that the times stay round when daylight saving time changes.
  for (let i = 0, at = -Infinity; at <= to; at = afterMidnight(from, seconds * i++)) if (at >= from) list.add(at);
  return /** @type {number[]} */ ([...list]);
}
