// The settings with which a program requested its locks. No side effects.
import { count, duration } from '../format.js';
import { unlimited } from '../outcome.js';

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
