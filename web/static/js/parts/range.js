// The console's time range, as the address has it. No side effects.
import { clock, day as dayText } from '../format.js';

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
  '1m': { label: 'minute', ms: minute },
  '5m': { label: '5 minutes', ms: 5 * minute },
  '15m': { label: '15 minutes', ms: 15 * minute },
  '1h': { label: 'hour', ms: hour },
  '6h': { label: '6 hours', ms: 6 * hour },
  '24h': { label: '24 hours', ms: day },
  '7d': { label: '7 days', ms: 7 * day },
  '30d': { label: '30 days', ms: 30 * day },
};

const defaultPreset = '1h';

/** The parameters of an address that name its range. */
export const rangeNames = ['since', 'from', 'to', 'at', 'incident'];

/** How much a range shows on each side of the time in a link. */
const margin = 15 * minute;

/** The least time on each side of an incident. A key's page draws single holds, and the other pages count by the minute. */
const leastMargins = { ofKey: 10000, other: 5 * minute };

/** The latest time that an address may have: the end of the year 9999. */
const latestTime = Date.UTC(10000, 0) - day;

/**
 * Reads a range from the parameters from and to, at, or since, in this order. It ignores invalid ones.
 * @param {URLSearchParams} query
 * @param {number} now Unix milliseconds
 * @returns {Range}
 */
export function parseRange(query, now) {
  const [from, to, at] = ['from', 'to', 'at'].map((name) => parseTime(query.get(name)));
  if (from && to > from) return { since: '', from, to, at };
  if (at) return { since: '', from: at - margin, to: at + margin, at };

  const asked = query.get('since') ?? '';
  const since = Object.hasOwn(presets, asked) ? asked : defaultPreset;
  return { since, from: now - presets[since].ms, to: now, at: 0 };
}

/** Returns the time that the charts shade. @param {URLSearchParams} query */
export function parseIncident(query) {
  const [from, to = from] = (query.get('incident') ?? '').split('-').map(parseTime);
  return from && to >= from ? { from, to } : undefined;
}

/**
 * Returns the parameters that show an incident on a page, with as much ordinary time on each side as it lasted.
 * @param {string} path @param {number} from @param {number} to
 */
export function incidentParams(path, from, to) {
  const around = Math.max(to - from, path === '/key' ? leastMargins.ofKey : leastMargins.other);
  return {
    ...fixedParams(Math.max(1, from - around), Math.min(to + around, latestTime - 1)),
    incident: `${Math.round(from)}-${Math.round(to)}`,
  };
}

/** Returns the shortest preset from the default on that reaches back far enough. @param {number} age in ms */
export function presetFor(age) {
  const needed = Math.max(age, presets[defaultPreset].ms);
  return Object.keys(presets).find((name) => presets[name].ms >= needed) ?? '30d';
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
 * Returns the parameters of the range that an address names, or none if it has the default range.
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

/** Describes a range, as in "the last hour" or "3 Feb, 03:00 to 03:20". @param {Range} range @param {number} now */
export function rangeText(range, now) {
  if (range.since) return `the last ${presets[range.since].label}`;
  const [from, to, today] = [range.from, range.to, now].map((time) => new Date(time));
  const isRound = range.from % minute === 0 && range.to % minute === 0;
  const needsSeconds = !isRound && range.to - range.from < 10 * minute;
  /** @param {Date} at @param {Date} known a time whose date goes without saying */
  const text = (at, known) => {
    const time = clock(at).slice(0, needsSeconds ? 8 : 5);
    if (dayText(at, true) === dayText(known, true)) return time;
    return `${dayText(at, Math.abs(now - at.getTime()) > 300 * day)}, ${time}`;
  };
  return `${text(from, today)} to ${text(to, from)}`;
}
