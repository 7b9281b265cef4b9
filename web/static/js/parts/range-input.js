// Turns what people type, paste or put into a link into the parameters of a range. No side effects.
import { afterMidnight, wallTime } from '../zone.js';
import { fixedParams, incidentParams, parseRange, presets } from './range.js';
import { resolve } from './time-resolve.js';
import { readTime, readTimes, TimeError } from './time-text.js';

/** @typedef {import('./time-text.js').Written} Written */
/** @typedef {{params?: Record<string, string>, reason?: string}} Reading the parameters, or why there are none */

const wrongOrder = 'The start must be before the end.';

/**
 * Reads a text such as "21:00 to 21:03", "yesterday 9:30" or "2h". A single time is shown like an incident, and a date
 * alone as the whole day.
 * @param {string} typed @param {number} now Unix milliseconds
 */
export function parseTyped(typed, now) {
  return reading(() => {
    const [start, end] = readTimes(typed);
    if (end || start.ago !== undefined) return between(start, end ?? { ago: 0 }, now);
    const from = pastTime(start, now);
    if (start.clock !== undefined) return incidentParams('', from, from);
    return fixedParams(from, afterMidnight(from, 24 * 3600));
  });
}

/**
 * Reads the times of a link that somebody wrote by hand, such as from=2031-05-20T21:00Z or since=2h. It returns nothing
 * for a link in the console's own form.
 * @param {URLSearchParams} query @param {number} now
 * @returns {Reading}
 */
export function parseLinked(query, now) {
  const [since, from, to, at] = ['since', 'from', 'to', 'at'].map((name) => query.get(name) ?? '');
  const isMillis = (/** @type {string} */ text) => /^[\d.]+$/.test(text) && !/^\d{10}$/.test(text);
  // An address turns the plus of an offset into a space.
  const read = (/** @type {string} */ text) => readTime(text.replace(/(:\d\d(?:\.\d+)?) (\d\d:?\d\d)$/, '$1+$2'));
  if (isMillis(from) && isMillis(to)) {
    if (Number(from) >= Number(to)) return { reason: wrongOrder };
    return parseRange(new URLSearchParams({ from, to }), now).since ? { reason: 'Its times are out of range.' } : {};
  }
  if (from) return reading(() => between(read(from), read(to || 'now'), now));
  if (at) return isMillis(at) ? {} : reading(() => ({ at: String(pastTime(read(at), now)) }));
  if (to) return { reason: 'It has an end (to), but no start (from).' };
  if (!since || Object.hasOwn(presets, since)) return {};
  return reading(() => between(read(since), { ago: 0 }, now));
}

/** @param {() => Record<string, string>} read @returns {Reading} */
function reading(read) {
  try {
    return { params: read() };
  } catch (err) {
    if (!(err instanceof TimeError)) throw err;
    return { reason: err.message };
  }
}

/** @param {Written} written @param {number} now */
function pastTime(written, now) {
  const time = resolve(written, now);
  if (time > now) throw new TimeError('That time is in the future.');
  if (time <= 0) throw new TimeError('That time is too long ago.');
  return time;
}

/** @param {Written} start @param {Written} end @param {number} now @returns {Record<string, string>} */
function between(start, end, now) {
  const from = pastTime(start, now);
  const to = resolve(end, now, start.ago === undefined ? from : undefined);
  if (to - from < 1) throw new TimeError(wrongOrder);
  const since = Object.keys(presets).find((name) => presets[name].ms === start.ago);
  return since && end.ago === 0 ? { since } : fixedParams(from, to);
}

/** Returns a text that parseTyped reads as a fixed range. @param {{from: number, to: number}} range */
export function typedText({ from, to }) {
  const times = [from, to + 999].map((time) => new Date(time));
  const [start, end] = times.map((time) => wallTime(time).replace(/:00$/, '').split('T'));
  const text = `${start.join(' ')} to ${start[0] === end[0] ? end[1] : end.join(' ')}`;
  const isAmbiguous = parseTyped(text, to).reason !== undefined; // the clocks were set back
  return isAmbiguous ? times.map((time) => `${time.toJSON().slice(0, 19)}Z`).join(' to ') : text;
}
