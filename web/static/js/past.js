// The data of a timeline: the history of a key or client, created from events. No side effects.
import { afterMidnight } from './zone.js';

/**
 * The result of one acquire, or an event that affects all keys, such as a new leader. Times are those of Date.now().
 * @typedef {object} EntryBase
 * @property {string} id
 * @property {string} kind
 * @property {string} key
 * @property {string} client
 * @property {string} address
 * @property {string} token
 * @property {number} waited
 * @property {number} at when it was granted or failed
 * @property {number | null} until when the grant ended
 * @property {number} renewals
 * @property {(Api.Blocker & {cooling?: boolean}) | null} holder
 * @property {string} text
 * @property {number} [cooldown]
 */

/**
 * @typedef {EntryBase & import('./outcome.js').Details} Entry
 */

/** The time ranges of a timeline, in ms. @type {Record<string, number>} */
const ranges = { '15m': 900e3, '1h': 3600e3, '24h': 86400e3, '7d': 7 * 86400e3, '30d': 30 * 86400e3 };

/** Returns the shortest range that contains a time. @param {number} ago ms */
export function rangeOf(ago) {
  return Object.keys(ranges).find((r) => ago < ranges[r]) ?? '30d';
}

const ends = ['released', 'expired', 'forced'];

/**
 * Returns one entry for each acquire, the newest first. A grant and its end are one entry, which begins at the
 * time of the grant if that is known: the server has put it after the previous release.
 * @param {Api.PastEvent[]} events
 * @param {number} now when the events were received
 * @param {Entry[]} [held] the grants that have not ended
 */
export function entries(events, now, held = []) {
  /** @type {Map<string, Entry>} */
  const grants = new Map(held.map((h) => [`${h.token} ${h.key}`, { ...h }]));
  /** @type {Entry[]} */
  const others = [];
  for (const e of events) {
    const at = now - e.ago_ms,
      ended = ends.includes(e.kind);
    const entry = {
      id: e.id,
      kind: e.kind,
      key: e.key,
      client: e.client,
      address: e.address,
      token: e.token,
      waited: e.waited_ms,
      at: ended ? at - e.held_for_ms : at,
      until: ended ? at : null,
      renewals: e.renewals,
      holder: e.holder,
      text: e.text,
      outcome: e.outcome,
      exit_code: e.exit_code,
      signal: e.signal,
      slots: e.slots,
      note: e.note,
      released_by: e.released_by,
      ...(e.cooldown_ms && { cooldown: e.cooldown_ms }),
      ...(e.cooldown_after && { holder: { ...e.cooldown_after, cooling: true } }),
    };
    if (!ended && e.kind !== 'granted') {
      others.push(entry);
      continue;
    }
    const id = `${e.token} ${e.key}`,
      known = grants.get(id);
    if (!known) grants.set(id, entry);
    else if (ended)
      grants.set(id, {
        ...entry,
        at: known.at,
        waited: known.waited || entry.waited,
        holder: known.holder ?? entry.holder,
        note: known.note ?? entry.note,
      });
    else
      Object.assign(known, {
        at,
        waited: entry.waited || known.waited,
        holder: entry.holder ?? known.holder,
        note: entry.note ?? known.note,
      });
  }
  return [...grants.values(), ...others].sort((a, b) => b.at - a.at);
}

/**
 * Returns the times in which a key cooled down. An operator or the next grant can end one early.
 * @param {Entry[]} list of one key
 */
export function cooldowns(list) {
  return list.flatMap((entry) => {
    if (!entry.until || !entry.cooldown) return [];
    const early = list.filter((e) =>
      e.kind === 'cooldown_ended' ? e.token === entry.token : (e.until || e.kind === 'held') && e.at > entry.at,
    );
    return [{ entry, from: entry.until, to: Math.min(entry.until + entry.cooldown, ...early.map((e) => e.at)) }];
  });
}

/** The wait from which a timeline shows the reason, in ms. */
export const longWait = 1000;

/** The largest difference between the time in a link and its entry, in ms. Clocks differ, and a trace ends after the wait. */
export const matchDistance = 5000;

/**
 * Returns the entry for the time in a link: the nearest one, or null if it is too far away.
 * @param {Entry[]} list @param {number} at
 */
export function nearest(list, at) {
  const distance = (/** @type {Entry} */ e) => Math.abs(e.at - at) + (e.waited >= longWait ? 0 : matchDistance / 2);
  const best = list
    .filter((e) => e.key)
    .reduce((/** @type {Entry | null} */ a, b) => (a && distance(a) <= distance(b) ? a : b), null);
  return best && Math.abs(best.at - at) <= matchDistance ? best : null;
}

/**
 * Assigns overlapping entries to different lanes. If all lanes are used, an entry is only counted.
 * @param {Entry[]} list @param {number} most lanes
 * @param {(e: Entry) => number[]} [span] start and end; by default those of its wait
 */
export function lanes(list, most, span = (e) => [e.at - e.waited, e.at]) {
  /** @type {number[]} */
  const free = []; // when each lane became free
  /** @type {{entry: Entry, lane: number}[]} */
  const placed = [];
  let hidden = 0;
  for (const entry of [...list].sort((a, b) => span(a)[0] - span(b)[0])) {
    const [from, to] = span(entry);
    let lane = free.findIndex((since) => since <= from);
    if (lane < 0) lane = free.length;
    if (lane >= most) {
      hidden++;
      continue;
    }
    free[lane] = to;
    placed.push({ entry, lane });
  }
  return { placed, hidden, count: free.length };
}

/**
 * Returns the parts of a range without data: before complete_since_ms, and minutes without counts.
 * @param {{from_ms: number, complete_since_ms: number, minutes: {ago_ms: number}[]}} answer
 * @returns {{from: number, to: number}[]} ms ago, the oldest first
 */
export function gaps({ from_ms, complete_since_ms, minutes }) {
  const minute = 60000,
    slack = 1000;
  const list = complete_since_ms < from_ms - slack ? [{ from: from_ms, to: complete_since_ms }] : [];
  const known = minutes.map((m) => m.ago_ms).sort((a, b) => b - a);
  for (let i = 1; i < known.length; i++) {
    const from = Math.min(known[i - 1] - minute, complete_since_ms),
      to = known[i];
    if (from - to > slack) list.push({ from, to });
  }
  return list;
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
