// Finds the unusual figures in a summary of holds. These functions are pure.
import { count, duration } from '../format.js';
import { unlimited } from '../outcome.js';

/** A time without holds stands out if it lasts this long in ms, and this many times as long as the usual ones. */
const leastBreak = 45000;
const breakFactor = 3;

/** A hold stands out if it lasts this long in ms, and this many times as long as the others on average. */
const leastLongHold = 3000;
const holdFactor = 15;

/** With fewer holds than this, it isn't known what is usual. */
const leastHolds = 10;

/** @param {{from_ms: number, to_ms: number}} span */
export const lengthOf = (span) => span.to_ms - span.from_ms;

/**
 * Says whether a row's holds began late, had a break, or stopped early. Time that the records lack doesn't count.
 * @param {Api.HoldRow} row @param {Api.Holds} summary
 */
export function breaksOf({ holds, longest_break: longest, second_break_ms: usual }, summary) {
  /** @param {number} from @param {number} to @param {number} other the break to compare with */
  const standsOut = (from, to, other) => {
    const unknown = (summary.gaps ?? []).map((gap) =>
      Math.max(0, Math.min(to, gap.to_ms) - Math.max(from, gap.from_ms)),
    );
    const known = unknown.reduce((rest, ms) => rest - ms, to - from);
    return holds.count >= leastHolds && known >= Math.max(leastBreak, breakFactor * other);
  };
  return {
    began: standsOut(summary.from_ms, holds.from_ms, lengthOf(longest)),
    paused: standsOut(longest.from_ms, longest.to_ms, usual),
    stopped: standsOut(holds.to_ms, summary.to_ms, lengthOf(longest)),
  };
}

/** Returns the average length of a row's holds without the longest, in ms. @param {Api.HoldRow} row */
export const usualHold = (row) => (row.held_ms - lengthOf(row.longest)) / (row.holds.count - 1);

/** @param {Api.HoldRow} row */
export function hasLongHold(row) {
  return row.holds.count >= leastHolds && lengthOf(row.longest) >= Math.max(leastLongHold, holdFactor * usualHold(row));
}

/** @param {Api.HoldSetting} setting */
export function settingText({ name, value }) {
  if (name === 'lease') return `lease ${duration(value)}`;
  if (name === 'cooldown') return `cooldown ≈${duration(value)}`;
  if (name === 'wait') return value > 0 ? `waits up to ${duration(value)}` : 'doesn’t wait';
  if (value === unlimited) return 'shared';
  return value > 1 ? `${count(value)} slots` : 'exclusive';
}

/**
 * Separates the settings that all requests share from the others.
 * A wait is known only if it failed, so it never counts as shared.
 * @param {Api.HoldRow} row
 */
export function settingsOf({ settings }) {
  const differs = (/** @type {Api.HoldSetting} */ one) =>
    one.name === 'wait' || settings.some((other) => other.name === one.name && other !== one);
  const sorted = settings.toSorted((a, b) => a.name.localeCompare(b.name) || a.seen.from_ms - b.seen.from_ms);
  return { common: sorted.filter((one) => !differs(one)), differing: sorted.filter(differs) };
}

/** @param {Api.HoldRow} row @param {Api.Holds} summary */
export function isUnusual(row, summary) {
  const hasBreak = Object.values(breaksOf(row, summary)).includes(true);
  return hasBreak || hasLongHold(row) || row.errors.count > 0 || settingsOf(row).differing.length > 0;
}

/** Whether holds ended with errors, or were acquired with different slots or modes. @param {Api.Holds | null} summary */
export function hasErrorsOrMixedSlots(summary) {
  const slots = summary?.rows.flatMap((row) => row.settings).filter(({ name }) => name === 'slots');
  return errorsIn(summary) > 0 || new Set(slots?.map(settingText)).size > 1;
}

/** Counts the holds that ended with an error. @param {Api.Holds | null} summary */
export function errorsIn(summary) {
  return summary?.rows.reduce((sum, row) => sum + row.errors.count, 0) ?? 0;
}
