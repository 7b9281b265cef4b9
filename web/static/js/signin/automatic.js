// Decides whether the console may go to the identity provider without a click. No side effects.

/** A tab signs in automatically at most maxAutomatic times in automaticSpan ms. More would be a loop. */
export const maxAutomatic = 3;
export const automaticSpan = 300000;

/**
 * What a tab remembers while it is at the provider.
 * @typedef {object} Trip
 * @property {string} page the fragment to return to
 * @property {string} [prompt] what the provider was asked to show
 * @property {boolean} unfinished the last sign-in has not succeeded
 * @property {number[]} automatic the times of the recent automatic sign-ins
 */

/** @param {Trip} trip @param {number} now */
export function recentAutomatic(trip, now) {
  return trip.automatic.filter((time) => now - time < automaticSpan);
}

/**
 * A browser that has never used the provider here gets the form, so a credential works whatever is wrong with the provider.
 * @param {{choice: string, invited: boolean, trip: Trip | null, now: number}} facts choice: 'on' after a sign-in through the
 *   provider, 'off' after a sign-out, or ''. invited: the user comes from another node's console. trip: null without storage
 */
export function maySignInAutomatically({ choice, invited, trip, now }) {
  const wanted = choice === 'on' || (invited && choice !== 'off');
  if (!wanted || !trip || trip.unfinished) return false;
  return recentAutomatic(trip, now).length < maxAutomatic;
}
