// The entries of History.
import { html, Key } from '../ui.js';
import { duration } from '../format.js';
import { href } from '../state.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { describe, headingOf } from './words.js';

/** The kinds whose entries are about a time span that begins at at_ms. */
const lastingKinds = ['outage', 'deadlock', 'node_down'];

/** Returns how far a time is from an entry, in ms. @param {Api.ActivityEntry} entry @param {number} at */
function distance({ at_ms: time, event }, at) {
  const last = time + (lastingKinds.includes(event.kind) ? event.held_for_ms : 0);
  return Math.max(0, time - event.waited_ms - at, at - last);
}

/**
 * Returns the entry that is nearest to a time. An outage wins a tie.
 * @param {Api.ActivityEntry[]} list
 * @param {number} at
 */
export function nearest(list, at) {
  const rank = (/** @type {Api.ActivityEntry} */ entry) => distance(entry, at) + (entry.topic === 'outage' ? 0 : 1);
  return list.reduce((best, entry) => (rank(entry) < rank(best) ? entry : best), list[0]);
}

/** Returns the page that says more about an entry, and its name. @param {Api.ActivityEntry} entry */
function linkOf({ event, run, at_ms: at }) {
  if (run && event.kind !== 'granted') return ['Run', href('/run', { key: event.key, token: event.token })];
  if (!event.key || event.kind === 'action') return null;
  const began = event.kind === 'deadlock' ? at : at - event.held_for_ms;
  return ['Timeline', href('/key', { key: event.key, at: String(began) })];
}

/** The sentence of an entry, with its cause and its link. @param {{of: Api.ActivityEntry}} props */
export function Story({ of: entry }) {
  const [sentence, detail] = describe(entry);
  const outage = entry.topic === 'lost' && entry.event.outage;
  const cause =
    outage &&
    html`<a href=${href('/history', { at: String(outage.from_ms) })}>
      It could not renew in the outage of ${duration(outage.to_ms - outage.from_ms)} at <${Time} at=${outage.from_ms} />
    </a>`;
  const below = cause || detail;
  return html`<div class="story">${sentence}</div>${below && html`<div class="muted detail">${below}</div>`}`;
}

/** @param {{of: Api.ActivityEntry}} props */
function Heading({ of: entry }) {
  const [name, tone] = headingOf(entry);
  return html`<span class="badge ${tone}">${name}</span>`;
}

/** @param {{of: Api.ActivityEntry}} props */
function More({ of: entry }) {
  const link = linkOf(entry);
  return link && html`<a href=${link[1]}>${link[0]}</a>`;
}

/** @param {Api.ActivityEntry} entry */
function keyOf({ event }) {
  return event.key && html`<${Key} of=${event.key} />`;
}

/** The columns of an entry beside its story, in one line. @param {{of: Api.ActivityEntry}} props */
export function Byline({ of: entry }) {
  return html`<div class="byline">
    <${Time} at=${entry.at_ms} /><${Heading} of=${entry} />${keyOf(entry)}<${More} of=${entry} />
  </div>`;
}

/** @param {{entries: Api.ActivityEntry[]}} props */
export function List({ entries }) {
  return table({
    label: 'Events',
    rows: entries,
    rowKey: ({ event }) => event.id,
    columns: [
      { name: 'Time', from: 'desktop', cell: (entry) => html`<${Time} at=${entry.at_ms} />` },
      { name: 'Event', from: 'desktop', cell: (entry) => html`<${Heading} of=${entry} />` },
      { name: 'Key', kind: 'name', from: 'desktop', cell: keyOf },
      {
        name: 'What happened',
        kind: 'prose',
        cell: (entry) => html`<${Byline} of=${entry} /><${Story} of=${entry} />`,
      },
      { name: 'Details', from: 'desktop', cell: (entry) => html`<${More} of=${entry} />` },
    ],
  });
}
