// The entries of History.
import { html, Badge, Key } from '../ui.js';
import { wordsOf } from '../events.js';
import { duration, keyText, times } from '../format.js';
import { modeOf } from '../outcome.js';
import { currentPage, evidenceLink, href, traceLink } from '../state.js';
import { Sentence } from '../parts/controls.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { loggedAt } from './audit.js';
import { incidentOf } from './entry.js';

/** @typedef {import('./entry.js').Entry} Entry */

/** Returns the link that opens an entry on the current page. @param {string} id */
export function openLink(id) {
  const { path, query } = currentPage();
  return href(path, { ...Object.fromEntries(query), id });
}

/** Returns the link to the spans of an entry, or ''. @param {Entry} entry */
export function spansLink({ event: { trace_id: id, kind, key, token, at_ms: at } }) {
  return id ? traceLink(id, { key, token: kind === 'watched' ? '' : token, at }) : '';
}

/** Returns the link that shows an event in the chart of its key. @param {Api.PastEvent} event */
export function keyLink(event) {
  return evidenceLink('/key', { key: event.key, id: loggedAt(event.id) ? '' : event.id }, ...incidentOf(event));
}

/** The key of an event, which opens at the event's time. @param {{of: Api.PastEvent}} props */
export function KeyThen({ of: event }) {
  return event.key && html`<a href=${keyLink(event)}><${Key} of=${event.key} link=${false} /></a>`;
}

/** Returns the link to the run of an entry, or ''. @param {Entry} entry */
export function runLink({ event, run }) {
  return run ? href('/run', { key: event.key, token: event.token }) : '';
}

/** The sentence of an entry, with its details. @param {{of: Entry}} props */
export function Story({ of: { event, seq } }) {
  const { text, title } = wordsOf(event);
  return html`<div class="story"><${Sentence} text=${text || title} /></div><${Notes} of=${event} />
    ${seq && html`<div class="muted detail">${factsText(event)}</div>`}`;
}

/** What else the server says about an event. @param {{of: Api.PastEvent}} props */
export function Notes({ of: { words, outage, kind, late, pile_up: waits } }) {
  const notes = words?.notes && html`<${Sentence} text=${words.notes.join(' ')} /> `;
  const start = waits && html`Waiting began at <${Time} at=${waits.from_ms} />.`;
  const end = words?.until_ms && html`Set to end at <${Time} at=${words.until_ms} />.`;
  const cause =
    outage?.id && kind !== 'outage' && html`<a href=${href('/history', { id: outage.id })}>Show the outage</a>`;
  const repeatsLoss = kind === 'not_current' && !late?.maybe_delayed; // after an outage, the loss may have no entry
  const parts = [notes, start, end, cause].filter(Boolean);
  return html`${parts.length > 0 && html`<div class="muted detail notes">${parts}</div>`}
    <${Lateness} of=${late} quiet=${repeatsLoss} />`;
}

/** Lists the fields of a live event, which has no page. @param {Api.PastEvent} event */
function factsText(event) {
  const facts = [
    event.client && event.address,
    event.slots && modeOf(event.slots),
    event.note && `note ${keyText(event.note)}`,
    event.renewals && `renewed ${times(event.renewals)}`,
    event.cooldown_ms && `cooling down for ${duration(event.cooldown_ms)}`,
    event.token && `${event.kind === 'watched' ? 'run' : 'fencing token'} ${event.token}`,
  ];
  return facts.filter(Boolean).join(' · ');
}

/** Says how late a holder was. A possible overlap stands out. @param {{of?: Api.Late, quiet?: boolean}} props */
function Lateness({ of: late, quiet = false }) {
  const tone = late?.overlap && !quiet ? 'overlap' : 'muted';
  return late && html`<div class="detail lateness ${tone}"><${Sentence} text=${late.text} /></div>`;
}

/** @param {{of: Entry}} props */
export function Heading({ of: entry }) {
  const { title, tone = '' } = wordsOf(entry.event);
  return html`<${Badge} kind=${tone}><span class="event-title">${title}</span><//>`;
}

/** The time of an entry, which opens it. @param {Entry} entry */
function timeCell(entry) {
  const { id } = entry.event;
  const time = html`<${Time} at=${entry.at_ms} fine=${Boolean(entry.seq)} />`;
  const link = id ? openLink(id) : spansLink(entry);
  return link ? html`<a href=${link} data-entry=${id}>${time}</a>` : time;
}

/** The next step from an entry. @param {Entry} entry */
function moreCell(entry) {
  return entry.run && entry.event.kind !== 'granted' && html`<a href=${runLink(entry)}>Show run</a>`;
}

/**
 * Opens a row that was clicked beside its links, unless the user is selecting text.
 * @param {MouseEvent & {target: Element}} event
 */
export function openRow({ target }) {
  const link = /** @type {HTMLAnchorElement | null | undefined} */ (
    target.closest('tr')?.querySelector('a[data-entry]')
  );
  const control = target.closest('a, button');
  const isOpen = control === link && link?.hash === location.hash;
  if (isOpen) document.getElementById('chosen-entry')?.focus();
  if (!control && !getSelection()?.toString()) link?.click();
}

/** @param {{entries: Entry[]}} props */
export function List({ entries }) {
  const chosen = currentPage().query.get('id');
  const rows = table({
    label: 'Events',
    rows: entries,
    rowKey: ({ event, seq = '' }) => event.id || seq,
    current: ({ event }) => event.id !== '' && event.id === chosen,
    columns: [
      { name: 'Time', cell: timeCell },
      { name: 'Event', cell: (entry) => html`<${Heading} of=${entry} />` },
      { name: 'Key', kind: 'name', cell: ({ event }) => html`<${KeyThen} of=${event} />` },
      { name: 'What happened', kind: 'prose', cell: (entry) => html`<${Story} of=${entry} />` },
      { name: 'Details', kind: 'actions', from: 'tablet', cell: moreCell },
    ],
  });
  return html`<div onClick=${openRow}>${rows}</div>`;
}
