// The values that a chart's axis names. No side effects.

/** The tops of a scale within one power of ten. Half of each is round too. */
const roundTops = [1, 2, 4, 6, 8, 10];

/** Returns the least round number that is at least a value, or 1 for none. @param {number} value */
function roundTop(value) {
  if (!(value > 0)) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * (roundTops.find((top) => top * power >= value) ?? 10);
}

/** Like roundTop for a count, whose half must be whole. @param {number} n */
function roundCount(n) {
  return Math.max(2, roundTop(n));
}

/** The units of a duration, the longest first, each with its ms. @type {[string, number][]} */
const units = [
  ['d', 86400000],
  ['h', 3600000],
  ['min', 60000],
  ['s', 1000],
  ['ms', 1],
];

/** Returns the longest unit of which a duration has at least one. @param {number} ms */
function unitOf(ms) {
  return units.find(([, length]) => ms >= length) ?? ['ms', 1];
}

/** Formats a round number without the noise of floating point. @param {number} n */
function plain(n) {
  return n.toLocaleString('en', { maximumSignificantDigits: 3 });
}

/** @typedef {{top: number, label: (value: number) => string}} Scale */

/** The scale for each kind of value, given the highest one. @satisfies {Record<string, (most: number) => Scale>} */
export const scales = {
  count: (most) => ({ top: roundCount(most), label: plain }),
  perSecond: (most) => ({ top: roundTop(most), label: (value) => `${plain(value)}/s` }),
  share: (most) => ({ top: roundTop(most), label: (value) => `${plain(100 * value)}\u00a0%` }),
  duration(most) {
    const [name, length] = unitOf(most);
    return { top: length * roundTop(most / length), label: (value) => `${plain(value / length)}\u00a0${name}` };
  },
};
