// The list of History with every event, as the feed sends them. The server doesn't store ordinary ones.
import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { count } from '../format.js';
import { keptPerKind, kinds, newest } from '../events.js';
import { changeParams, currentPage, droppedListeners, eventListeners, feed, feedState } from '../state.js';
import { Command } from '../parts/controls.js';
import { Time } from '../parts/time.js';
import { liveEntry } from './entry.js';
import { NoEntries, pageFilters, passesFilters, ResultChoice } from './filters.js';
import { Gap } from './gaps.js';
import { List } from './list.js';

/** @typedef {import('./entry.js').Entry} Entry */

/** How often new events are shown, in ms. */
const redrawTime = 400;

/** The kind of the entry that stands for events which didn't arrive. No filter hides it. */
const dropped = 'dropped';

/** @param {Entry} entry */
function isWanted({ event }) {
  const result = currentPage().query.get('result');
  const texts = [event.client, event.address, event.text, event.kind, event.outcome, event.note, event.cause?.text];
  const matches = (!result || event.kind === result) && passesFilters(event.key, [...texts, event.token]);
  return matches || event.kind === dropped;
}

/** Collects the feed's events, the newest first. @param {string} key empty for all @param {boolean} renewals */
function useEvents(key, renewals) {
  const [state, setState] = useState({ since: Date.now(), entries: /** @type {Entry[]} */ ([]) });
  useEffect(() => {
    feed.subscribe({ query: null, events: true, event_key: key, renewals });
    setState({ since: Date.now(), entries: [] });

    /** @type {Entry[]} */
    const incoming = [];
    let received = 0;
    const add = (/** @type {Api.Event} */ event) =>
      incoming.push(liveEntry({ ...event, seq: String(++received) }, Date.now()));
    const addGap = (/** @type {string} */ text) => add({ kind: dropped, words: { title: 'gap', tone: 'warn', text } });
    const skip = (/** @type {number} */ n) => addGap(`${count(n)} events skipped: too many to show`);
    eventListeners.add(add);
    droppedListeners.add(skip);
    const unsubscribe = feedState.subscribe((now) => {
      if (now === 'lost') addGap('The connection was lost, so events may be missing here');
    });

    const flush = setInterval(() => {
      const batch = incoming.splice(0).reverse();
      if (batch.length > 0) setState(({ since, entries }) => ({ since, entries: newest(batch.concat(entries)) }));
    }, redrawTime);
    return () => {
      eventListeners.delete(add);
      droppedListeners.delete(skip);
      unsubscribe();
      clearInterval(flush);
    };
  }, [key, renewals]);
  return state;
}

function wantsRenewals() {
  return pageFilters().key !== '' && currentPage().query.get('renewals') === '1';
}

export function StreamChoices() {
  const renewals = wantsRenewals();
  const button = html`<button type="button" aria-pressed=${renewals} title="Long-held locks are renewed every few seconds"
    onClick=${() => changeParams({ renewals: renewals ? '' : '1' })}>Show renewals</button>`;
  return html`<${ResultChoice} of=${kinds} value=${currentPage().query.get('result') ?? ''} />
    ${pageFilters().key && button}`;
}

/** @param {{following: boolean, range: import('../parts/range.js').Range}} props */
export function Stream({ following, range }) {
  const { since, entries } = useEvents(pageFilters().key, wantsRenewals());
  const shown = useRef(entries);
  if (following) shown.current = entries;

  const inRange = (/** @type {Entry} */ { at_ms: at }) => at >= range.from && (range.since !== '' || at <= range.to);
  const wanted = shown.current.filter((entry) => inRange(entry) && isWanted(entry));
  const listed = wanted.slice(0, keptPerKind);
  const waiting = Number(entries[0]?.seq ?? 0) - Number(shown.current[0]?.seq ?? 0);
  const isCut = wanted.length > listed.length || Number(shown.current[0]?.seq ?? 0) > shown.current.length;

  const empty = html`<${NoEntries} title="No events yet">
    <p>Grants, releases, expired leases and rejected requests appear here as they happen.</p>
    <${Command} text="./ticketing run nightly-report -- sleep 30" />
  <//>`;
  const earlier = html`The server doesn’t keep ordinary events, so this list begins at <${Time} at=${since} />.`;
  return html`
    ${waiting > 0 && html`<${Gap}>Paused. Newer events: ${count(waiting)}.<//>`}
    ${listed.length === 0 ? empty : html`<${List} entries=${listed} />`}
    <${Gap}>${isCut ? `Older events are gone: this list keeps the newest ${keptPerKind}.` : earlier}<//>`;
}
