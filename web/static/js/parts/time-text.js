// Reads times as people type or paste them. The command's --since follows the same grammar, and
// cmd/ticketing/internal/inspectcmd/testdata/times.json tests both. No side effects.

/**
 * @typedef {object} Written what a text says about a time
 * @property {number} [ago] in ms; a time that has it has nothing else
 * @property {number} [year]
 * @property {number} [month] from 1
 * @property {number} [day]
 * @property {string} [dayWord] today or yesterday
 * @property {number} [weekday] from 0 for Sunday
 * @property {boolean} [isLastDay] the date ends a range, which includes it
 * @property {number} [clock] ms after midnight
 * @property {string} [half] a or p on a 12-hour clock
 * @property {number} [offset] ms east of UTC
 * @property {string} [zoneName]
 */

/** Says why a text names no time, in a sentence for the user. */
export class TimeError extends Error {}

const unreadable = 'Enter a past time or range, such as “yesterday 9:30” or “2h”.';

const minute = 60000;
const hour = 60 * minute;

/** The names of each unit, and its length in ms. @type {[RegExp, number][]} */
const units = [
  [/^ns$/, 1e-6],
  [/^[uµμ]s$/, 1e-3],
  [/^(ms|msec|milliseconds?)$/i, 1],
  [/^(s|secs?|seconds?)$/i, 1000],
  [/^m$/, minute],
  [/^(mins?|minutes?)$/i, minute],
  [/^(h|hrs?|hours?)$/i, hour],
  [/^(d|days?)$/i, 24 * hour],
  [/^(w|weeks?)$/i, 7 * 24 * hour],
];

const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const weekdays = 'sun mon tue wed thu fri sat'.split(' ');
const monthPattern =
  '(jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|' +
  'sep(?:t|tember)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?)\\b';
const dayPattern = '(\\d\\d?)(?:st|nd|rd|th)?\\b';

const monthNumber = (/** @type {string} */ name) => months.indexOf(name.slice(0, 3).toLowerCase()) + 1;

/** The parts of a date and time, which can come in any order. @type {[RegExp, (match: string[]) => Written][]} */
const parts = [
  [/^(?:[ ,]+|@ |(?:at|on)\b)/i, () => ({})],
  [
    /^(sun|mon|tue|wed|thu|fri|sat)(?:day|sday|nesday|rsday|urday)?\b/i,
    (m) => ({ weekday: weekdays.indexOf(m[1].toLowerCase()) }),
  ],
  [/^(\d{4})[-/](\d\d?)[-/](\d\d?)(?:T|\b)/i, (m) => ({ year: Number(m[1]), month: Number(m[2]), day: Number(m[3]) })],
  [new RegExp(`^${dayPattern}\\.? ${monthPattern}`, 'i'), (m) => ({ day: Number(m[1]), month: monthNumber(m[2]) })],
  [new RegExp(`^${monthPattern} ${dayPattern}`, 'i'), (m) => ({ month: monthNumber(m[1]), day: Number(m[2]) })],
  [/^(?:today|yesterday)\b/i, (m) => ({ dayWord: m[0].toLowerCase() })],
  [/^\d{4}\b/, (m) => ({ year: Number(m[0]) })],
  [/^(\d\d?)(?::(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?: ?([ap])m\b)?| ?([ap])m\b)/i, readClock],
  [/^(?:z|(?:utc|gmt)?([+-])(\d\d?)(?::?(\d\d))?)\b/i, readOffset],
  [/^(?:[A-Za-z]+(?:\/[\w+-]+)+|[A-Z]{3,5}\b)/, (m) => ({ zoneName: m[0] })],
  [/^(?:utc|gmt|[a-z]{1,3}[sde]t)\b/i, (m) => ({ zoneName: m[0] })],
];

/** @param {Written} written */
export function hasDate({ month, dayWord, weekday }) {
  return (month ?? dayWord ?? weekday) !== undefined;
}

// A printed time has its seconds or its zone. Requiring that keeps a mistyped time from passing as a line.
const printedDate = String.raw`\d{4}[-/]\d\d[-/]\d\d[T ]`;
const printedName = String.raw`[A-Z]\w+/[\w/+-]+|(?:[A-Z]\w{1,3}T|UTC|MSK|WIB|WITA)\b`;
const printedZone = String.raw`(?:Z|[+-]\d\d:?\d\d| [+-]\d\d(?::?\d\d)?| (?:${printedName}))`;
const printedClock = String.raw`\d\d:\d\d(?::\d\d(?:[.,]\d+)?${printedZone}?|${printedZone})`;
const printedRange = `${printedClock}(?: +(?:to|TO) (?:${printedDate})?${printedClock})?`;

/** Where a line has its time: in the first column, after a date, as in syslog, or in a sentence. */
const lineForms = [
  `^(${printedRange})(?:  |: )`,
  `(${printedDate}${printedRange})`,
  `^([A-Z][a-z]{2} [ 0-9][0-9] ${printedRange})`,
  `^At (${printedRange}), `,
  `(?:[Ss]ince|[Ff]rom|FROM) (${printedRange})`,
].map((form) => new RegExp(form));

/** Returns the time or the range in a line that a program has printed, or ''. @param {string} line */
function timeInLine(line) {
  const time = lineForms.map((form) => form.exec(line)?.[1]).find(Boolean) ?? '';
  const rest = line.slice(line.indexOf(time) + time.length);
  const mayContinue = /^(?:\w|:\d| ?[-+–—\d]| (?:to|until|[ap]\.?m)\b)/i.test(rest);
  const hasZoneOrEnd = /^ (?:[a-z/_()]+(?: time)?|\S+ [\d :./TZ+-]+)$/i.test(rest); // in a form that is unknown
  return mayContinue || (line.startsWith(time) && hasZoneOrEnd) ? '' : time;
}

/** Reads one time or the two ends of a range, alone or in a pasted line. It throws a TimeError. @param {string} typed */
export function readTimes(typed) {
  try {
    return readWholeText(typed);
  } catch (err) {
    const part = timeInLine(typed.trim());
    if (!part) throw err;
    return readWholeText(part);
  }
}

/** @param {string} typed @returns {Written[]} */
function readWholeText(typed) {
  const plain = typed.replace(/[\s\u200b]+/g, ' ').trim();
  const text = plain.replace(/^["'`“‘([]*(?:from |since )?|["'`”’)\].,;]*$/gi, '');
  const [start, end] = splitRange(text).map(readTime);
  return end ? shareZoneAndHalf(start, { ...end, isLastDay: hasDate(end) && end.clock === undefined }) : [start];
}

/**
 * Cuts a range into its ends. After a date such as 2026-03-01, a hyphen without spaces begins a UTC offset.
 * @param {string} text
 */
function splitRange(text) {
  const ends = /^(.*?)(?: (?:to|until|-) | ?[–—] ?)(.*)$/i.exec(text);
  if (ends) return ends.slice(1);
  const match = /^(.*?(\d\d?:\d\d)(:\d\d)?(?: ?[ap]m)?)-(\d\d?:\d\d.*)$/i.exec(text);
  if (!match || /\d{4}-\d\d-\d\d/.test(text)) return [text];

  const [, start, clock, seconds, end] = match;
  const isUsualRange = !seconds && clock.padStart(5, '0') < end;
  if (/^(?:0\d|1[0-2]):[03]0$/.test(end) && !isUsualRange) {
    throw new TimeError('The hyphen could begin a UTC offset or the range’s end. Write “to” for a range.');
  }
  return [start, end];
}

/** Applies what "9:00 to 9:03 pm UTC" says only once to both ends. @param {Written} start @param {Written} end */
function shareZoneAndHalf(start, end) {
  /** @param {Written} own @param {Written} other */
  const withZone = (own, other) =>
    (own.offset ?? own.zoneName) === undefined ? { ...own, offset: other.offset, zoneName: other.zoneName } : own;
  const afternoon = (start.clock ?? Infinity) + 12 * hour;
  const sharesHalf = !start.half && end.half === 'p' && !hasDate(end) && afternoon <= (end.clock ?? 0);
  return [withZone(sharesHalf ? { ...start, clock: afternoon } : start, end), withZone(end, start)];
}

/** Reads one time. It throws a TimeError. @param {string} text @returns {Written} */
export function readTime(text) {
  const unix = /^(?:(\d{13})|(\d{10})|@0*(\d{1,11}))$/.exec(text);
  if (unix) return readDateAndClock(new Date(Number(unix[1] ?? `${unix[2] ?? unix[3]}000`)).toJSON());
  if (/^(now|0)$/i.test(text)) return { ago: 0 };

  const length = text
    .replace(/^(?:(?:the )?(?:last|past) |now ?- ?|\+)| ago$/gi, '')
    .replace(/^(?:an? )?(minute|hour|day|week)$/i, '1 $1');
  const ago = readDuration(length);
  if (ago >= 0) return { ago };
  if (/^\d{1,5}$/.test(text))
    throw new TimeError(`Add a unit, such as ${text}s for seconds or ${text}min for minutes.`);
  if (/^\d+ ?M$/.test(length)) throw new TimeError('The unit M could mean minutes or months. Write min or d.');
  if (/^\d\d?[/.-]\d\d?[/.-]\d\d|^\d\d?\/\d\d?\b/.test(text)) {
    throw new TimeError('The day and the month could be swapped. Write the date as 2026-03-01 or 1 Mar.');
  }
  const spaced = text.replace(/^(\d\d)[-/]([a-z]{3})[-/](\d{4}):?/i, '$1 $2 $3 '); // as web servers write a date
  return readDateAndClock(spaced.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)/, '$1-$2-$3 $4:$5:$6'));
}

/** Returns the ms of a text such as 1h30m or "2 hours", or NaN. @param {string} text */
function readDuration(text) {
  const term = /([\d.]+) ?(\p{L}+) ?/gu;
  if (text === '' || text.replace(term, '') !== '') return NaN;
  const lengthOf = (/** @type {string} */ unit) => units.find(([names]) => names.test(unit))?.[1] ?? NaN;
  return [...text.matchAll(term)].reduce((sum, [, number, unit]) => sum + Number(number) * lengthOf(unit), 0);
}

/** @param {string} text */
function readDateAndClock(text) {
  /** @type {Written} */
  const written = {};
  for (let rest = text; rest !== '';) {
    const [pattern, read] = parts.find(([each]) => each.test(rest)) ?? [];
    const match = pattern?.exec(rest);
    if (!match || !read) throw new TimeError(unreadable);
    const part = read(match);
    const confirmsOffset = 'offset' in part && part.offset === written.offset; // some zones have no other abbreviation
    const isRepeated = !confirmsOffset && Object.keys(part).some((name) => name in written);
    const followsZoneName = 'offset' in part && 'zoneName' in written;
    if (isRepeated || followsZoneName) throw new TimeError(unreadable);
    Object.assign(written, part);
    rest = rest.slice(match[0].length);
  }
  const isEmpty = !hasDate(written) && written.clock === undefined;
  const lacksDatePart = 'year' in written && !(written.year && written.month);
  const hasTwoDates = 'dayWord' in written && 'month' in written;
  if (isEmpty || lacksDatePart || hasTwoDates) throw new TimeError(unreadable);
  return written;
}

/** @param {string[]} match @returns {Written} */
function readClock([text, hours, minutes = '0', seconds = '0', fraction = '', halfAfterMinutes, halfAfterHours]) {
  const half = (halfAfterMinutes ?? halfAfterHours ?? '').toLowerCase();
  const [h, m, s] = [hours, minutes, seconds].map(Number);
  const contradictsHalf = half === 'a' && h > 12;
  if (h > 23 || m > 59 || s > 59 || contradictsHalf) throw new TimeError(`${text} is not a valid time.`);
  const hourOfDay = half ? (h % 12) + (half === 'p' ? 12 : 0) : h;
  return { half, clock: hourOfDay * hour + m * minute + s * 1000 + Number(fraction.padEnd(3, '0').slice(0, 3)) };
}

/** @param {string[]} match @returns {Written} */
function readOffset([text, sign = '+', hours = '0', minutes = '0']) {
  const offset = Number(`${sign}1`) * (Number(hours) * hour + Number(minutes) * minute);
  const exists = offset >= -12 * hour && offset <= 14 * hour && [0, 15, 30, 45].includes(Number(minutes));
  if (!exists) throw new TimeError(`No time zone has the offset ${text}. Write “to” for a range.`);
  return { offset };
}
