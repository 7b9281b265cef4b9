// The picture of a key's locks over time, with one lane per client. It handles the pointer and the keyboard.
import { useLayoutEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { axisLabels, duration } from '../format.js';
import { currentPage } from '../state.js';
import { Marks } from '../parts/marks.js';
import { fixedParams } from '../parts/range.js';
import { setPageRange } from '../parts/range-picker.js';
import { LaneName, Track } from './lane.js';
import { axisOf, barsOf, labelsThatFit, timeOf, turnAt, xOf } from './layout.js';
import { openTurn, turnText } from './turn.js';

/** @typedef {import('./layout.js').Lane} Lane */
/** @typedef {import('./layout.js').Scale} Scale */
/** @typedef {import('./layout.js').Span} Span */
/** @typedef {import('./recording.js').Turn} Turn */
/** @typedef {import('./scene.js').Scene} Scene */

/** A pointer hits a bar within this distance, and has clicked rather than dragged if it moved less, in px. */
const reach = 10;

/** The shortest range that a zoom shows, in ms. */
const leastZoom = 2000;

const hint = 'Select a bar to open its trace, or drag to zoom in.';
const keyHint = 'The arrow keys select a bar. Enter opens its trace, and Z zooms in on it.';

/**
 * @param {{scene: Scene, rollouts?: import('../parts/marks.js').Rollout[], children: Content}} props
 *   The children are shown when the chart is empty.
 */
export function Picture({ scene, rollouts, children }) {
  const { lanes, spans } = scene;
  const [ground, width] = useWidth();
  const scale = { from: scene.from, to: scene.to, width };
  const [selection, select] = useState({ id: '', byKeyboard: false });
  const [dragged, setDragged] = useState(/** @type {Span | null} */ (null));
  const pressedAt = useRef(/** @type {number | null} */ (null));

  const selectedId = selection.id || (currentPage().query.get('id') ?? '');
  const isSelected = (/** @type {Turn} */ turn) => turn.id === selectedId || turn.end?.id === selectedId;
  const laneIndex = selectedId ? lanes.findIndex((lane) => lane.turns.some(isSelected)) : -1;
  const selected = lanes[laneIndex]?.turns.find(isSelected);

  const xOfPointer = (/** @type {PointerEvent} */ event) =>
    event.clientX - (ground.current?.getBoundingClientRect().left ?? 0);
  /** @param {PointerEvent} event @param {Lane} lane */
  const turnUnder = (event, lane) => {
    const time = timeOf(scale, xOfPointer(event));
    return turnAt(lane.turns, spans, time, timeOf(scale, reach) - scale.from);
  };
  /** @param {PointerEvent} event @returns {Span | null} */
  const dragOf = (event) => {
    const start = pressedAt.current;
    const end = xOfPointer(event);
    const hasMoved = start !== null && Math.abs(end - start) >= reach;
    return hasMoved ? [Math.min(start, end), Math.max(start, end)] : null;
  };
  const endDrag = () => {
    pressedAt.current = null;
    setDragged(null);
  };
  /** @param {Lane} lane */
  const pointerHandlers = (lane) => ({
    onPointerDown: (/** @type {PointerEvent} */ event) => {
      if (event.button !== 0) return;
      pressedAt.current = xOfPointer(event);
      /** @type {Element} */ (event.currentTarget).setPointerCapture(event.pointerId);
    },
    onPointerMove: (/** @type {PointerEvent} */ event) => {
      setDragged(dragOf(event));
      select({ id: turnUnder(event, lane)?.id ?? '', byKeyboard: false });
    },
    onPointerUp: (/** @type {PointerEvent} */ event) => {
      if (pressedAt.current === null) return;
      const drag = dragOf(event);
      const turn = turnUnder(event, lane);
      endDrag();
      select({ id: turn?.id ?? '', byKeyboard: false });
      if (drag) zoom(timeOf(scale, drag[0]), timeOf(scale, drag[1]));
      else if (turn) openTurn(turn);
    },
    onPointerCancel: endDrag,
    onPointerLeave: (/** @type {PointerEvent} */ event) => {
      // A finger leaves after every tap, and a resting mouse leaves when the page moves.
      if (event.pointerType === 'mouse') select((last) => (last.byKeyboard ? last : { id: '', byKeyboard: false }));
    },
  });

  /** @param {KeyboardEvent} event */
  const type = (event) => {
    const isForBrowser = event.target !== event.currentTarget || event.ctrlKey || event.metaKey || event.altKey;
    if (isForBrowser) return;
    if (selected && event.key === 'Enter') openTurn(selected);
    if (selected && event.key.toLowerCase() === 'z') zoomOn(spans(selected));
    const next = neighbor(scene, laneIndex, selected, event.key);
    if (!next) return;
    event.preventDefault();
    select({ id: next.id, byKeyboard: true });
  };

  const rows = lanes.map(
    (lane, i) => html`<div key=${lane.name} class="client-lane" data-lane=${lane.name}>
      <${LaneName} of=${lane} />
      <div class="bars ${i === laneIndex ? 'pointed' : ''}" ...${pointerHandlers(lane)}>
        <${Track} turns=${lane.turns} spans=${spans} scale=${scale} chosen=${i === laneIndex ? selected : undefined} />
      </div>
    </div>`,
  );
  const hints = html`<span class="muted for-pointer">${hint}</span><span class="muted for-keys">${keyHint}</span>`;
  return html`<div class="lanes" role="application" tabindex="0" aria-label="Waits and holds over time. ${keyHint}"
      onKeyDown=${type} onBlur=${() => select({ id: '', byKeyboard: false })}>
      <div class="ground" ref=${ground} aria-hidden="true">
        ${width > 0 && html`<${Ground} scene=${scene} scale=${scale} />`}
        <${Marks} from=${scene.from} to=${scene.to} rollouts=${rollouts} />
        ${dragged && html`<b class="dragged" style=${across(dragged)}></b>`}
      </div>
      ${lanes.length === 0 && html`<div class="no-lanes">${children}</div>`}
      ${width > 0 && rows}
    </div>
    <p class="readout" aria-live=${selection.byKeyboard ? 'polite' : 'off'}>
      ${selected ? turnText(selected, scene.isOngoing(selected)) : lanes.length > 0 && hints}
    </p>`;
}

/** Returns a ref for an element, and that element's width. @returns {[{current: HTMLElement | null}, number]} */
function useWidth() {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect }]) => setWidth(contentRect.width));
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return [element, width];
}

/**
 * Returns the turn that a key selects, or undefined if it has no such meaning. The first key selects the top lane's newest turn.
 * @param {Scene} scene @param {number} laneIndex @param {Turn | undefined} turn @param {string} key
 */
function neighbor({ lanes, spans }, laneIndex, turn, key) {
  const isMove = ['ArrowLeft', 'ArrowRight', 'ArrowUp', 'ArrowDown', 'Home', 'End'].includes(key);
  if (!isMove) return undefined;
  if (!turn) return lanes[0]?.turns.at(-1);

  const { turns } = lanes[laneIndex];
  if (key === 'Home') return turns[0];
  if (key === 'End') return turns.at(-1);
  if (key === 'ArrowLeft') return turns[turns.indexOf(turn) - 1] ?? turn;
  if (key === 'ArrowRight') return turns[turns.indexOf(turn) + 1] ?? turn;
  const lane = lanes[laneIndex + (key === 'ArrowUp' ? -1 : 1)];
  return lane ? turnAt(lane.turns, spans, turn.decided, Infinity) : turn;
}

/** Sets the page's range. @param {number} from @param {number} to */
function zoom(from, to) {
  const missing = Math.max(0, leastZoom - (to - from));
  setPageRange(fixedParams(from - missing / 2, to + missing / 2));
}

/** @param {ReturnType<Scene['spans']>} spans */
function zoomOn({ wait, hold = wait }) {
  const margin = (hold[1] - wait[0]) / 4;
  zoom(wait[0] - margin, hold[1] + margin);
}

/** @param {Span} bar in px */
function across([left, right]) {
  return { left: `${left}px`, width: `${right - left}px` };
}

/** The room that a label needs on each side of its time on the axis, in px. */
const labelMargin = 32;

/** The same for the label of an outage or an overlap. */
const bandMargin = 56;

/** The axis, and everything that is behind the bars. @param {{scene: Scene, scale: Scale}} props */
function Ground({ scene: { now, at, gaps, outages, overlaps }, scale }) {
  const present = xOf(scale, now);
  const showsPresent = present >= 0 && present <= scale.width;
  const showsLinkedTime = at >= scale.from && at <= scale.to;
  const times = axisOf(scale);
  const labelOf = (/** @type {Span} */ [left, right]) =>
    Math.max(bandMargin, Math.min((left + right) / 2, scale.width - bandMargin));
  const marked = [
    ...barsOf(scale, overlaps).map((bar) => ({ name: 'overlapping', bar, text: 'possible overlap' })),
    ...outages.flatMap(([from, to]) =>
      barsOf(scale, [[from, to]]).map((bar) => ({ name: 'outage', bar, text: `outage, ${duration(to - from)}` })),
    ),
  ];
  const bandLabels = marked.map(({ bar }) => labelOf(bar));
  const hasRoom = labelsThatFit(bandLabels, 2 * bandMargin);
  const bands = marked.map(({ name, bar, text }, i) => {
    const label = html`<span style=${{ left: `${bandLabels[i] - bar[0]}px` }}>${text}</span>`;
    return html`<b class=${name} style=${across(bar)}>${hasRoom[i] && label}</b>`;
  });
  bands.reverse(); // overlaps are drawn over outages
  const ticks = axisLabels(times).map((text, i) => {
    const x = xOf(scale, times[i]);
    const isFree = bandLabels.every((label) => Math.abs(x - label) >= bandMargin + labelMargin);
    const fits =
      isFree && x >= labelMargin && x <= scale.width - labelMargin && Math.abs(x - present) >= 1.6 * labelMargin;
    return html`<b key=${times[i]} class="tick" style=${{ left: `${x}px` }}>${fits && html`<span>${text}</span>`}</b>`;
  });
  return html`
    ${barsOf(scale, gaps).map((bar) => html`<b class="unknown" style=${across(bar)}></b>`)}
    ${showsPresent && html`<b class="future" style=${across([present, scale.width])}><span>now</span></b>`}
    ${ticks}${bands}
    ${showsLinkedTime && html`<b class="at" style=${{ left: `${xOf(scale, at)}px` }}></b>`}`;
}
