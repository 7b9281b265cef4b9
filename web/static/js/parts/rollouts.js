// Where the labels of rollouts go on a chart. No side effects.
import { count, keyText } from '../format.js';

/** @typedef {import('./marks.js').Rollout} Rollout */

/**
 * Gives one label to rollouts that are too close together for a label each. It may use the chart from start to end.
 * @param {Rollout[]} rollouts
 * @param {{from: number, to: number}} chart
 * @param {number} room the time that a readable label covers, in ms
 * @param {(label: string) => number} lengthOf the time that a label covers; it names the programs only if they fit
 */
export function rolloutGroups(rollouts, { from, to }, room, lengthOf) {
  const shown = rollouts.filter(({ at }) => at >= from && at <= to).sort((a, b) => a.at - b.at);
  const startOf = (/** @type {number} */ index) => Math.min(shown[index].at, to - room);
  const firsts = [...shown.keys()].filter((i) => i === 0 || startOf(i) - startOf(i - 1) >= room);
  return firsts.map((first, i) => {
    const next = firsts.at(i + 1);
    const members = shown.slice(first, next);
    const programs = new Set(members.map(({ program }) => keyText(program)));
    const start = i === 0 ? from : startOf(first);
    const end = next ? startOf(next) : to;
    const brief = members.length > 1 ? `${count(members.length)} rollouts` : 'rollout';
    const full = `${brief}: ${[...programs].join(', ')}`;
    return { members, label: lengthOf(full) <= end - start ? full : brief, start, end };
  });
}
