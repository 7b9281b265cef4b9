// The card at the top of a key's page: the choice of a time range, and the picture of that range.
import { useEffect, useMemo, useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { count } from '../format.js';
import { useKeys } from '../keyboard.js';
import { currentPage, feedState, replaceParams } from '../state.js';
import { useApi } from '../parts/data.js';
import { chosenRange, presets, rangeNames, rangeParams } from '../parts/range.js';
import { RangePicker } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { TimelineChart } from '../timeline.js';
import { rangeAround } from './layout.js';
import { Picture } from './picture.js';
import { serverTime } from './record.js';
import { frozen, scenesOf } from './scene.js';

/** @typedef {import('../parts/range.js').Range} Range */
/** @typedef {import('./scene.js').Scene} Scene */
/** @typedef {import('./recording.js').Recording} Recording */

/**
 * The ranges that only this picture has, by the value of the parameter "last".
 * @type {Record<string, {label: string, ms: number}>}
 */
const closeUps = {
  '10s': { label: '10 s', ms: 10000 },
  '1m': { label: '1 min', ms: 60000 },
  '5m': { label: '5 min', ms: 300000 },
};

/** The longest range that is drawn as lanes, in ms. Longer ones get a chart of the long waits. */
const longestLanes = presets['1h'].ms;

/** How often the stored events of a range are requested, in ms. They only fill the gaps between live events. */
const storedInterval = 15000;

/** How many stored events the picture asks for. */
const storedEvents = 1000;

/** The shortest and the longest time between two frames of the picture, in ms. */
const quickestFrame = 66;
const slowestFrame = 1000;

/** After a frame, the picture rests this many times as long as the frame took, so that a slow device stays usable. */
const restFactor = 3;

/** A picture with thousands of bars gains nothing from moving smoothly. It rests this long for each, in ms. */
const restPerTurn = 0.2;

/**
 * Returns the name of the close-up that the page shows, or '' if it shows its whole range. If the address names neither,
 * it is the one that includes the last grant.
 * @param {number} idle ms since that grant
 */
function closeUpOf(idle) {
  const { query } = currentPage();
  const hasRange = Object.keys(chosenRange(query)).length > 0;
  if (hasRange) return '';
  const asked = query.get('last') ?? '';
  if (Object.hasOwn(closeUps, asked)) return asked;
  return ['1m', '5m'].find((name) => idle < closeUps[name].ms) ?? '';
}

/**
 * Returns the range to show without a close-up. Unless the user has chosen one, it is fitted to the events of an unused key.
 * @param {import('../timeline.js').Loaded} timeline @param {Api.Key | null} state
 */
function wholeRange({ range, events, paged }, state) {
  const hasRange = Object.keys(chosenRange(currentPage().query)).length > 0;
  const knowsAllEvents = events.length > 0 && !paged.next && state?.queue_total === 0;
  if (hasRange || !knowsAllEvents) return range;
  const fitted = rangeAround(events);
  return fitted.to - fitted.from <= longestLanes ? fitted : range;
}

/** @param {string} last */
function showCloseUp(last) {
  const { path, query } = currentPage();
  for (const name of rangeNames) query.delete(name);
  replaceParams(path, { ...Object.fromEntries(query), last });
}

/**
 * @param {object} props
 * @param {Recording} props.recording
 * @param {Api.Key | null} props.state
 * @param {import('../timeline.js').Loaded} props.timeline the page's list, whose range is that of the page
 * @param {number} props.idle ms since the last grant
 */
export function LanesCard({ recording, state, timeline, idle }) {
  const closeUp = closeUpOf(idle);
  const now = serverTime();
  const range = closeUp
    ? { since: closeUp, from: now - closeUps[closeUp].ms, to: now, at: 0 }
    : wholeRange(timeline, state);
  const buttons = Object.entries(closeUps).map(
    ([name, { label }]) =>
      html`<button type="button" aria-pressed=${name === closeUp} onClick=${() => showCloseUp(name)}>${label}</button>`,
  );
  const listed = timeline.paged.pages.at(0);
  const isRecorded = state !== null && recording.opened > 0;
  const lanes = isRecorded && html`<${Lanes} recording=${recording} state=${state} range=${range} listed=${listed} />`;
  return html`<section class="card flush key-lanes">
    <header><h2>Locks over time</h2><${RangePicker} range=${range}>${buttons}<//></header>
    ${range.to - range.from <= longestLanes ? lanes : html`<${TimelineChart} of=${timeline} />`}
  </section>`;
}

/** @param {{recording: Recording, state: Api.Key, range: Range, listed?: Api.Timeline}} props */
function Lanes({ recording, state, range, listed }) {
  const outages = listed?.outages ?? [];
  const limit = listed?.journal ? storedEvents : undefined; // older servers reject it
  const isCloseUp = Object.hasOwn(closeUps, range.since);
  const query = { key: recording.key, limit, ...(isCloseUp ? { since: '15m' } : rangeParams(range)) };
  const reachesPresent = range.since !== '' || range.to > serverTime();
  const { data: stored } = useApi(
    '/timeline',
    listed ? query : null,
    reachesPresent ? storedInterval : 0,
    feedState.value,
  );
  useMemo(() => {
    if (!stored) return;
    recording.addBeginning(stored);
    recording.addStored(stored.events);
  }, [stored]);
  // No live event has these facts, and the list is requested more often.
  useMemo(() => recording.addStored(listed?.events.filter((event) => event.late ?? event.tries) ?? []), [listed]);

  const sceneAt = useMemo(() => scenesOf(recording), [recording]);
  const [paused, setPaused] = useState(/** @type {Scene | null} */ (null));
  const scene = paused ?? sceneAt({ range, stored, outages }, serverTime());
  const togglePause = () => setPaused(paused || !range.since ? null : frozen(scene));
  useKeys({ p: togglePause });
  // Only the user's choice of a range ends a pause. The default range also changes when the key is idle.
  const { query: params } = currentPage();
  useEffect(() => setPaused(null), [JSON.stringify(chosenRange(params)), params.get('last')]);
  useFrames(reachesPresent && !paused ? Math.round(range.to - range.from) : 0, recording);

  const hasGap = scene.gaps.length > 0;
  const pause = html`<button type="button" class="small" onClick=${togglePause}>${paused ? 'Resume' : 'Pause'}</button>`;
  return html`<div class="data">
      <${Picture} scene=${scene}>
        ${emptyText(stored, hasGap)}
      <//>
    </div>
    <footer>
      <${Legend} hasGap=${hasGap} />${(range.since || paused) && pause}
      <${Caveats} recording=${recording} state=${state} scene=${scene} stored=${stored} />
    </footer>`;
}

/** Returns the text for a picture without lanes. @param {Api.Timeline | null} stored @param {boolean} hasGap */
function emptyText(stored, hasGap) {
  if (!stored) return 'This key’s past is not loaded yet.';
  const incomplete = hasGap || stored.omitted > 0 ? ', but the record is incomplete' : '';
  return `No hold of this key is recorded in this time range${incomplete}.`;
}

/**
 * Renders the component again whenever a picture has moved by about a pixel.
 * @param {number} span what it shows in ms, or 0 @param {Recording} recording
 */
function useFrames(span, recording) {
  const [frame, setFrame] = useState(0);
  const requested = useRef(performance.now());
  const isMoving = span > 0 && !document.hidden; // the next state renders the page when it is visible again
  useEffect(() => {
    if (!isMoving) return undefined;
    const wantsCalm = matchMedia('(prefers-reduced-motion: reduce)').matches;
    const took = performance.now() - requested.current;
    const pause = Math.max(quickestFrame, span / 1000, restFactor * took, restPerTurn * recording.turns.size);
    const next = () => {
      requested.current = performance.now();
      setFrame(frame + 1);
    };
    const timer = setTimeout(next, wantsCalm ? slowestFrame : Math.min(slowestFrame, pause));
    return () => clearTimeout(timer);
  }, [isMoving, span, frame]);
}

/** @param {{hasGap: boolean}} props */
function Legend({ hasGap }) {
  const ofGaps = [
    ['unknown', 'incomplete'],
    ['unfinished', 'end not known'],
  ];
  const items = [
    ['wait', 'waiting'],
    ['hold', 'holding'],
    ['lease', 'rest of the lease'],
    ['renewal', 'renewed'],
    ['refused', 'gave up or rejected'],
    ['tries', 'failed tries'],
    ['expired', 'expired'],
    ['forced', 'released by force'],
    ['downtime', 'outage'],
    ...(hasGap ? ofGaps : []),
  ];
  return html`<ul class="legend muted">${items.map(([name, text]) => html`<li><i class=${name}></i>${text}</li>`)}</ul>`;
}

/**
 * Says what the picture leaves out, so that an empty place is never mistaken for a quiet time.
 * @param {{recording: Recording, state: Api.Key, scene: Scene, stored: Api.Timeline | null}} props
 */
function Caveats({ recording, state, scene, stored }) {
  const { completeFrom, loadedFrom } = scene;
  const showsPresent = scene.to >= scene.now;
  const hidden = [
    more(state.queue_total - state.queue.length, 'waiter'),
    more((state.row.holders ?? 0) - (state.holders?.length ?? 1), 'holder'),
  ].filter(Boolean);
  const lacksPast = completeFrom > scene.from;
  const omitted = scene.from < recording.opened && !lacksPast ? (stored?.omitted ?? 0) : 0;
  const notes = [
    lacksPast && html`Waits and holds before <${Time} at=${completeFrom} /> may be missing.`,
    loadedFrom > scene.from && html`Zoom in to load the stored events before <${Time} at=${loadedFrom} />.`,
    omitted > 0 &&
      `The server counted ${more(omitted, 'event')} around this time, but too many came at once to store them all.`,
    scene.hasHoles && 'Where the chart is hatched, bars may be missing.',
    recording.dropped > 0 &&
      html`<b data-dropped=${recording.dropped}>The server dropped ${count(recording.dropped)} events</b>${' '}
        since this page was opened, because too many came at once.`,
    showsPresent && hidden.length > 0 && `The chart leaves out ${hidden.join(' and ')}.`,
  ].filter(Boolean);
  return notes.length > 0 && html`<p class="caveats muted">${notes.map((note) => html`<span>${note} </span>`)}</p>`;
}

/** Returns a text such as "3 more waiters", or '' if there are none. @param {number} n @param {string} noun */
function more(n, noun) {
  if (n <= 0) return '';
  return `${count(n)} more ${noun}${n === 1 ? '' : 's'}`;
}
