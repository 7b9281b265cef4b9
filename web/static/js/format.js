// Formats numbers, times and keys. No side effects, so that it can be tested without a browser.
import { utc, wallTime } from './zone.js';

/** @param {number} n @returns {string} */
export function count(n) {
  return Math.round(n).toLocaleString('en');
}

/**
 * Formats a rate: 0, 0.3, 12, 1,204.
 * @param {number} n
 */
export function rate(n) {
  if (n === 0) return '0';
  return n < 10 ? n.toFixed(1) : count(n);
}

/**
 * Formats a duration with suitable units. It rounds seconds like the server, whose sentences stand beside it.
 * @param {number} ms
 * @returns {string}
 */
export function duration(ms) {
  if (ms < 0) return '0 s';
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 10000) return `${(ms / 1000).toFixed(1)} s`;
  const s = Math.round(ms / 1000);
  if (s < 120) return `${s} s`;
  if (s < 7200) return `${Math.floor(s / 60)} min ${String(s % 60).padStart(2, '0')} s`;
  if (s < 172800) return `${Math.floor(s / 3600)} h ${String(Math.floor((s % 3600) / 60)).padStart(2, '0')} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor((s % 86400) / 3600)} h`;
}

/**
 * Formats a duration that changes while it is shown, with at most one decimal.
 * @param {number} ms
 */
export function running(ms) {
  return ms < 1000 ? `${(Math.max(0, ms) / 1000).toFixed(1)} s` : duration(ms);
}

/**
 * Formats a duration with high resolution, for traces.
 * @param {number} ms
 */
export function fine(ms) {
  if (ms < 1) return `${Math.round(ms * 1000)} µs`;
  if (ms < 100) return `${ms.toFixed(2)} ms`;
  return duration(ms);
}

/** Formats a duration that can be very short. @param {number} ms */
export function span(ms) {
  if (ms === 0 || ms >= 10) return duration(ms);
  return ms < 1 ? fine(ms) : `${ms.toFixed(1)} ms`;
}

/** Formats a part of a whole. @param {number} part from 0 to 1 */
export function percent(part) {
  if (part > 0 && part < 0.001) return '<0.1\u00a0%';
  if (part > 0 && part < 0.0095) return `${(100 * part).toFixed(1)}\u00a0%`;
  return `${Math.round(100 * part)}\u00a0%`;
}

/** Formats a rate with its unit, which is the same for all sizes so that rows can be compared. @param {number} n */
export function perSecond(n) {
  if (n === 0 || n >= 0.1) return `${rate(n)}/s`;
  return n < 0.01 ? '<0.01/s' : `${n.toFixed(2)}/s`;
}

/** @param {number} n bytes */
export function bytes(n) {
  if (n < 1024) return `${n} B`;
  for (const unit of ['KiB', 'MiB', 'GiB']) {
    n /= 1024;
    if (n < 1024) return `${n < 10 ? n.toFixed(1) : Math.round(n)} ${unit}`;
  }
  return `${count(n / 1024)} TiB`;
}

/** @param {Date} at */
export function clock(at) {
  return wallTime(at).slice(11);
}

/** Formats a day, as in 3 Feb. @param {Date} at @param {boolean} [withYear] */
export function day(at, withYear = false) {
  const year = withYear ? 'numeric' : undefined;
  return at.toLocaleDateString('en-GB', {
    day: 'numeric',
    month: 'short',
    year,
    timeZone: utc.value ? 'UTC' : undefined,
  });
}

/**
 * Formats a time, with the date if it is not today.
 * @param {Date} at @param {Date} now
 */
export function moment(at, now) {
  const then = wallTime(at),
    today = wallTime(now);
  if (then.slice(0, 10) === today.slice(0, 10)) return clock(at);
  const otherYear = then.slice(0, 4) !== today.slice(0, 4);
  return `${day(at, otherYear)}, ${clock(at).slice(0, 5)}`;
}

/** Formats the round times of an axis. Midnight shows as its date. @param {number[]} list by Date.now() */
export function axisLabels(list) {
  const letters = list.some((at) => at % 60000) ? 8 : 5;
  return list.map((at) => new Date(at)).map((at) => (clock(at) === '00:00:00' ? day(at) : clock(at).slice(0, letters)));
}

/**
 * Splits a key or client name into plain and escaped parts. Characters are escaped if they are invisible or change how
 * other text is shown.
 * @param {string} key
 * @returns {{text: string, escape: boolean}[]}
 */
export function keyParts(key) {
  /** @type {{text: string, escape: boolean}[]} */
  const parts = [];
  for (const char of key) {
    const escape = char !== ' ' && hidden.test(char); // names have spaces; keys can't
    const text = escape ? escapeOf(char) : char;
    const last = parts[parts.length - 1];
    if (last && last.escape === escape) last.text += text;
    else parts.push({ text, escape });
  }
  return parts;
}

// The characters to escape: control and format characters (such as direction marks), separators, unassigned, private
// and blank characters, and combining accents of no particular script. Thai and Hindi vowel signs, for example, are
// not escaped. Keep this in sync with internal/base/display.
const hidden =
  /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Cn}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]|(?=\p{M})\p{Script=Inherited}/u;

/** @param {string} char */
function escapeOf(char) {
  if (char === '\r') return '\\r';
  if (char === '\t') return '\\t';
  const code = char.codePointAt(0) ?? 0;
  return code <= 0xff ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u{${code.toString(16)}}`;
}

/**
 * Returns an escaped key as plain text, for labels and titles.
 * @param {string} key
 */
export function keyText(key) {
  return keyParts(key)
    .map((p) => p.text)
    .join('');
}

/**
 * Returns a client's name and address. The name is escaped, because the client chooses it.
 * @param {{client?: string, address?: string}} who
 */
export function whoText(who) {
  const name = keyText(who.client ?? '');
  if (name && who.address) return `${name} @ ${who.address}`;
  return name || who.address || 'unknown';
}

/** Returns a client's name without its process ID, like telemetry/events. @param {string} name */
export function programOf(name) {
  return name.replace(/(.)\[\d+\]$/s, '$1');
}

/** Returns an address without its port. @param {string} address */
export function hostOf(address) {
  return address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

/**
 * Formats a number of times.
 * @param {number} n
 */
export function times(n) {
  if (n === 0) return 'never';
  return n === 1 ? 'once' : `${count(n)} times`;
}

/**
 * Splits a text so that the parts at odd positions must stay on one line: numbers with their units, and names with
 * hyphens that fit on a phone.
 * @param {string} text
 */
export function splitAtQuantities(text) {
  return text.split(/(\b\d[\d.,]* (?:%|(?:µs|ms|s|min|h|d)\b)|(?<![\w-])(?=\w*-)[\w-]{2,24}(?![\w-]))/);
}

/** Counts failed tries. @param {number} n */
export function triesText(n) {
  return `${count(n)} failed ${n === 1 ? 'try' : 'tries'}`;
}

const codeForms = [
  /(?<=: )ticketing (?:'[^']*'|.)+?(?=\. [A-Z]|, [a-z]|$)/, // a command after a colon, to the end of its clause
  /(?<=^|\s)ticketing [a-z-]+(?: [a-z-]+(?= [A-Z-]{2}))?(?: [A-Z]{2,}\b| --[a-z-]+)*/, // one within a sentence
  /(?<=^|\s)(?:[a-z]+\.)?[a-z]+(?:_[a-z]+)+\b/, // a setting
];
const anyCode = new RegExp(`(${codeForms.map((form) => form.source).join('|')})`);

/** Splits the server's advice so that the parts at odd positions are commands or settings. @param {string} text */
export function splitAtCode(text) {
  return text.split(anyCode);
}
