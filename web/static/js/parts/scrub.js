// Narrows the time range from a chart: to the time around a click, or to the range of a drag.
import { useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { moment } from '../format.js';
import { Marks } from './marks.js';
import { fixedParams } from './range.js';
import { setPageRange } from './range-picker.js';

/** A pointer that moves less than this has clicked, in px. */
const leastDrag = 6;

/** A click selects this part of the chart on each side, but at least leastMargin ms. */
const clickPart = 0.05;
const leastMargin = 1000;

/** A part of the chart, from 0 at its left edge to 1 at its right edge. @typedef {{start: number, end: number}} Selection */

/**
 * Wraps a chart. The element .scrub-area covers its plot: a chart with axes sets that element's inset in its CSS.
 * A click on an element with data-mark is left to that element.
 *
 * With the keyboard, the arrow keys move a cursor, Shift selects a range, and Enter zooms in.
 * @param {object} props
 * @param {string} props.label
 * @param {(part: number) => number} props.timeAt returns the Unix milliseconds at a part of the width
 * @param {number} [props.steps] how many key presses cross the chart
 * @param {import('./marks.js').Rollout[]} [props.rollouts]
 * @param {boolean} [props.uneven] the axis is not proportional to time, so it gets no marks
 * @param {(from: number, to: number) => void} [props.onChoose] replaces zooming in
 * @param {string} [props.class]
 * @param {Content} props.children
 */
export function Scrub({ label, timeAt, steps = 30, rollouts, uneven, onChoose, class: css = '', children }) {
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  const pressed = useRef(/** @type {{x: number, part: number} | null} */ (null));
  const [selection, select] = useState(/** @type {Selection | null} */ (null));

  /** @param {Selection} chosen */
  const open = ({ start, end }) => {
    const from = timeAt(Math.min(start, end));
    const to = timeAt(Math.max(start, end));
    const margin = to > from ? 0 : Math.max(leastMargin, clickPart * (timeAt(1) - timeAt(0)));
    if (onChoose) onChoose(from, to);
    else setPageRange(fixedParams(from - margin, to + margin));
  };
  /** @param {PointerEvent} event */
  const locate = ({ clientX, clientY }) => {
    const box = area.current?.getBoundingClientRect() ?? new DOMRect();
    const inside = clientX >= box.left && clientX <= box.right && clientY >= box.top && clientY <= box.bottom;
    return { inside, part: clamp((clientX - box.left) / box.width) };
  };
  const cancel = () => {
    pressed.current = null;
    select(null);
  };

  /** @param {PointerEvent} event */
  const press = (event) => {
    const { inside, part } = locate(event);
    if (inside && event.button === 0) pressed.current = { x: event.clientX, part };
  };
  /** @param {PointerEvent & {currentTarget: Element}} event */
  const drag = (event) => {
    if (!pressed.current || Math.abs(event.clientX - pressed.current.x) < leastDrag) return;
    event.currentTarget.setPointerCapture(event.pointerId); // the drag may end outside the chart
    select({ start: pressed.current.part, end: locate(event).part });
  };
  /** @param {PointerEvent & {target: Element}} event */
  const release = (event) => {
    const begun = pressed.current;
    cancel();
    if (!begun) return;
    const dragged = Math.abs(event.clientX - begun.x) >= leastDrag;
    if (dragged) open({ start: begun.part, end: locate(event).part });
    else if (!event.target.closest('[data-mark]')) open({ start: begun.part, end: begun.part });
  };

  const cursor = selection ?? { start: 1, end: 1 };
  /** @param {KeyboardEvent} event */
  const type = (event) => {
    const targets = { ArrowLeft: cursor.end - 1 / steps, ArrowRight: cursor.end + 1 / steps, Home: 0, End: 1 };
    if (event.key === 'Enter') open(cursor);
    if (!Object.hasOwn(targets, event.key)) return;
    event.preventDefault();
    const end = clamp(targets[/** @type {keyof typeof targets} */ (event.key)]);
    select({ start: event.shiftKey ? cursor.start : end, end });
  };

  const left = Math.min(cursor.start, cursor.end);
  const right = Math.max(cursor.start, cursor.end);
  const text = [...new Set([left, right])].map((part) => moment(new Date(timeAt(part)), new Date())).join(' to ');
  return html`<div class="scrub ${css}" onPointerDown=${press} onPointerMove=${drag} onPointerUp=${release}
    onPointerCancel=${cancel}>
    ${children}
    <div class="scrub-area" ref=${area} tabindex="0" role="slider"
      aria-label="${label}: time to show"
      aria-valuenow=${Math.round(100 * cursor.end)} aria-valuetext=${text} onKeyDown=${type} onBlur=${() => select(null)}>
      ${!uneven && html`<${Marks} from=${timeAt(0)} to=${timeAt(1)} rollouts=${rollouts} />`}
      <i class=${selection ? 'shown' : ''} style=${{ left: `${100 * left}%`, right: `${100 - 100 * right}%` }}>
        <b class=${left > 0.5 ? 'before' : ''}>${text}</b>
      </i>
    </div>
  </div>`;
}

/** @param {number} part */
function clamp(part) {
  return Math.max(0, Math.min(1, part));
}
