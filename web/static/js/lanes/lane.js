// One lane of the picture of a key: a client's name, and its waits, holds and lease.
import { html, ClientLink, Name } from '../ui.js';
import { count, duration, running, triesText } from '../format.js';
import { barsOf, lateSpan, marksOf, xOf } from './layout.js';

/** @typedef {import('./layout.js').Span} Span */
/** @typedef {import('./layout.js').Scale} Scale */
/** @typedef {import('./recording.js').Turn} Turn */
/** @typedef {(turn: Turn) => ReturnType<typeof import('./layout.js').spansOf>} Spans */

/** The height of a lane's drawing, and of a hold and a wait in it, in px. */
const height = 40;
const holdHeight = 22;
const waitHeight = 8;

/** The least distance between two marks of one kind, in px. */
const markRoom = 8;

/** The ends of a wait that get no cross, because it succeeded, goes on, or was unnecessary. */
const harmlessEnds = ['granted', 'waiting', 'skipped', 'paused', 'redirected'];

/** @param {{of: import('./layout.js').Lane}} props */
export function LaneName({ of: lane }) {
  const name = lane.name
    ? html`<${ClientLink} of=${lane.turns[0]}><${Name} of=${lane.name} /></${ClientLink}>`
    : html`<span>${count(lane.clients)} other clients</span>`;
  const holders = lane.holding > 1 ? `${count(lane.holding)} holding` : 'holding';
  const waiters = lane.waiting > 1 ? `${count(lane.waiting)} waiting` : 'waiting';
  const facts = [
    lane.holding > 0 && html`<b class="holding">${holders}</b>`,
    lane.waiting > 0 && html`<b class="queued">${waiters}</b>`,
    lane.name !== '' && lane.clients > 1 && html`<span>${count(lane.clients)} processes</span>`,
    lane.failedTries > 0 && html`<b class="queued">${triesText(lane.failedTries)}</b>`,
    lane.longestHold > 0 && html`<span>longest hold ${duration(lane.longestHold)}</span>`,
  ];
  return html`<div class="lane-name">${name}<div class="muted state">${facts}</div></div>`;
}

/** @param {{turns: Turn[], spans: Spans, scale: Scale, chosen?: Turn}} props */
export function Track({ turns, spans, scale, chosen }) {
  const { parts, times } = shapesOf(turns, spans);
  const holds = barsOf(scale, parts.hold);
  const waits = barsOf(scale, parts.wait);
  // If a client waits while it also holds, for example with several threads, its waits and crosses move below its holds.
  const crossesHold = times.refused.some((time) =>
    holds.some(([left, right]) => left < xOf(scale, time) && xOf(scale, time) < right),
  );
  const hasTwoRows = crossesHold || overlap(waits, holds);
  const waitY = hasTwoRows ? height : height / 2;
  const thin = (/** @type {Span} */ bar) => rectangle(bar, waitY - waitHeight / 2, waitHeight);
  const thick = (/** @type {Span} */ bar) => rectangle(bar, (height - holdHeight) / 2, holdHeight);
  const marks = (/** @type {keyof typeof times} */ name, /** @type {(x: number) => string} */ shape) =>
    path(name, marksOf(scale, times[name], markRoom), shape);
  return html`<svg class="track" width="100%" height=${hasTwoRows ? height + waitHeight : height} aria-hidden="true">
    ${path('standby', barsOf(scale, parts.standby), thin)}${path('wait', waits, thin)}
    ${path('tries', barsOf(scale, parts.tries), line)}${path('overrun', barsOf(scale, parts.late), thick)}
    ${lateTexts(scale, parts.late)}
    ${marks('unfinished', arrow)}${path('lease', barsOf(scale, parts.lease), thick)}${path('hold', holds, thick)}
    ${marks('renewal', notch)}${holdTexts(scale, parts.hold)}${leaseText(scale, parts.lease)}
    ${marks('refused', (x) => cross(x, waitY, 4))}
    ${marks('expired', (x) => cross(x, height / 2, 6))}${marks('forced', diamond)}
    ${chosen && outline(scale, spans(chosen))}
  </svg>`;
}

/**
 * Sorts what there is to draw by its kind: the spans of bars, and the times of marks.
 * @param {Turn[]} turns @param {Spans} spans
 */
function shapesOf(turns, spans) {
  /** @type {Record<'wait' | 'standby' | 'tries' | 'hold' | 'lease' | 'late', Span[]>} */
  const parts = { wait: [], standby: [], tries: [], hold: [], lease: [], late: [] };
  /** @type {Record<'renewal' | 'refused' | 'expired' | 'forced' | 'unfinished', number[]>} */
  const times = { renewal: [], refused: [], expired: [], forced: [], unfinished: [] };
  for (const turn of turns) {
    const { wait, hold, lease, isEndUnknown } = spans(turn);
    const { acquire, end } = turn;
    const wasRefused = !harmlessEnds.includes(acquire.kind) && !acquire.standby;
    const late = lateSpan(turn);
    if (late) parts.late.push(late);
    if (acquire.tries) {
      parts.tries.push(wait);
      times.refused.push(turn.queued);
    } else if (wait[1] > wait[0]) parts[acquire.standby ? 'standby' : 'wait'].push(wait);
    if (hold) parts.hold.push(hold);
    if (lease) parts.lease.push(lease);
    if (isEndUnknown) times.unfinished.push(turn.until);
    if (wasRefused) times.refused.push(turn.decided);
    if (end?.kind === 'expired' || end?.kind === 'forced') times[end.kind].push(turn.until);
    times.renewal.push(...turn.renewals);
  }
  return { parts, times };
}

/** Whether a wait and a hold share more than a narrow bar's width. @param {Span[]} waits @param {Span[]} holds */
function overlap(waits, holds) {
  return waits.some(([left, right]) =>
    holds.some((hold) => Math.min(right, hold[1]) - Math.max(left, hold[0]) > markRoom),
  );
}

/**
 * Draws all shapes of one kind as a single element, which stays cheap however many there are.
 * @template T
 * @param {string} name @param {T[]} items @param {(item: T) => string} shape
 */
function path(name, items, shape) {
  return items.length > 0 && html`<path class=${name} d=${items.map(shape).join('')} />`;
}

/**
 * A bar ends a pixel early, so that two holds in a row don't look like one.
 * @param {Span} bar @param {number} top @param {number} thickness
 */
function rectangle([left, right], top, thickness) {
  const width = (right - left - 1).toFixed(1);
  return `M${left.toFixed(1)} ${top}h${width}v${thickness}h-${width}z`;
}

/** @param {Span} bar */
function line([left, right]) {
  return `M${left.toFixed(1)} ${height / 2}H${right.toFixed(1)}`;
}

/** @param {number} x */
function arrow(x) {
  return `M${x.toFixed(1)} ${(height - holdHeight) / 2}l8 ${holdHeight / 2}l-8 ${holdHeight / 2}z`;
}

/** @param {number} x */
function notch(x) {
  return `M${x.toFixed(1)} ${(height + holdHeight) / 2 - 5}l3 5h-6z`;
}

/** @param {number} x @param {number} y @param {number} radius */
function cross(x, y, radius) {
  const size = 2 * radius;
  return `M${(x - radius).toFixed(1)} ${y - radius}l${size} ${size}m0 -${size}l-${size} ${size}`;
}

/** @param {number} x */
function diamond(x) {
  return `M${x.toFixed(1)} ${height / 2 - 8}l8 8l-8 8l-8 -8z`;
}

/** Writes their lengths on the holds that are wide enough. @param {Scale} scale @param {Span[]} holds */
function holdTexts(scale, holds) {
  const texts = [];
  let free = 0; // the holds of a semaphore overlap, but their texts must not
  for (const [from, to] of holds) {
    const left = Math.max(0, xOf(scale, from));
    const right = Math.min(scale.width, xOf(scale, to));
    const text = running(to - from);
    const room = widthOf(text);
    if (left < free || right - left < room) continue;
    texts.push(html`<text class="on-hold" x=${left + 6} y=${height / 2}>${text}</text>`);
    free = left + room;
  }
  return texts;
}

/** Says how late a holder was, where that fits beside the mark of the expiry. @param {Scale} scale @param {Span[]} spans */
function lateTexts(scale, spans) {
  return spans.map(([from, to]) => {
    const left = Math.max(0, xOf(scale, from)) + 6;
    const text = `${duration(to - from)} late`;
    const fits = Math.min(scale.width, xOf(scale, to)) - left >= widthOf(text);
    return fits && html`<text class="on-overrun" x=${left + 6} y=${height / 2}>${text}</text>`;
  });
}

/** Says when the first of a lane's leases expires. @param {Scale} scale @param {Span[]} leases */
function leaseText(scale, leases) {
  if (leases.length === 0) return null;
  const [from, to] = leases.reduce((first, lease) => (lease[1] < first[1] ? lease : first));
  const left = xOf(scale, from);
  const right = Math.min(scale.width, xOf(scale, to));
  if (left > scale.width) return null;

  const rest = running(to - from);
  const arrowIfCut = to > scale.to ? ' ›' : '';
  const choices = [`expires in ${rest}`, `${rest} left`, rest].map((choice) => choice + arrowIfCut);
  const fitsInside = (/** @type {string} */ text) => widthOf(text) <= right - left;
  const fitsBeside = (/** @type {string} */ text) => widthOf(text) <= scale.width - right;
  const text = choices.find((choice) => fitsInside(choice) || fitsBeside(choice)) ?? rest;
  const x = !fitsInside(text) && fitsBeside(text) ? right : left;
  return html`<text class="on-lease" x=${x + 6} y=${height / 2}>${text}</text>`;
}

/** Returns the room that a text on a bar needs, with its margins, in px. @param {string} text */
function widthOf(text) {
  return 7 * text.length + 12;
}

/** @param {Scale} scale @param {ReturnType<Spans>} spans */
function outline(scale, { wait, hold, lease }) {
  const [bar] = barsOf(scale, [[wait[0], (lease ?? hold ?? wait)[1]]]);
  return (
    bar && html`<rect class="chosen" x=${bar[0] - 3} y="5" width=${bar[1] - bar[0] + 5} height=${height - 10} rx="4" />`
  );
}
