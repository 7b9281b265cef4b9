// A point in time, in the zone that the user has chosen.
import { html } from '../ui.js';
import { moment } from '../format.js';
import { wallTime, zoneName } from '../zone.js';

/**
 * Shows a time, with its date unless that is today. The tooltip has the full time and the zone.
 * @param {{at: number | string, fine?: boolean}} props at: Unix milliseconds, or a time from the API; fine adds the milliseconds
 */
export function Time({ at, fine = false }) {
  const date = new Date(at);
  const full = `${wallTime(date).replace('T', ' ')} ${zoneName()}`;
  const millis = fine && html`<span class="wide muted">.${String(date.getMilliseconds()).padStart(3, '0')}</span>`;
  return html`<time datetime=${date.toJSON()} title=${full}>${moment(date, new Date())}${millis}</time>`;
}
