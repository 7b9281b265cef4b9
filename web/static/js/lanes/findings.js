// The conclusion above a key's picture: what went wrong in its range, and the longest hold and wait. Each zooms in on its time.
import { useMemo } from '../../vendor/hooks.mjs';
import { html, Name } from '../ui.js';
import { count, duration, moment, programOf } from '../format.js';
import { evidenceLink } from '../state.js';
import { troublesOf } from './troubles.js';

/** @typedef {import('./recording.js').Turn} Turn */
/** @typedef {import('./troubles.js').Finding} Finding */

/** The history doesn't record shorter waits, in ms. */
const leastWait = 100;

/** @param {'hold' | 'wait'} noun @param {Turn[]} turns @param {(turn: Turn) => Finding['span']} spanOf @returns {Finding[]} */
function longestOf(noun, turns, spanOf) {
  if (turns.length === 0) return [];
  const lengthOf = (/** @type {Turn} */ turn) => spanOf(turn)[1] - spanOf(turn)[0];
  const longest = turns.reduce((a, b) => (lengthOf(b) > lengthOf(a) ? b : a));
  const { id } = noun === 'hold' ? (longest.end ?? longest.acquire) : longest.acquire;
  return [{ title: `Longest ${noun} ${duration(lengthOf(longest))}`, turns: [longest], span: spanOf(longest), id }];
}

/** @param {Turn} turn */
const wasPrompt = ({ token, acquire }) => token !== '' && acquire.waited_ms < leastWait;

/** @param {Finding} finding if it has an id, the link also opens that event */
function tile({ title, tone = '', turns, span, id = '' }) {
  const processes = [...new Set(turns.map(({ client, address }) => client || address))];
  const clients = processes.length === 1 ? processes : [...new Set(processes.map(programOf))];
  const times = new Set(span.map((time) => moment(new Date(time), new Date())));
  return html`<a class=${tone} href=${evidenceLink('/key', { key: turns[0].acquire.key, id }, ...span)}>
    <b>${title}</b>
    <${Name} of=${clients.length === 1 ? clients[0] : `${count(clients.length)} clients`} />
    <span>${[...times].join(' to ')}</span>
  </a>`;
}

/** @param {import('./scene.js').Scene} scene */
function calmText({ isComplete, isChartComplete }) {
  if (isComplete) return `Every recorded request got its lock in ${duration(leastWait)}.`;
  if (isChartComplete) return 'The record is complete for the time in the chart, but not for the whole range.';
  return 'The record of this range is incomplete.';
}

/** @param {{scene: import('./scene.js').Scene, until: number, isLoaded: boolean}} props */
export function Findings({ scene, until, isLoaded }) {
  const { lanes } = scene;
  const findings = useMemo(() => {
    const turns = lanes.flatMap((lane) => lane.turns);
    const holds = turns.filter((turn) => turn.token);
    const waits = turns.filter(({ acquire }) => acquire.waited_ms >= leastWait && !acquire.standby);
    return [
      ...troublesOf(turns, until),
      ...longestOf('hold', holds, (turn) => [turn.decided, turn.until]),
      ...longestOf('wait', waits, (turn) => [turn.queued, turn.decided]),
    ];
  }, [lanes, until]);
  if (findings.length === 0) return null;
  const hasOnlyHolds = findings.length === 1 && lanes.every((lane) => lane.turns.every(wasPrompt));
  const calm = html`<div>
    <b>No recorded waits</b>
    ${calmText(scene)}
  </div>`;
  return html`<div class="key-findings" aria-busy=${!isLoaded}>${findings.map(tile)}${hasOnlyHolds && calm}</div>`;
}
