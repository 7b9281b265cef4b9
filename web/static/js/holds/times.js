// Says when a program, a client or a key had holds, and when it had none. Unusual times are highlighted.
import { html } from '../ui.js';
import { duration } from '../format.js';
import { time } from '../contention/text.js';
import { breaksOf, isRecorded, lengthOf } from './unusual.js';

/** @typedef {import('./unusual.js').Activity} Activity */

/** Shorter times without holds aren't mentioned, in ms. */
const leastGap = 10000;

/** @param {{from_ms: number, to_ms: number}} span @param {Api.Holds} summary */
export function spanText({ from_ms: from, to_ms: to }, summary) {
  return [...new Set([time(from), to === summary.now_ms ? 'now' : time(to)])].join(' to ');
}

/** @param {{from_ms: number, to_ms: number}} span @param {Api.Holds} summary */
export const noneIn = (span, summary) => (isRecorded(span, summary) ? 'none' : 'none recorded');

/** @param {Activity} activity @param {Api.Holds} summary */
export function timesOf(activity, summary) {
  if (activity.holds.count === 0) return null;
  const { began, stopped } = breaksOf(activity, summary);
  const text = spanText(activity.holds, summary);
  return began || stopped ? html`<mark>${text}</mark>` : text;
}

/** @param {Activity} activity @param {Api.Holds} summary */
export function gapOf(activity, summary) {
  const gap = activity.longest_break;
  if (lengthOf(gap) < leastGap) return null;
  const text = `${noneIn(gap, summary)} for ${duration(lengthOf(gap))}`;
  const length = breaksOf(activity, summary).paused ? html`<mark>${text}</mark>` : text;
  return html`${length}<div class="muted detail">${spanText(gap, summary)}</div>`;
}
