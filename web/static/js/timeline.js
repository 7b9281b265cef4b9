// The timeline of a key or client: holders, waits and their causes.
import { useEffect } from '../vendor/hooks.mjs';
import { html, Badge, Empty, Name, Result, Who } from './ui.js';
import { duration, keyText, times, triesText } from './format.js';
import { modeOf } from './outcome.js';
import { isEnd, rowsOf } from './past.js';
import { changeParams, currentPage, href } from './state.js';
import { PatternLink } from './contention/pattern-link.js';
import { useFirst } from './contention/text.js';
import { rememberClicked } from './history/chosen.js';
import { entryOf, longWait } from './history/entry.js';
import { Gap, Gaps, ListEnd, Omitted } from './history/gaps.js';
import { Heading, keyLink, KeyThen, Notes, openLink, openRow, Story } from './history/list.js';
import { Totals } from './history/totals.js';
import { errorsIn, useHolds } from './holds/card.js';
import { Sentence } from './parts/controls.js';
import { answered } from './parts/data.js';
import { usePaged } from './parts/paged.js';
import { chosenRange, presetFor, rangeParams } from './parts/range.js';
import { pageRange } from './parts/range-picker.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';

/** @typedef {import('./past.js').Row} Row */

/** How often a timeline that reaches the present is requested, in ms. */
const interval = 3000;

/** How many rows a timeline shows at first. */
const firstRows = 10;

/** Returns the link that explains the wait before a grant. @param {string} key @param {string} token */
export function whyLink(key, token) {
  return href('/key', { key, id: `granted-${token}`, since: '' });
}

/** Returns the page's range. It widens the default range if that would miss the last grant. @param {number} idle ms since then */
export function useTimelineRange(idle) {
  const range = pageRange();
  const { query } = currentPage();
  const isDefault = Object.keys(chosenRange(query)).length === 0 && !query.has('id');
  const missesGrant = isDefault && Number.isFinite(idle) && idle > range.to - range.from;
  useEffect(() => {
    if (missesGrant) changeParams({ since: presetFor(idle) });
  }, [missesGrant]);
  return range;
}

/** @typedef {ReturnType<typeof useTimeline>} Loaded */

/**
 * Polls the past events of a key or a client.
 * @param {{key: string} | {client: string} | {match: string}} subject @param {import('./parts/range.js').Range} range
 */
export function useTimeline(subject, range) {
  const isCurrent = range.since !== '' || range.to > Date.now() - interval;
  const result = currentPage().query.get('result');
  const view = result ? { result } : { group: '1' };
  const paged = usePaged('/timeline', { ...subject, ...rangeParams(range), ...view }, isCurrent ? interval : 0);
  const holds = useHolds(subject);
  return { subject, range, isCurrent, paged, holds, events: paged.pages.flatMap((page) => page.events) };
}

/**
 * @param {{of: Loaded, held?: Api.PastEvent[], tools?: Content}} props
 * held: the grants that have not ended; tools: shown in the header
 */
export function TimelineList({ of: timeline, held = [], tools }) {
  const { subject, range, isCurrent, paged, events } = timeline;
  const key = 'key' in subject ? subject.key : '';
  const { query } = currentPage();
  const begun = paged.frozen || query.has('result') ? [] : held.filter((grant) => grant.at_ms <= range.to);
  const all = rowsOf(events, begun);
  const chosen = all.findIndex(({ first, last }) => [first.id, last.id].includes(query.get('id') ?? ''));
  const [rows, more] = useFirst(all, Math.max(firstRows, chosen + 1));

  const content = answered(paged.polled, () => {
    const [data] = paged.pages;
    const now = data.now_ms;
    const known = now - data.complete_since_ms;
    const from = range.since ? now - data.from_ms : range.from;
    const newest = html`<button type="button" class="small" onClick=${paged.showNewest}>Update</button>`;
    const nothing = known >= range.to ? 'Nothing is known about this time' : 'Nothing is listed for this time';
    const showsEnd = !more || !paged.next; // older pages are offered once the list is unfolded
    const failuresKnown = now - data.failures_complete_since_ms;
    const errors = errorsIn(timeline.holds.data);
    return html`${data.totals && html`<${Totals} of=${data.totals} errors=${errors} now=${now} />`}
      ${paged.frozen && isCurrent && html`<${Gap}>Newer entries are not loaded. ${newest}<//>`}
      <${Omitted} count=${data.omitted} />
      <${Missing} of=${data} from=${from} />
      ${rows.length === 0 ? html`<${Empty} title=${nothing} />` : html`<${Rows} of=${rows} ofClient=${!key} />`}
      ${more}
      ${showsEnd && html`<${ListEnd} paged=${paged} from=${from} known=${known} failuresKnown=${failuresKnown} />`}`;
  });
  const links = html`<${PatternLink} of=${key} />
    <a href=${href('/traces', { key })}>Traces</a>
    <a href=${href('/history', { key })}>History</a>`;
  return html`<section class="card flush timeline">
    <header><h2>Timeline</h2>${tools}<${NotGranted} /></header>
    ${content}
    <footer>
      <span class="muted">This list shows holds, failed requests, and waits of 100 ms or more.</span>
      ${key && links}
    </footer>
  </section>`;
}

/** Lists only the requests that ended without their lock, which newer holds can push off the first page. */
function NotGranted() {
  const isChosen = currentPage().query.get('result') === 'not_granted';
  const toggle = () => changeParams({ result: isChosen ? '' : 'not_granted' });
  return html`<label class="check more">
    <input type="checkbox" checked=${isChosen} onChange=${toggle} /> Show only requests that weren’t granted
  </label>`;
}

/** Says which holds and failed tries a timeline may lack. @param {{of: Api.Timeline, from: number}} props */
function Missing({ of: { gaps, tries_missing_until_ms: triesKnown }, from }) {
  return html`<${Gaps} of=${gaps} from=${from} what="Holds" />
    ${triesKnown && html`<${Gap}>Failed tries may be missing before <${Time} at=${triesKnown} />.<//>`}`;
}

/** Returns the link that opens an event: on its key's page, or in History if it has no key. @param {Api.PastEvent} event */
function linkTo(event) {
  if (currentPage().path === '/key') return openLink(event.id);
  return event.key ? keyLink(event) : href('/history', { id: event.id });
}

/** @param {{of: Row[], ofClient: boolean}} props */
function Rows({ of: rows, ofClient }) {
  const chosen = currentPage().query.get('id');
  const list = table({
    label: 'Timeline',
    box: { class: 'entries' },
    rows,
    rowKey: ({ first }) => first.id,
    current: ({ first, last }) => first.id === chosen || last.id === chosen,
    columns: [
      { name: 'Time', cell: timeCell },
      { name: ofClient ? 'Key' : 'Client', kind: 'prose', cell: (row) => subjectCell(row, ofClient) },
      currentPage().path === '/keys' && {
        name: 'Client',
        kind: 'name',
        from: 'tablet',
        cell: ({ first }) => html`<${Who} of=${first} brief />`,
      },
      { name: 'Held for', kind: 'num', from: 'tablet', cell: heldCell },
      { name: 'Result', cell: resultCell },
    ],
  });
  return html`<div onClick=${openRow}>${list}</div>`;
}

/** A long wait is what people ask about. Without one, the end says more. @param {Row} row */
function timeCell({ first, last, at }) {
  const event = first.waited_ms >= longWait && !last.late ? first : last;
  return html`<a href=${linkTo(event)} data-entry=${event.id}
    onClick=${() => rememberClicked(event)}><${Time} at=${at} /></a>`;
}

/** @param {Row} row @param {boolean} ofClient */
function subjectCell({ first, last, overlapped }, ofClient) {
  const hasNoClient = first.pile_up || !first.key || first.kind === 'action' || first.kind === 'cooldown_ended';
  if (hasNoClient) return html`<${Story} of=${entryOf(first)} />`;

  const lateHolder = overlapped && keyText(overlapped.client || overlapped.address);
  const note = first.note ?? last.note;
  const piledFor = first.pile_up_wait_ms && `${duration(first.pile_up_wait_ms)} `;
  const wait = first.words?.wait;
  const tone = first.waited_ms >= longWait && !first.standby ? '' : 'muted';
  return html`${ofClient ? html`<${KeyThen} of=${last} />` : html`<${Who} of=${first} brief />`}
    ${wait && html`<div class="waited detail ${tone}"><${Sentence} text=${wait} /></div>`}
    ${last.source && html`<div class="muted detail">acquired in <code>${keyText(last.source)}</code></div>`}
    ${last.renewals > 0 && html`<div class="muted detail">renewed ${times(last.renewals)}</div>`}
    <${Notes} of=${last} />
    ${lateHolder && html`<div class="detail overlapped">may have overlapped with ${lateHolder}</div>`}
    ${first.pile_up_id && html`<div class="piled detail">waited ${piledFor}in a queue</div>`}
    ${note && html`<div class="muted detail"><${Name} of=${note} /></div>`}`;
}

/** @param {Row} row */
function heldCell({ last, held }) {
  if (held) return html`<span class="muted">until now</span>`;
  if (last.kind === 'watched') return html`<span class="muted">no lock</span>`;
  return isEnd(last) && duration(last.held_for_ms);
}

/** @param {Row} row */
function resultCell({ first, last, held }) {
  if (first.pile_up) return html`<a href=${linkTo(first)}><${Heading} of=${entryOf(first)} /></a>`;
  if (first.tries) return html`<span class="kind warn tried">${triesText(first.tries.count)}</span>`;
  const result = held ? html`<${Badge} kind="accent">holds it</${Badge}>` : html`<${Result} of=${last} />`;
  return html`${result}
    ${last.slots && html` <div class="muted detail">${modeOf(last.slots)}</div>`}
    ${last.cooldown_ms && html`<div class="muted cooled">cooldown <span>${duration(last.cooldown_ms)}</span></div>`}`;
}
