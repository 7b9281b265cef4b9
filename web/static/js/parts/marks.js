// Marks rollouts on a time chart, and shades the incident that a link points to.
import { createContext } from '../../vendor/preact.mjs';
import { useContext, useLayoutEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { keyText, moment } from '../format.js';
import { currentPage, outage } from '../state.js';
import { useApi } from './data.js';
import { textWidth } from './fit.js';
import { parseIncident, rangeParams } from './range.js';
import { rolloutGroups } from './rollouts.js';

/** @typedef {{at: number, program: string}} Rollout */

/** The times that the charts inside its provider shade, instead of the address's incident. */
export const Shaded = createContext(/** @type {{from: number, to: number}[] | null} */ (null));

/** How often rollouts are requested, in ms. */
const rolloutInterval = 60000;

/** The least width of a readable label, and the space after its text, in px. */
const labelWidth = 96;
const labelGap = 6;

/** A marker within this many px of the previous one is only a tick, because dense lines would hide the chart. */
const lineDistance = 12;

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
  const times = useContext(Shaded) ?? (incident ? [incident] : []);
  const markers = rollouts.length > 0 && html`<${Rollouts} from=${from} to=${to} rollouts=${rollouts} />`;
  const shades = times
    .filter((time) => time.to >= from && time.from <= to)
    .map((time) => html`<div class="incident-mark" style=${across({ from, to }, time.from, time.to)}></div>`);
  return html`${shades}${markers}`;
}

/** @param {Rollout} rollout */
const rolloutText = ({ at, program }) =>
  `New clients of ${keyText(program)} appeared at ${moment(new Date(at), new Date())}`;

/** @param {{from: number, to: number, rollouts: Rollout[]}} props */
function Rollouts({ rollouts, ...chart }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry.contentRect.width));
    if (box.current) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);

  const msPerPixel = (chart.to - chart.from) / Math.max(width, labelWidth);
  const lengthOf = (/** @type {string} */ label) =>
    box.current ? (textWidth(box.current, label) + labelGap) * msPerPixel : Infinity;
  const room = labelWidth * msPerPixel;
  const groups = rolloutGroups(rollouts, chart, room, lengthOf).map(({ members, label, start, end }) => {
    const indent = across({ from: start, to: end }, start, members[0].at).width;
    const lines = members.map(({ at }, i) => {
      const isCrowded = i > 0 && at - members[i - 1].at < lineDistance * msPerPixel;
      return html`<div class="rollout-mark ${isCrowded ? 'crowded' : ''}" style=${across(chart, at, at)}></div>`;
    });
    return html`${lines}
      <div class="rollout-label" style=${across(chart, start, end)}>
        <div style=${{ width: indent }}></div><small title=${members.map(rolloutText).join('\n')}>${label}</small>
      </div>`;
  });
  return html`<div class="rollouts" ref=${box}>${groups}</div>`;
}
