import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html, Title, Key, Who, Empty } from '../ui.js';
import { count, duration, times, clock, keyText, whoText } from '../format.js';
import { modeOf, resultOf } from '../outcome.js';
import { feed, eventListeners, droppedListeners, currentPage, replaceParams } from '../state.js';
import { keptPerKind, kinds, newest } from '../events.js';
import { useKeys } from '../keyboard.js';
import { managesKey, onlyMine } from '../team.js';

/** @typedef {Api.Event & {at: Date}} LiveEvent */

export function Live() {
  const key = currentPage().query.get('key') ?? '';
  const kind = currentPage().query.get('kind') ?? '';
  const mine = onlyMine();
  const renewals = key !== '' && currentPage().query.get('renewals') === '1';
  const [paused, setPaused] = useState(false);
  const [events, setEvents] = useState(/** @type {LiveEvent[]} */ ([]));
  const [buffered, setBuffered] = useState(0);
  const all = useRef(/** @type {LiveEvent[]} */ ([])); // including events while the page is paused
  const incoming = useRef(/** @type {LiveEvent[]} */ ([]));
  const isPaused = useRef(false);
  isPaused.current = paused;

  useEffect(() => {
    feed.subscribe({ query: null, events: true, event_key: key, renewals });
    all.current = [];
    setEvents([]);
    const on = (/** @type {Api.Event} */ e) => {
      const foreign = mine && e.key && !managesKey(e.key);
      if (!foreign) incoming.current.push({ ...e, at: new Date(Date.now() - (e.ago_ms ?? 0)) });
    };
    const dropped = (/** @type {number} */ n) =>
      on({
        kind: 'dropped',
        seq: `dropped ${Math.random()}`,
        ago_ms: 0,
        text: `${count(n)} events skipped: too many to show`,
      });
    eventListeners.add(on);
    droppedListeners.add(dropped);
    const flush = setInterval(() => {
      const batch = incoming.current.splice(0).reverse();
      if (batch.length > 0) all.current = newest(batch.concat(all.current));
      if (!isPaused.current) setEvents(all.current);
      setBuffered((n) => (isPaused.current ? n + batch.length : 0));
    }, 200);
    return () => {
      eventListeners.delete(on);
      droppedListeners.delete(dropped);
      clearInterval(flush);
    };
  }, [key, renewals, mine]);
  useKeys({ p: () => setPaused((p) => !p) });
  const shown = (kind ? events.filter((e) => e.kind === kind) : events).slice(0, keptPerKind);
  /** @param {Record<string, string>} params */
  const change = (params) => replaceParams('/live', { key, kind, renewals: renewals ? '1' : '', ...params });
  const setting = (/** @type {string} */ name) => (/** @type {Typed} */ e) => change({ [name]: e.currentTarget.value });
  const resume = buffered ? `Resume (${count(buffered)} new)` : 'Resume';
  const renewalsButton = html`<button type="button" aria-pressed=${renewals ? 'true' : 'false'}
    title="Long-held locks are renewed every few seconds" onClick=${() => change({ renewals: renewals ? '' : '1' })}>
    Show renewals
  </button>`;
  return html`<${Title} title="Live" question="Events as they happen">
      <button type="button" aria-pressed=${paused ? 'true' : 'false'} onClick=${() => setPaused(!paused)}>
        ${paused ? resume : 'Pause'} <kbd>p</kbd>
      </button>
    </${Title}>
    <div class="toolbar">
      <input type="search" aria-label="Filter by key" placeholder="Filter by exact key" value=${key} maxlength="128"
        spellcheck=${false} onChange=${setting('key')} />
      <select aria-label="Event type" value=${kind} onChange=${setting('kind')}>
        <option value="">All events</option>
        ${Object.keys(kinds).map((k) => html`<option value=${k}>${k.replace('_', ' ')}</option>`)}
      </select>
      ${key && renewalsButton}
      <span class="count">${paused ? 'Paused' : 'Live'}, newest first</span>
    </div>
    <div class="card flush data fill">${log(shown)}</div>`;
}

/** @param {LiveEvent[]} events */
function log(events) {
  if (events.length === 0) {
    return html`<${Empty} title="No events yet">
      <p>Grants, releases, expired leases and rejected acquires appear here.</p>
      <code class="command">./ticketing run nightly-report -- sleep 30</code>
    </${Empty}>`;
  }
  return html`<div class="events scroll" role="log" aria-live="off" aria-label="Events" tabindex="0">${events.map(line)}</div>`;
}

/** @param {LiveEvent} e */
function line(e) {
  const { name, tone, means } = resultOf(e);
  const millis = String(e.at.getMilliseconds()).padStart(3, '0');
  return html`<div class="event" key=${e.seq}>
    <span class="muted">${clock(e.at)}<span class="wide">.${millis}</span></span>
    <span class="kind ${tone}" title=${means}>${name}</span>
    <span>${e.key && html`<${Key} of=${e.key} />`}</span>
    <span class="said">${said(e)}</span>
  </div>`;
}

/** @param {Api.Event} e */
function said(e) {
  const parts = [
    resultOf(e).code,
    e.kind === 'expired' && 'lease expired',
    e.released_by && `released by ${whoText(e.released_by)}`,
    e.slots && modeOf(e.slots),
    e.note && `note ${keyText(e.note)}`,
  ].filter(Boolean);
  if (e.waited_ms) parts.push(`waited ${duration(e.waited_ms)}`);
  if (e.held_for_ms) parts.push(`held ${duration(e.held_for_ms)}`);
  if (e.renewals) parts.push(`renewed ${times(e.renewals)}`);
  if (e.cooldown_ms) parts.push(`cooling down for ${duration(e.cooldown_ms)}`);
  if (e.text) parts.push(keyText(e.text));
  return html`${(e.client || e.address) && html`<${Who} of=${e} />`}
    <span class="rest">${parts.join(' · ')}</span>
    ${e.token && html`<span class="token wider muted">token ${e.token}</span>`}`;
}
