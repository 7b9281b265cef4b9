// Chooses the figures that a summary of holds lists. The server judges which of them are problems. No side effects.
import { count, duration } from '../format.js';
import { unlimited } from '../outcome.js';

/** @typedef {Api.HoldRow | Api.HoldClient | Api.HoldKey} Activity */

/** A program's holds of a single key are listed if there were this many, over this many ms. */
const leastSoleHolds = 10;
const leastSoleTime = 45000;

/** A client's simultaneous holds are listed if there were this many for this long, in ms. */
const leastAtOnce = 3;
const leastPeak = 10000;

/** @param {{from_ms: number, to_ms: number}} span */
export const lengthOf = (span) => span.to_ms - span.from_ms;

/** Whether the summary has every hold of a time. @param {{from_ms: number, to_ms: number}} span @param {Api.Holds} summary */
export function isRecorded(span, { gaps = [], now_ms: now }) {
  return now !== undefined && !gaps.some((gap) => gap.from_ms < span.to_ms && gap.to_ms > span.from_ms);
}

/**
 * Returns the clients or keys that were held for the longest time.
 * @template {Activity} Part
 * @param {Part[]} parts @param {number} limit
 */
export function firstParts(parts, limit) {
  return parts.toSorted((a, b) => b.held_ms - a.held_ms).slice(0, limit);
}

/** Whether a program that has several keys kept to one of them for a long time. @param {Api.HoldRow} row */
export function keptToOneKey({ keys, sole_key: sole }) {
  return keys > 1 && sole.count >= leastSoleHolds && lengthOf(sole) >= leastSoleTime;
}

/** Returns the client that held the most of a row's locks at once, unless they were few or brief. @param {Api.HoldRow} row */
export function peakClient(row) {
  const lasting = row.by_client.filter((one) => one.most_at_once >= leastAtOnce && lengthOf(one.peak) >= leastPeak);
  return lasting.sort((a, b) => b.most_at_once - a.most_at_once).at(0);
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

/** Whether holds ended with errors or had different settings. @param {Api.HoldRow} row */
export function isUnusual(row) {
  return row.errors.count > 0 || settingsOf(row).differing.length > 0;
}

/** Counts the holds that ended with an error. @param {Api.Holds | null} summary */
export function errorsIn(summary) {
  return summary?.rows.reduce((sum, row) => sum + row.errors.count, 0) ?? 0;
}
