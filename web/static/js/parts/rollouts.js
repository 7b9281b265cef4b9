// Where the labels of rollouts go on a chart. No side effects.
import { count, keyText } from '../format.js';

/** @typedef {import('./marks.js').Rollout} Rollout */

/**
 * Gives one label to rollouts that are too close together for a label each. It may use the chart from start to end.
 * @param {Rollout[]} rollouts
 * @param {{from: number, to: number}} chart
 * @param {number} room the time that a readable label covers, in ms
 */
export function rolloutGroups(rollouts, { from, to }, room) {
  const shown = rollouts.filter(({ at }) => at >= from && at <= to).sort((a, b) => a.at - b.at);
  const startOf = (/** @type {number} */ index) => Math.min(shown[index].at, to - room);
  const firsts = [...shown.keys()].filter((i) => i === 0 || startOf(i) - startOf(i - 1) >= room);
  return firsts.map((first, i) => {
    const next = firsts.at(i + 1);
    const members = shown.slice(first, next);
    const programs = new Set(members.map(({ program }) => keyText(program)));
    const label = `${members.length > 1 ? `${count(members.length)} rollouts` : 'rollout'}: ${[...programs].join(', ')}`;
    return { members, label, start: i === 0 ? from : startOf(first), end: next ? startOf(next) : to };
  });
}
