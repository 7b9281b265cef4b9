// The time zone in which the console shows times: the browser's, or UTC.
import { signal } from '../vendor/signals.mjs';

const storageKey = 'ticketing-zone';

/** Whether times are shown in UTC. A component that formats a time is rendered again when this changes. */
export const utc = signal(storedZone() === 'utc');

function storedZone() {
  try {
    return localStorage.getItem(storageKey);
  } catch {
    return null;
  }
}

/** Switches the zone, and remembers the choice in this browser. @param {boolean} on */
export function showUTC(on) {
  utc.value = on;
  try {
    localStorage.setItem(storageKey, on ? 'utc' : 'local');
  } catch {
    // Without storage, the choice lasts until the page is closed.
  }
}

/** Returns the name of the zone, such as UTC or Europe/Berlin. */
export function zoneName() {
  return utc.value ? 'UTC' : localZone();
}

/** Returns the name of the browser's zone. */
export function localZone() {
  return new Intl.DateTimeFormat().resolvedOptions().timeZone;
}

/** Returns the short name that the zone has at a time, such as CET or GMT+5:30. @param {Date} at */
export function zoneLabel(at) {
  if (utc.value) return 'UTC';
  const parts = new Intl.DateTimeFormat('en-GB', { timeZoneName: 'short' }).formatToParts(at);
  return parts.find(({ type }) => type === 'timeZoneName')?.value ?? localZone();
}

/** Returns what a clock in the zone shows at a time, as in 2031-05-20T03:04:05. @param {Date} at */
export function wallTime(at) {
  const offset = utc.value ? 0 : at.getTimezoneOffset() * 60000;
  const shifted = new Date(at.getTime() - offset);
  return shifted.toJSON()?.slice(0, 19) ?? '';
}

/**
 * Returns the time at which the zone's clock shows a number of seconds after the midnight before a time.
 * @param {number} at Unix milliseconds
 * @param {number} seconds
 */
export function afterMidnight(at, seconds) {
  const day = new Date(at);
  return utc.value ? day.setUTCHours(0, 0, seconds, 0) : day.setHours(0, 0, seconds, 0);
}
