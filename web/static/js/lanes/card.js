// The card at the top of a key's page: the picture of the time range.
import { useEffect, useMemo, useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { count } from '../format.js';
import { useKeys } from '../keyboard.js';
import { evidenceLink, feedState } from '../state.js';
import { useApi } from '../parts/data.js';
import { useRollouts } from '../parts/marks.js';
import { rangeParams } from '../parts/range.js';
import { setPageRange } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { Picture } from './picture.js';
import { serverTime } from './record.js';
import { frozen, scenesOf } from './scene.js';

/** @typedef {import('../parts/range.js').Range} Range */
/** @typedef {import('./scene.js').Scene} Scene */
/** @typedef {import('./recording.js').Recording} Recording */

/** How often the stored events of a range are requested, in ms. They only fill the gaps between live events. */
const storedInterval = 30000;

/** How many stored events the picture asks for. */
const storedEvents = 2000;

/** The shortest and the longest time between two frames of the picture, in ms. */
const quickestFrame = 66;
const slowestFrame = 1000;

/** After a frame, the picture rests this many times as long as the frame took, so that a slow device stays usable. */
const restFactor = 3;

/** A picture with thousands of bars gains nothing from moving smoothly. It rests this long for each, in ms. */
const restPerTurn = 0.2;

/**
 * @param {object} props
 * @param {Recording} props.recording
 * @param {Api.Key | null} props.state
 * @param {import('../timeline.js').Loaded} props.timeline the page's list, whose range is that of the page
 * @param {Content} [props.title]
 * @param {boolean} [props.startsFitted] whether it first zooms in on the holds
 */
export function LanesCard({ recording, state, timeline, title = 'Locks over time', startsFitted = true }) {
  const { range, paged } = timeline;
  const isRecorded = state !== null && recording.opened > 0;
  const listed = useRef(paged.pages.at(0)); // it stays while another list loads
  listed.current = paged.pages.at(0) ?? listed.current;
  return html`<section class="card flush key-lanes">
    ${
      isRecorded &&
      html`<${Lanes} title=${title} recording=${recording} state=${state} range=${range}
      listed=${listed.current} startsFitted=${startsFitted} />`
    }
  </section>`;
}

/**
 * @param {{title: Content, recording: Recording, state: Api.Key, range: Range, listed?: Api.Timeline,
 *   startsFitted: boolean}} props
 */
function Lanes({ title, recording, state, range, listed, startsFitted }) {
  const outages = listed?.outages ?? [];
  const query = { key: recording.key, limit: storedEvents, sample: '1', ...rangeParams(range) };
  const rollouts = useRollouts(range, recording.key);
  const [fits, setFits] = useState(startsFitted);
  const reachesPresent = range.since !== '' || range.to > serverTime();
  const round = useRef(Math.floor(performance.now() / storedInterval));
  const { data: stored } = useApi('/timeline', listed ? query : null, 0, `${feedState.value} ${round.current}`);
  // A sample is not repeated, because the server reads every hold of the range for it.
  if (reachesPresent && !stored?.sampled) round.current = Math.floor(performance.now() / storedInterval);
  useMemo(() => {
    if (!stored) return;
    recording.addBeginning(stored);
    recording.addRange(stored.events);
  }, [stored]);
  // No live event has these facts, and the list is requested more often.
  useMemo(() => recording.addStored(listed?.events.filter((event) => event.late ?? event.tries) ?? []), [listed]);

  const sceneAt = useMemo(() => scenesOf(recording), [recording]);
  const [paused, setPaused] = useState(/** @type {Scene | null} */ (null));
  const scene = paused ?? sceneAt({ range, stored, outages, fits }, serverTime());
  const togglePause = () => setPaused(paused || !range.since ? null : frozen(scene));
  useKeys({ p: togglePause });
  useEffect(() => setPaused(null), [JSON.stringify(rangeParams(range)), fits]);
  // A rounded span changes rarely, although a fitted picture grows with every frame.
  useFrames(reachesPresent && !paused ? 2 ** Math.floor(Math.log2(scene.to - scene.from)) : 0, recording);

  const hasGap = scene.gaps.length > 0;
  const pause = html`<button type="button" class="small" onClick=${togglePause}>${paused ? 'Resume' : 'Pause'}</button>`;
  const zoom = html`<button type="button" class="small" onClick=${() => setFits(!fits)}>
    ${fits ? 'Show the whole range' : 'Zoom to the holds'}
  </button>`;
  const watch = html`<button type="button" class="small" onClick=${() => setPageRange({ since: '1m', incident: '' })}>
    Watch the last minute
  </button>`;
  return html`<header>
      <h2>${title}</h2>
      <span class="muted">${scene.isFitted && 'Zoomed in on the recorded holds'}</span>
      ${scene.isFitted || !fits ? zoom : range.since !== '1m' && watch}
    </header>
    <div class="data">
      <${Picture} scene=${scene} rollouts=${rollouts}>
        ${emptyText(stored, hasGap)} ${stored && html`<${LastHold} of=${state} />`}
      <//>
    </div>
    <footer>
      <${Legend} hasGap=${hasGap} />${(range.since || paused) && pause}
      <${Caveats} recording=${recording} state=${state} scene=${scene} stored=${stored} />
    </footer>`;
}

/** Leads out of a range without holds. @param {{of: Api.Key}} props */
function LastHold({ of: { row, grants, now_ms: now = serverTime() } }) {
  if (grants.length === 0) return null;
  const end = now - grants[0].ago_ms;
  const start = end - grants[0].held_for_ms;
  return html`<a href=${evidenceLink('/key', { key: row.key }, start, end)}>Show its last hold, at <${Time} at=${start} /></a>`;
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
    ['standby', 'waiting to take over'],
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
    more((state.row.holders ?? 0) - state.holders.length, 'holder'),
  ].filter(Boolean);
  const lacksPast = completeFrom > scene.rangeFrom;
  const omitted = scene.from < recording.opened && !lacksPast ? (stored?.omitted ?? 0) : 0;
  const notes = [
    stored?.sampled &&
      'This range has too many holds to draw. The chart shows the failures and the longest holds first. Zoom in to see all.',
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
