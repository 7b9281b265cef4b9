// The header's choice of the time range. The address holds the range, so a link shows the same one.
import { useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { Dialog } from '../dialog.js';
import { useKeys } from '../keyboard.js';
import { currentPage, href } from '../state.js';
import { localZone, showUTC, utc, zoneLabel } from '../zone.js';
import { parseRange, presets, rangeText, shifted } from './range.js';
import { parseTyped, typedText } from './range-input.js';

/** @typedef {import('./range.js').Range} Range */

/** Returns the range that every page shows. */
export function pageRange() {
  return parseRange(currentPage().query, Date.now());
}

/** Shows the current page for another range. The browser's Back button undoes that. @param {Record<string, string>} params */
export function setPageRange(params) {
  const { path, query } = currentPage();
  const isSubject = path === '/trace' || path === '/problem';
  if (!isSubject) query.delete('id'); // an open entry would move the range back to itself after a reload
  location.hash = href(path, { ...Object.fromEntries(query), since: '', from: '', to: '', at: '', ...params });
}

export function RangePicker() {
  const range = pageRange();
  const [editing, setEditing] = useState(false);
  useKeys({ t: () => setEditing(true) });
  const move = (/** @type {-1 | 1} */ direction) => setPageRange(shifted(pageRange(), direction, Date.now()));
  const endsNow = range.to >= Date.now() || range.since !== '';
  const text = range.since ? `Last ${presets[range.since].label}` : rangeText(range, Date.now());
  return html`<div class="range" role="group" aria-label="Time range">
    <div class="segment">
      <button type="button" aria-label="Earlier" title="Earlier" onClick=${() => move(-1)}>‹</button>
      <button type="button" class="current ${range.since ? '' : 'fixed'}" aria-haspopup="dialog"
        title="Choose the time range (t)" onClick=${() => setEditing(true)}>
        <span>${text}</span> <span class="zone">${zoneLabel(new Date(range.to))}</span>
      </button>
      <button type="button" aria-label="Later" title="Later" disabled=${endsNow} onClick=${() => move(1)}>›</button>
    </div>
    ${editing && html`<${RangeDialog} range=${range} onClose=${() => setEditing(false)} />`}
  </div>`;
}

/** @param {{range: Range, onClose: () => void}} props */
function RangeDialog({ range, onClose }) {
  const [edited, setEdited] = useState(/** @type {string | null} */ (null));
  const [isRejected, setRejected] = useState(false);
  const text = edited ?? (range.since ? '' : typedText(range));
  const { params: typed, reason } = parseTyped(text, Date.now());

  /** @param {Record<string, string>} params */
  const choose = (params) => {
    setPageRange({ incident: '', ...params });
    onClose();
  };
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    if (typed) choose(typed);
    else setRejected(true);
  };
  const reading = typed
    ? `This shows ${rangeText(parseRange(new URLSearchParams(typed), Date.now()), Date.now())}.`
    : reason;
  const buttons = Object.entries(presets).map(
    ([since, { label }]) =>
      html`<button type="button" aria-pressed=${since === range.since} onClick=${() => choose({ since })}>Last ${label}</button>`,
  );
  return html`<${Dialog} title="Time range" onClose=${onClose} closedby="any">
    <form onSubmit=${submit}>
      <input name="range" aria-label="Time or range" placeholder="21:00 to 21:03" autocomplete="off"
        maxlength="1000" value=${text}
        onFocus=${(/** @type {Typed} */ event) => event.currentTarget.select()}
        onInput=${(/** @type {Typed} */ event) => setEdited(event.currentTarget.value)} />
      <button type="submit" class="primary">Show</button>
      <p class=${isRejected && !typed ? 'wrong' : 'muted'} role="status">${reading}</p>
    </form>
    <div class="presets">${buttons}</div>
    <div class="buttons">
      <div class="segment" role="group" aria-label="Time zone">
        <button type="button" aria-pressed=${!utc.value} onClick=${() => showUTC(false)}>Local (${localZone()})</button>
        <button type="button" aria-pressed=${utc.value} onClick=${() => showUTC(true)}>UTC</button>
      </div>
      <button type="button" class="quiet" onClick=${onClose}>Close</button>
    </div>
  </${Dialog}>`;
}
