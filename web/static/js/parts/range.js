// The time range of a page, as its address has it. No side effects.
import { moment } from '../format.js';

/**
 * @typedef {object} Range
 * @property {string} since the name of a range that ends now, such as 1h; empty if the range is fixed
 * @property {number} from Unix milliseconds
 * @property {number} to Unix milliseconds
 * @property {number} at the time that a link points to, or 0
 */

/** @typedef {{since: string} | {from: string, to: string}} RangeParams */

const minute = 60000;
const hour = 60 * minute;
const day = 24 * hour;

/** The ranges that end now. @type {Record<string, {label: string, ms: number}>} */
export const presets = {
  '15m': { label: '15 min', ms: 15 * minute },
  '1h': { label: '1 h', ms: hour },
  '24h': { label: '24 h', ms: day },
  '7d': { label: '7 d', ms: 7 * day },
  '30d': { label: '30 d', ms: 30 * day },
};

/** The parameters of an address that name its range. */
export const rangeNames = ['since', 'from', 'to', 'at'];

/** How much a range shows on each side of the time in a link. */
const margin = 15 * minute;

/** The latest time that an address may have: the end of the year 9999. */
const latestTime = Date.UTC(10000, 0) - day;

/**
 * Reads a range from the parameters from and to, at, or since, in this order. It ignores invalid ones.
 * @param {URLSearchParams} query
 * @param {number} now Unix milliseconds
 * @param {string} [fallback] a preset
 * @returns {Range}
 */
export function parseRange(query, now, fallback = '1h') {
  const [from, to, at] = ['from', 'to', 'at'].map((name) => parseTime(query.get(name)));
  if (from && to > from) return { since: '', from, to, at };
  if (at) return { since: '', from: at - margin, to: at + margin, at };

  const asked = query.get('since') ?? '';
  const since = Object.hasOwn(presets, asked) ? asked : fallback;
  return { since, from: now - presets[since].ms, to: now, at: 0 };
}

/** Returns Unix milliseconds, or 0. @param {string | null} text */
function parseTime(text) {
  const time = Math.round(Number(text));
  return time > 0 && time < latestTime ? time : 0;
}

/** @param {number} from @param {number} to @returns {RangeParams} */
export function fixedParams(from, to) {
  return { from: String(Math.round(from)), to: String(Math.round(to)) };
}

/** Returns the parameters of a range, for a link or a request. They don't change as time passes. @param {Range} range */
export function rangeParams(range) {
  return range.since ? { since: range.since } : fixedParams(range.from, range.to);
}

/**
 * Returns the parameters of the range that an address names, or none if it leaves the range to its page.
 * @param {URLSearchParams} query
 * @returns {Record<string, string>}
 */
export function chosenRange(query) {
  const range = parseRange(query, 0);
  const isDefault = range.since !== '' && range.since !== query.get('since');
  return isDefault ? {} : rangeParams(range);
}

/**
 * Moves a range by its length. It doesn't move into the future.
 * @param {Range} range
 * @param {-1 | 1} direction
 * @param {number} now
 * @returns {RangeParams}
 */
export function shifted(range, direction, now) {
  const length = range.to - range.from;
  const to = range.to + direction * length;
  if (to < now - minute) return fixedParams(to - length, to);

  const since = Object.keys(presets).find((name) => presets[name].ms === length);
  return since ? { since } : fixedParams(Math.min(to, now) - length, Math.min(to, now));
}

/** Describes a range, as in "the last 1 h" or "03:00:00 to 03:20:00". @param {Range} range @param {number} now */
export function rangeText(range, now) {
  if (range.since) return `the last ${presets[range.since].label}`;
  return [range.from, range.to].map((time) => moment(new Date(time), new Date(now))).join(' to ');
}
