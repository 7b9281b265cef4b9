// Reads a time range as people type it, or paste it from a ticket. No side effects.
import { parseWallTime, wallTime } from '../zone.js';
import { fixedParams, incidentParams, presets } from './range.js';

/** @typedef {{date: string, time: string, half: string, zone: string}} Written the parts that a text lacks are empty */

/** @type {Record<string, number>} */
const units = { m: 60000, h: 3600000, d: 86400000 };

const lengthPattern = /^(?:last )?(\d{1,3}) ?(m|min|minutes?|h|hours?|d|days?)$/;
const timePattern =
  /^(?:(\d{4}-\d\d-\d\d|today|yesterday),?[ t])?(\d\d?):(\d\d)(:\d\d(?:\.\d+)?)? ?([ap]m)? ?(utc|z|[+-]\d\d:\d\d)?$/;

/** A hyphen without spaces separates two times, except after a timestamp with a T, where it begins the offset. */
const separator = / to | - | ?– ?|(?<=(?:^| )\d\d?:\d\d(?::\d\d)?)-/;

/**
 * Returns the parameters for a text such as "21:00 to 21:03", "yesterday 9:30" or "2h", or undefined if it names no past range.
 * A time without a date is the last such time. A single time is shown like an incident.
 * @param {string} typed @param {number} now Unix milliseconds
 * @returns {Record<string, string> | undefined}
 */
export function parseTyped(typed, now) {
  const text = typed.trim().toLowerCase().replace(/\s+/g, ' ');
  const length = lengthPattern.exec(text);
  if (length) return lastParams(Number(length[1]) * units[length[2][0]], now);

  const parts = text.split(separator);
  const [start, end] = parts.map(readTime);
  if (!start || parts.length > 2) return undefined;
  const zone = start.zone || end?.zone || '';
  const from = candidates({ ...inHalfOf(end, start), zone }, now, now, -1).find((time) => time > 0 && time < now);
  if (!from) return undefined;
  if (parts.length === 1) return incidentParams('', from, from);
  if (parts[1] === 'now') return fixedParams(from, now);

  const to = end && candidates({ ...end, zone: end.zone || zone }, now, from, 1).find((time) => time >= from);
  return to && to > from ? fixedParams(from, to) : undefined;
}

/** Lets the start of "9:00 to 9:03 pm" share the end's pm. @param {Written | undefined} end @param {Written} start */
function inHalfOf(end, start) {
  const later = readTime(`${start.time} pm`)?.time ?? '';
  const shares = end?.half === 'pm' && !start.half && later < end.time;
  return shares ? { ...start, time: later } : start;
}

/** @param {number} length in ms @param {number} now */
function lastParams(length, now) {
  if (length === 0) return undefined;
  const since = Object.keys(presets).find((name) => presets[name].ms === length);
  return since ? { since } : fixedParams(now - length, now);
}

/** @param {string} text @returns {Written | undefined} */
function readTime(text) {
  const match = timePattern.exec(text);
  if (!match) return undefined;
  const [, date = '', hours, minutes, seconds = ':00', half = '', zone = ''] = match;
  const afternoon = half === 'pm' ? 12 : 0;
  const hour = half ? (Number(hours) % 12) + afternoon : hours;
  return {
    date,
    half,
    time: `${String(hour).padStart(2, '0')}:${minutes}${seconds}`,
    zone: zone.replace(/utc|z/, 'Z'),
  };
}

/**
 * Returns the times that a text can mean. Without a date, those are on the day of another time, and on the day next to it.
 * @param {Written} written @param {number} now @param {number} near @param {-1 | 1} direction of the next day
 */
function candidates({ date, time, zone }, now, near, direction) {
  /** @param {number} at @param {number} days to add */
  const dateOf = (at, days) => {
    const wall = zone ? new Date(at - Date.parse(`1970-01-01T00:00${zone}`)).toJSON() : wallTime(new Date(at));
    return new Date(Date.parse(wall?.slice(0, 10)) + days * units.d).toJSON()?.slice(0, 10);
  };
  /** @type {Record<string, string[]>} */
  const dates = {
    '': [dateOf(near, 0), dateOf(near, direction)],
    today: [dateOf(now, 0)],
    yesterday: [dateOf(now, -1)],
  };
  return (dates[date] ?? [date]).map((day) =>
    zone ? Date.parse(`${day}T${time}${zone}`) : parseWallTime(`${day}T${time}`),
  );
}

/** Returns a text that parseTyped reads as a fixed range. @param {{from: number, to: number}} range */
export function typedText({ from, to }) {
  const [start, end] = [from, to + 999].map((time) => wallTime(new Date(time)).replace(/:00$/, '').split('T'));
  return `${start.join(' ')} to ${start[0] === end[0] ? end[1] : end.join(' ')}`;
}
