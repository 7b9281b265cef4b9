// Says when a program, a client or a key had holds, and when it had none.
import { html } from '../ui.js';
import { duration } from '../format.js';
import { time } from '../contention/text.js';

/** @typedef {Api.HoldRow | Api.HoldClient | Api.HoldKey} Activity */

/** Shorter times without holds aren't mentioned, in ms. */
const leastGap = 10000;

/** @param {{from_ms: number, to_ms: number}} span */
export const lengthOf = (span) => span.to_ms - span.from_ms;

/** Whether the summary has every hold of a time. @param {{from_ms: number, to_ms: number}} span @param {Api.Holds} summary */
function isRecorded(span, { gaps = [], now_ms: now }) {
  return now !== undefined && !gaps.some((gap) => gap.from_ms < span.to_ms && gap.to_ms > span.from_ms);
}

/** @param {{from_ms: number, to_ms: number}} span @param {Api.Holds} summary */
export function spanText({ from_ms: from, to_ms: to }, summary) {
  return [...new Set([time(from), to === summary.now_ms ? 'now' : time(to)])].join(' to ');
}

/** @param {Activity} activity @param {Api.Holds} summary */
export function timesOf(activity, summary) {
  return activity.holds.count > 0 ? spanText(activity.holds, summary) : null;
}

/** @param {Activity} activity @param {Api.Holds} summary */
export function gapOf(activity, summary) {
  const gap = activity.longest_break;
  if (lengthOf(gap) < leastGap) return null;
  const text = `${isRecorded(gap, summary) ? 'No holds' : 'No recorded holds'} for ${duration(lengthOf(gap))}`;
  return html`${text}<div class="muted detail">${spanText(gap, summary)}</div>`;
}
