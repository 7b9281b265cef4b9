// The timeline of a key or client: holders, waits and their reasons.
import { useEffect, useRef, useState } from '../vendor/hooks.mjs';
import { html, Badge, Empty, Key, Name, Result, Who } from './ui.js';
import { get, Problem } from './api.js';
import { duration, keyText, moment, whoText } from './format.js';
import { modeOf, resultOf } from './outcome.js';
import { entries, longWait, matchDistance, nearest, rangeOf } from './past.js';
import { href, currentPage, notify, replaceParams } from './state.js';
import { Totals } from './history/totals.js';
import { answered, arrival, useApi } from './parts/data.js';
import { table } from './parts/table.js';
import { Picture } from './picture.js';

/** @typedef {import('./past.js').Entry} Entry */
/** @typedef {{data: Api.Timeline, now: number}} Page a response, and when it arrived by Date.now() */

/** @type {Record<string, string>} */
const names = { '15m': '15 min', '1h': '1 h', '24h': '24 h', '7d': '7 d', '30d': '30 d' };

/**
 * Returns the link that explains a wait.
 * @param {string} key @param {number} at when the wait ended, by Date.now()
 */
export function whyLink(key, at) {
  return href('/key', { key, at: String(Math.round(at)) });
}

/** @param {number} at by Date.now() @param {string} key */
function historyLink(at, key) {
  return href('/history', { key, at: String(Math.round(at)) });
}

/**
 * @param {{of: {key: string} | {client: string}, held?: Entry[], idle?: number}} props
 * held: the grants that have not ended; idle: ms since the last grant, which the default range includes
 */
export function Timeline({ of, held = [], idle = 0 }) {
  const { path, query } = currentPage();
  const at = Number(query.get('at'));
  const since = query.get('since') ?? (at ? rangeOf(Date.now() - at) : rangeOf(Math.max(idle, 900e3)));
  const asked = { ...of, since };
  const answer = useApi('/timeline', asked, 3000);
  // Older events. While any are loaded, the timeline doesn't update.
  const [pages, setPages] = useState(/** @type {Page[]} */ ([]));
  useEffect(() => setPages([]), [JSON.stringify(asked)]);
  const loaded = pages.length > 0 || !answer.data ? pages : [{ data: answer.data, now: arrival(answer.at) }];
  const next = loaded[loaded.length - 1]?.data.next;
  /** @param {Page[]} shown @param {string} before */
  const load = async (shown, before) => {
    try {
      const data = await get('/timeline', { ...asked, before });
      setPages([...shown, { data, now: Date.now() }]);
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      notify(err.message, true);
    }
  };
  const now = loaded[0]?.now;
  const events = loaded.flatMap((p) => p.data.events.map((e) => ({ ...e, ago_ms: e.ago_ms + now - p.now })));
  const list = entries(events, now, pages.length > 0 ? [] : held);
  const chosen = at ? nearest(list, at) : null;
  // How much older the linked entry is than the first page.
  const missing = next ? now - events[events.length - 1].ago_ms - at : 0;
  useEffect(() => {
    if (at && !chosen && missing > 0 && pages.length === 0)
      load([], String(Number(next) - 1000 * Math.round(missing - matchDistance)));
  }, [at, missing > 0, pages.length]);

  /** @param {Record<string, string>} params */
  const change = (params) => replaceParams(path, { ...Object.fromEntries(query), ...params });
  const choose = (/** @type {Entry} */ e) => change({ at: String(Math.round(e.at)) });
  const ranges = Object.entries(names).map(
    ([id, text]) => html`<button type="button" aria-pressed=${since === id ? 'true' : 'false'}
      onClick=${() => change({ since: id })}>${text}</button>`,
  );
  const isOfKey = 'key' in of;
  const key = isOfKey ? of.key : '';
  const explanation = chosen ? html`<${Why} of=${chosen} />` : html`<${NotListed} at=${at} lockKey=${key} />`;
  const rows = html`<${Entries} list=${list} chosen=${chosen} keys=${!isOfKey} />`;
  const older = html`<button type="button" class="small" onClick=${() => load(loaded, next)}>Show older</button>`;
  const content = answered(
    answer,
    (data) => html`${at > 0 && explanation}
      ${isOfKey && html`<${Picture} list=${list} of=${data} now=${now} lockKey=${key} chosen=${chosen} onChoose=${choose} />`}
      ${data.totals && html`<${Totals} of=${data.totals} now=${arrival(answer.at)} />`}
      ${list.length === 0 ? html`<${Empty} title="No events in this time" />` : rows}
      <footer>${next ? older : coverage(data, now)}</footer>`,
  );
  return html`<section class="card flush">
    <header>
      <h2>Timeline</h2>
      <div class="segment" role="group" aria-label="Time range">${ranges}</div>
      ${pages.length > 0 && html`<button type="button" class="small" onClick=${() => setPages([])}>Back to now</button>`}
      ${isOfKey && html`<a class="more" href=${href('/traces', { key })}>Traces of this key</a>`}
    </header>
    ${content}
  </section>`;
}

/** @param {{at: number, lockKey: string}} props */
function NotListed({ at, lockKey }) {
  return html`<p class="why muted">
    No entry is listed at ${moment(new Date(at), new Date())}: short waits are kept only for the last 16 holders.${' '}
    <a href=${historyLink(at, lockKey)}>Show this time in History</a>
  </p>`;
}

/** @param {Api.Timeline} d @param {number} now */
function coverage(d, now) {
  const missing =
    d.complete_since_ms < d.from_ms &&
    ` Events from before ${moment(new Date(now - d.complete_since_ms), new Date())} may be missing.`;
  return html`<span class="muted">
    Waits of a second or more, failures, and the last 16 holders of each key. Other grants are only counted.${missing}
  </span>`;
}

/** @type {Record<string, string>} */
const endings = {
  held: 'still holds it',
  released: 'released it',
  expired: 'lost it: its lease expired without a renewal',
  forced: 'lost it: an operator released it by force',
};

/** @type {Record<string, string>} */
const failures = {
  timeout: 'gave up after',
  cancelled: 'stopped waiting after',
  disconnected: 'disconnected after',
  busy: 'was rejected as busy after',
  unknown: 'got no clear result after',
  interrupted: 'had to send its acquire again after',
  skipped: 'was skipped after',
  rejected: 'was rejected after',
};

/** @param {Entry} e */
const wasGranted = (e) => e.kind === 'granted' || e.kind === 'reclaimed' || e.kind in endings;

/** Explains why an acquire waited, and its result. @param {{of: Entry, children?: Content}} props */
export function Why({ of: e, children }) {
  const { name, code, means, tone } = resultOf(e);
  const result = e.outcome && html`Result: <span class="kind ${tone}">${name}</span>${code && `, ${code}`}. `;

  const waitedLong = e.waited >= longWait;
  const from = moment(new Date(e.at - e.waited), new Date());
  const to = moment(new Date(e.at), new Date());
  const when = waitedLong ? `It waited from ${from} to ${to}. ` : `At ${to}. `;
  const cooldown = e.cooldown && `A cooldown of ${duration(e.cooldown)} followed. `;
  const token = e.token && html`${e.slots ? 'Token' : 'Fencing token'} <span class="mono">${e.token}</span>.`;
  return html`<div class="why" role="status">
    <p>${cause(e)}</p>
    ${(result || means) && html`<p>${result}${means}</p>`}
    ${e.slots && html`<p>Mode: ${modeOf(e.slots)}.${waitedLong && ' It also had to wait for all earlier waiters.'}</p>`}
    ${e.note && html`<p>Note: <${Name} of=${e.note} whole /></p>`}
    <p class="muted">${when}${holdText(e)}${cooldown}${token} ${children}</p>
  </div>`;
}

/** Returns the sentence that says who waited, and for whom. @param {Entry} e */
function cause(e) {
  const who = html`<b><${Who} of=${e} brief /></b>`;
  const time = html`<b>${duration(e.waited)}</b>`;
  const holder = e.holder ? html`<b><${Who} of=${e.holder} brief /></b>` : 'another client';
  const by = e.holder?.cooling ? html`the key was cooling down after ${holder}` : html`${holder} held the lock`;
  if (wasGranted(e)) {
    const hasCause = e.waited >= longWait || (e.waited > 0 && e.holder);
    return hasCause ? html`${who} waited ${time} because ${by}.` : html`${who} got the lock without a long wait.`;
  }
  const failure = failures[e.kind];
  if (failure && e.waited > 0) return html`${who} ${failure} ${time}${e.text && ` (${keyText(e.text)})`}, while ${by}.`;
  if (e.kind === 'cooldown_ended') return 'An operator ended the cooldown.';
  return html`${who}: ${e.kind.replace('_', ' ')}${e.text && `, ${keyText(e.text)}`}.`;
}

/** Returns the sentence about the time after the grant, if that is known. @param {Entry} e */
function holdText(e) {
  const isKnown = wasGranted(e) && (e.until || endings[e.kind]);
  if (!isKnown) return '';
  const length = e.until ? ` for ${duration(e.until - e.at)}` : '';
  const ending = e.released_by ? `another client released it: ${whoText(e.released_by)}` : endings[e.kind];
  return `Then it held the lock${length}${ending ? ` and ${ending}` : ''}. `;
}

/**
 * An entry without a key affects all keys, and has only a text.
 * @param {{list: Entry[], chosen: Entry | null, keys: boolean}} props keys: whether to show the key instead of the client
 */
function Entries({ list, chosen, keys }) {
  const box = useRef(/** @type {HTMLDivElement | null} */ (null));
  useEffect(() => {
    // scrolls only the table, not the page
    const row = /** @type {HTMLElement | null | undefined} */ (box.current?.querySelector('tr[aria-current]'));
    if (box.current && row) box.current.scrollTop = row.offsetTop - box.current.clientHeight / 2;
  }, [chosen?.id]);
  return table({
    label: 'Timeline',
    box: { class: 'entries', ref: box },
    rows: list,
    rowKey: (e) => e.id,
    current: (e) => e === chosen,
    columns: [
      { name: 'Time', class: 'mono', cell: timeCell },
      { name: keys ? 'Key' : 'Client', class: (e) => (e.key ? 'of-key' : 'prose'), cell: (e) => subjectCell(e, keys) },
      { name: 'Waited', from: 'desktop', class: 'waited', cell: (e) => e.key && waited(e) },
      { name: 'Held for', kind: 'num', from: 'tablet', cell: (e) => e.key && heldFor(e) },
      { name: 'Result', cell: resultCell },
    ],
  });
}

/** @param {Entry} e */
function timeCell(e) {
  const time = moment(new Date(e.at), new Date());
  return e.key ? html`<a href=${whyLink(e.key, e.at)} title="Why did it wait?">${time}</a>` : time;
}

/** @param {Entry} e @param {boolean} keys */
function subjectCell(e, keys) {
  if (!e.key) return `${e.kind === 'leader' ? 'New leader: ' : ''}${keyText(e.text)}`;
  const releaser =
    e.released_by &&
    html`<div class="releaser detail">
      <span class="late">released by</span> <${Who} of=${e.released_by} brief=${e.released_by.client !== e.client} />
    </div>`;
  return html`${keys ? html`<${Key} of=${e.key} />` : actor(e)}
    ${e.note && html`<div class="muted detail"><${Name} of=${e.note} /></div>`}
    ${releaser}
    <div class="narrow early">${waited(e)}</div>`;
}

/** @param {Entry} e */
function actor(e) {
  const isOperator = e.kind === 'action' || e.kind === 'cooldown_ended';
  if (isOperator) return html`<a href=${historyLink(e.at, e.key)}>an operator: who and why</a>`;
  return html`<${Who} of=${e} brief />`;
}

/** @param {Entry} e */
function waited(e) {
  if (!e.waited) return html`<span class="muted">–</span>`;
  const time =
    e.waited < longWait ? html`<span class="muted">${duration(e.waited)}</span>` : html`<b>${duration(e.waited)}</b>`;
  if (!e.holder) return time;
  const holder = e.holder.cooling ? 'the cooldown' : html`<${Who} of=${e.holder} brief />`;
  return html`${time} <span class="muted">for</span> ${holder}`;
}

/** @param {Entry} e */
function heldFor(e) {
  if (e.kind === 'held') return html`<span class="muted">until now</span>`;
  return e.until ? duration(e.until - e.at) : '–';
}

/** @param {Entry} e */
function resultCell(e) {
  return html`${e.kind === 'held' ? html`<${Badge} kind="accent">holds it</${Badge}>` : html`<${Result} of=${e} />`}
    ${e.slots && html` <span class="muted detail">${modeOf(e.slots)}</span>`}
    ${e.cooldown && html`<div class="muted cooled">cooldown <span>${duration(e.cooldown)}</span></div>`}`;
}
