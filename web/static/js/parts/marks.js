// What every chart over time shows beside its data: the incident that a link points to, and rollouts.
import { html } from '../ui.js';
import { keyText, moment } from '../format.js';
import { currentPage, outage } from '../state.js';
import { useApi } from './data.js';
import { parseIncident, rangeParams } from './range.js';

/** @typedef {{at: number, program: string}} Rollout */

/** How often rollouts are requested, in ms. */
const rolloutInterval = 60000;

/**
 * Polls the rollouts for a page that doesn't show the request counts.
 * @param {import('./range.js').Range} range @param {string} key only of the programs that use it, unless it is empty
 * @returns {Rollout[] | undefined}
 */
export function useRollouts(range, key) {
  const query = outage.value ? null : { ...rangeParams(range), pattern: key };
  return useApi('/contention/requests', query, range.since ? rolloutInterval : 0).data?.rollouts;
}

/** Returns the style of a part of a chart. @param {{from: number, to: number}} chart @param {number} start @param {number} end */
export function across({ from, to }, start, end) {
  const place = (/** @type {number} */ time) => 100 * Math.max(0, Math.min(1, (time - from) / (to - from)));
  return { left: `${place(start)}%`, width: `${place(end) - place(start)}%` };
}

/** Covers the plot of a chart. @param {{from: number, to: number, rollouts?: Rollout[]}} props */
export function Marks({ from, to, rollouts = [] }) {
  const incident = parseIncident(currentPage().query);
  const showsIncident = incident && incident.to >= from && incident.from <= to;
  const shown = rollouts.filter(({ at }) => at >= from && at <= to).sort((a, b) => a.at - b.at);
  // A label has the room up to the next marker. Only the first one can use the room before its marker instead.
  const markers = shown.map(({ at, program }, i) => {
    const next = shown[i + 1]?.at ?? to;
    const isBefore = i === 0 && at - from > next - at;
    const style = isBefore ? across({ from, to }, from, at) : across({ from, to }, at, next);
    const title = `New clients of ${keyText(program)} appeared at ${moment(new Date(at), new Date())}`;
    return html`<div class="rollout-mark ${isBefore ? 'before' : ''}" style=${style}>
      <small title=${title}>rollout: ${keyText(program)}</small>
    </div>`;
  });
  const shaded = showsIncident && across({ from, to }, incident.from, incident.to);
  return html`${shaded && html`<div class="incident-mark" style=${shaded}></div>`}${markers}`;
}
