// Finds the instant that a written time stands for. No side effects.
import { localZone, zoneName } from '../zone.js';
import { hasDate, TimeError } from './time-text.js';

/** @typedef {import('./time-text.js').Written} Written */
/** @typedef {(at: number) => number} Zone returns the ms east of UTC at a Unix time in ms */

const hour = 3600000;
const day = 24 * hour;

/** The length up to which a range such as "23:50 to 0:10" passes midnight although it hasn't ended yet. */
const longestNight = 12 * hour;

/** How many days a date without a year can be away from today. */
const halfYear = 183;

/** The abbreviations that have one meaning in the time zone database, with their hours east of UTC. */
// prettier-ignore
const abbreviations = new Map(Object.entries({
  UTC: 0, GMT: 0, WET: 0, WEST: 1, BST: 1, CET: 1, CEST: 2, EET: 2, EEST: 3, MSK: 3,
  WAT: 1, CAT: 2, SAST: 2, EAT: 3, IDT: 3, PKT: 5, WIB: 7, WITA: 8, WIT: 9, HKT: 8, JST: 9,
  KST: 9, AWST: 8, ACST: 9.5, ACDT: 10.5, AEST: 10, AEDT: 11, NZST: 12, NZDT: 13, HST: -10,
  AKST: -9, AKDT: -8, PDT: -7, MST: -7, MDT: -6, EST: -5, EDT: -4, AST: -4, ADT: -3,
  NST: -3.5, NDT: -2.5,
}));

/** The locales in which a browser calls its own zone CST, CDT, PST or IST. */
const namingLocales = ['en-US', 'en-IN', 'en-IE'];

/** The abbreviations that the commands print in a zone, but no browser knows, with their hours east of UTC. */
// prettier-ignore
const localAbbreviations = new Map(Object.entries({
  'Asia/Shanghai CST': 8, 'Asia/Taipei CST': 8, 'Asia/Macau CST': 8, 'Asia/Manila PST': 8, 'Asia/Jerusalem IST': 2,
  'America/Havana CST': -5, 'America/Havana CDT': -4, 'America/Adak HDT': -9, 'Pacific/Guam CHST': 10,
  'Pacific/Saipan CHST': 10, 'Pacific/Pago_Pago SST': -11,
}));

/** @param {Intl.DateTimeFormat} format @param {number} at */
function nameAt(format, at) {
  return format.formatToParts(at).find(({ type }) => type === 'timeZoneName')?.value ?? '';
}

/** @param {string} timeZone such as Europe/Berlin @returns {Zone} */
function zoneNamed(timeZone) {
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    return (at) => -Date.parse(`1970-01-01T00:00${nameAt(format, at).slice(3, 9) || 'Z'}`);
  } catch {
    throw new TimeError(`The time zone ${timeZone} is unknown. Write an offset, such as +01:00.`);
  }
}

/**
 * Returns the offset that an abbreviation has in the browser's zone, if any.
 * @param {string} name @param {number} now
 */
function ownOffset(name, now) {
  const formats = namingLocales.map((locale) => new Intl.DateTimeFormat(locale, { timeZoneName: 'short' }));
  const seasons = [now, now - 122 * day, now - 244 * day];
  const at = seasons.find((time) => formats.some((format) => nameAt(format, time) === name));
  return at === undefined ? undefined : zoneNamed(localZone())(at);
}

/**
 * Returns the zone that a text names, or else the console's.
 * @param {Written} written @param {number} now @returns {Zone}
 */
function zoneOf({ offset, zoneName: named }, now) {
  if (offset !== undefined) return () => offset;
  if (!named || named.includes('/')) return zoneNamed(named ?? zoneName());
  const name = named.toUpperCase();
  const hours = localAbbreviations.get(`${localZone()} ${name}`) ?? abbreviations.get(name) ?? NaN;
  const east = ownOffset(name, now) ?? hours * hour;
  if (Number.isNaN(east)) {
    throw new TimeError(`The time zone ${name} is ambiguous or unknown. Write an offset, such as +01:00.`);
  }
  return () => east;
}

/**
 * Returns the Unix time in ms, or throws a TimeError. What the text leaves out makes it the last such time up to now.
 * For the end of a range, it is the first such time after the start. A date without a year is the one nearest to now.
 * @param {Written} written @param {number} now @param {number} [start]
 */
export function resolve(written, now, start) {
  if (written.ago !== undefined) return now - written.ago;
  const zone = zoneOf(written, now);
  const dateAt = (/** @type {number} */ at) => Math.floor((at + zone(at)) / day) * day;
  const near = dateAt(start ?? now);
  const step = start === undefined ? -day : day;
  const extra = written.isLastDay ? day : 0;
  if (hasDate(written)) return instant(dateOf(written, dateAt(now), near, step) + extra, written.clock, zone);

  const clock = Math.floor((written.clock ?? 0) / 1000) * 1000;
  const [first, next] = [near, near + step].map((date) => date + clock - zone(date + clock - zone(date + clock)));
  const needsNextDay = start === undefined ? first > now : first < start && next <= Math.max(now, start + longestNight);
  return instant(needsNextDay ? near + step : near, clock, zone);
}

/**
 * Returns the day that a text means. Days are given as their midnight in UTC.
 * @param {Written} written @param {number} today @param {number} near where a weekday is sought @param {number} step
 */
function dateOf({ year, month, day: dayOfMonth, dayWord, weekday }, today, near, step) {
  const hasMonthAndDay = (/** @type {Date} */ at) => at.getUTCMonth() + 1 === month && at.getUTCDate() === dayOfMonth;
  const hasWeekday = (/** @type {Date} */ at) => weekday === undefined || at.getUTCDay() === weekday;
  let days = Array.from({ length: 7 }, (_, i) => near + i * step);
  if (month) days = Array.from({ length: 2 * halfYear + 1 }, (_, i) => today + (i - halfYear) * day);
  if (dayWord) days = [dayWord === 'today' ? today : today - day];
  if (year !== undefined) days = [Date.UTC(year, (month ?? 1) - 1, dayOfMonth)];

  const dates = days.map((at) => new Date(at));
  const date = month ? dates.find(hasMonthAndDay) : (dates.find(hasWeekday) ?? dates[0]);
  if (!date) throw new TimeError(`${dateText(year, month ?? 1, dayOfMonth ?? 1)} is not a valid date.`);
  if (!hasWeekday(date)) {
    const name = date.toLocaleDateString('en', { weekday: 'long', timeZone: 'UTC' });
    throw new TimeError(`The weekday is wrong: ${date.toJSON().slice(0, 10)} is a ${name}.`);
  }
  return date.getTime();
}

/** @param {number | undefined} year @param {number} month @param {number} dayOfMonth */
function dateText(year, month, dayOfMonth) {
  if (year !== undefined) return [year, month, dayOfMonth].map((n) => String(n).padStart(2, '0')).join('-');
  return `${dayOfMonth} ${new Date(2000, month - 1).toLocaleDateString('en', { month: 'long' })}`;
}

/**
 * Returns when a zone's clocks showed a time of day, or when the day began.
 * @param {number} date @param {number | undefined} clock @param {Zone} zone
 */
function instant(date, clock, zone) {
  const wall = date + (clock ?? 0);
  const guesses = [...new Set([wall - zone(wall - day), wall - zone(wall + day)])];
  const times = guesses.filter((at) => at + zone(at) === wall);
  if (times.length === 1 || clock === undefined) return times[0] ?? guesses[0];

  const text = new Date(wall).toJSON().slice(11, 16);
  const what = times.length === 0 ? `skipped ${text}` : `showed ${text} twice`;
  throw new TimeError(`The clocks ${what} on that day. Add an offset, such as +01:00.`);
}
