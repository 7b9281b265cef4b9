// Finds the unusual figures in a summary of holds. These functions are pure.
import { count, duration } from '../format.js';
import { unlimited } from '../outcome.js';

/** @typedef {Api.HoldRow | Api.HoldClient | Api.HoldKey} Activity */

/** A time without holds stands out if it lasts this long in ms, and this many times as long as the usual ones. */
const leastBreak = 45000;
const breakFactor = 3;

/** A hold stands out if it lasts this long in ms, and this many times as long as the others on average. */
const leastLongHold = 3000;
const holdFactor = 15;

/** With fewer holds than this, it isn't known what is usual. */
const leastHolds = 10;

/** A client or a key needs more holds, because one of many would otherwise stand out by chance. */
const leastHoldsOfPart = 30;

/** A client's simultaneous holds are listed if there were this many for this long, in ms. */
const leastAtOnce = 3;
const leastPeak = 10000;

/** @param {{from_ms: number, to_ms: number}} span */
export const lengthOf = (span) => span.to_ms - span.from_ms;

/**
 * Says whether holds began late, had a break, or stopped early. Time that the records lack doesn't count.
 * @param {Activity} activity @param {Api.Holds} summary
 */
export function breaksOf(activity, summary) {
  const { holds, longest_break: longest, second_break_ms: usual } = activity;
  const hasEnough = holds.count >= ('pattern' in activity ? leastHolds : leastHoldsOfPart);
  /** @param {number} from @param {number} to @param {number} other the break to compare with */
  const standsOut = (from, to, other) => {
    const unknown = (summary.gaps ?? []).map((gap) =>
      Math.max(0, Math.min(to, gap.to_ms) - Math.max(from, gap.from_ms)),
    );
    const known = unknown.reduce((rest, ms) => rest - ms, to - from);
    return hasEnough && known >= Math.max(leastBreak, breakFactor * other);
  };
  return {
    began: standsOut(summary.from_ms, holds.from_ms, lengthOf(longest)),
    paused: standsOut(longest.from_ms, longest.to_ms, usual),
    stopped: standsOut(holds.to_ms, summary.to_ms, lengthOf(longest)),
  };
}

/** @param {Activity} activity @param {Api.Holds} summary */
const hasBreak = (activity, summary) => Object.values(breaksOf(activity, summary)).includes(true);

/** Whether the summary has every hold of a time. @param {{from_ms: number, to_ms: number}} span @param {Api.Holds} summary */
export function isRecorded(span, { gaps = [], now_ms: now }) {
  return now !== undefined && !gaps.some((gap) => gap.from_ms < span.to_ms && gap.to_ms > span.from_ms);
}

/**
 * Chooses the clients or keys to show: first those that began, paused or stopped, and then those held for the longest time.
 * @template {Activity} Part
 * @param {Part[]} parts @param {Api.Holds} summary @param {number} limit
 */
export function firstParts(parts, summary, limit) {
  const rank = (/** @type {Part} */ part) => Number(hasBreak(part, summary));
  return parts.toSorted((a, b) => rank(b) - rank(a) || b.held_ms - a.held_ms).slice(0, limit);
}

/** Whether a program that has several keys kept to one of them for a long time. @param {Api.HoldRow} row */
export function keptToOneKey({ keys, sole_key: sole }) {
  return keys > 1 && sole.count >= leastHolds && lengthOf(sole) >= leastBreak;
}

/** Returns the client that held the most of a row's locks at once, unless they were few or brief. @param {Api.HoldRow} row */
export function peakClient(row) {
  const lasting = row.by_client.filter((one) => one.most_at_once >= leastAtOnce && lengthOf(one.peak) >= leastPeak);
  return lasting.sort((a, b) => b.most_at_once - a.most_at_once).at(0);
}

/** Returns the average length of a row's other holds, in ms. @param {Api.HoldRow} row @param {Api.RankedHold[]} except */
export function usualHold(row, except) {
  return except.reduce((rest, hold) => rest - lengthOf(hold), row.held_ms) / (row.holds.count - except.length);
}

/** Returns the holds that were much longer than the rest, the longest first. @param {Api.HoldRow} row */
export function longHolds(row) {
  const last = row.longest.findLastIndex((hold, i) => {
    const usual = usualHold(row, row.longest.slice(0, i + 1));
    return row.holds.count - i >= leastHolds && lengthOf(hold) >= Math.max(leastLongHold, holdFactor * usual);
  });
  const long = row.longest.slice(0, last + 1);
  // If holders took turns and the first held long, the short holds may be the unusual ones, as when a leader keeps restarting.
  const tookTurns = row.held_ms <= lengthOf(row.holds);
  const beganLong = long.some((hold) => hold.from_ms === row.holds.from_ms);
  return tookTurns && beganLong ? [] : long;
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
  const hasBreaks = [row, ...row.by_key].some((part) => hasBreak(part, summary));
  return hasBreaks || longHolds(row).length > 0 || row.errors.count > 0 || settingsOf(row).differing.length > 0;
}

/** Whether holds ended with errors, had different slots or modes, or several were long. @param {Api.Holds | null} summary */
export function showsMoreThanChart(summary) {
  if (summary?.rows.some((row) => longHolds(row).length > 1)) return true;
  const slots = summary?.rows.flatMap((row) => row.settings).filter(({ name }) => name === 'slots');
  return errorsIn(summary) > 0 || new Set(slots?.map(settingText)).size > 1;
}

/** Counts the holds that ended with an error. @param {Api.Holds | null} summary */
export function errorsIn(summary) {
  return summary?.rows.reduce((sum, row) => sum + row.errors.count, 0) ?? 0;
}
