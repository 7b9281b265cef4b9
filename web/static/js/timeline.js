// The timeline of a key or client: holders, waits and their reasons.
import { useEffect, useRef, useState } from '../vendor/hooks.mjs';
import { html, Answer, Badge, Empty, Key, Name, Result, Who, usePoll } from './ui.js';
import { get, Problem } from './api.js';
import { duration, keyText, moment, whoText } from './format.js';
import { modeOf, resultOf } from './outcome.js';
import { entries, longWait, matchDistance, nearest, rangeOf } from './past.js';
import { href, currentPage, notify, replaceParams } from './state.js';
import { Totals } from './history/totals.js';
import { Picture } from './picture.js';

/** @typedef {import('./past.js').Entry} Entry */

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
  const url = `/timeline?${new URLSearchParams({ ...of, since })}`;
  const answer = usePoll(url, 3000);
  const [pages, setPages] = useState(/** @type {{data: any, now: number}[]} */ ([])); // older events; while any are loaded, the timeline doesn't update
  useEffect(() => setPages([]), [url]);
  const loaded =
    pages.length > 0 || !answer.data
      ? pages
      : [{ data: answer.data, now: Date.now() - (performance.now() - answer.at) }];
  const next = loaded[loaded.length - 1]?.data.next;
  /** @param {{data: any, now: number}[]} shown @param {string} before */
  const load = async (shown, before) => {
    try {
      const data = await get(`${url}&before=${before}`);
      setPages([...shown, { data, now: Date.now() }]);
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      notify(err.message, true);
    }
  };
  const now = loaded[0]?.now;
  const events = loaded.flatMap((p) =>
    p.data.events.map((/** @type {any} */ e) => ({ ...e, ago_ms: e.ago_ms + now - p.now })),
  );
  const list = entries(events, now, pages.length > 0 ? [] : held);
  const chosen = at ? nearest(list, at) : null;
  const missing = next ? now - events[events.length - 1].ago_ms - at : 0; // how much older the linked entry is than the first page
  useEffect(() => {
    if (at && !chosen && missing > 0 && pages.length === 0)
      load([], String(Number(next) - 1000 * Math.round(missing - matchDistance)));
  }, [at, missing > 0, pages.length]);

  const view = Object.fromEntries(query);
  return html`<section class="card flush"><header><h2>Timeline</h2>
      <div class="segment" role="group" aria-label="Time range">${Object.entries(names).map(([id, text]) => html`<button type="button" aria-pressed=${since === id ? 'true' : 'false'} onClick=${() => replaceParams(path, { ...view, since: id })}>${text}</button>`)}</div>
      ${pages.length > 0 && html`<button type="button" class="small" onClick=${() => setPages([])}>Back to now</button>`}
      ${'key' in of && html`<a class="more" href=${`#/traces?${new URLSearchParams(of)}`}>Traces of this key</a>`}</header>
    <${Answer} of=${answer}>${() => html`
      ${
        at > 0 &&
        (chosen
          ? html`<${Why} of=${chosen}/>`
          : html`<p class="why muted">No entry is listed at ${moment(new Date(at), new Date())}: short waits are kept only for the last 16 holders.${' '}
        <a href=${historyLink(at, 'key' in of ? of.key : '')}>Show this time in History</a></p>`)
      }
      ${'key' in of && html`<${Picture} list=${list} of=${answer.data} now=${now} lockKey=${of.key} chosen=${chosen} onChoose=${(/** @type {Entry} */ e) => replaceParams(path, { ...view, at: String(Math.round(e.at)) })}/>`}
      ${answer.data.totals && html`<${Totals} of=${answer.data.totals} now=${Date.now() - (performance.now() - answer.at)}/>`}
      ${list.length === 0 ? html`<${Empty} title="No events in this time"/>` : html`<${Table} list=${list} chosen=${chosen} keys=${!('key' in of)}/>`}
      <footer>${next ? html`<button type="button" class="small" onClick=${() => load(loaded, next)}>Show older</button>` : coverage(answer.data, now)}</footer>`}</${Answer}></section>`;
}

/** @param {any} d @param {number} now */
function coverage(d, now) {
  const missing =
    d.complete_since_ms < d.from_ms &&
    ` Events from before ${moment(new Date(now - d.complete_since_ms), new Date())} may be missing.`;
  return html`<span class="muted">Waits of a second or more, failures, and the last 16 holders of each key. Other grants are only counted.${missing}</span>`;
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

/** Explains why an acquire waited, and its result. @param {{of: Entry, children?: any}} props */
export function Why({ of: e, children }) {
  const holder = e.holder ? html`<b><${Who} of=${e.holder} brief/></b>` : 'another client';
  const by = e.holder?.cooling ? html`the key was cooling down after ${holder}` : html`${holder} held the lock`;
  const from = moment(new Date(e.at - e.waited), new Date()),
    to = moment(new Date(e.at), new Date());
  const granted = e.kind === 'granted' || e.kind === 'reclaimed' || endings[e.kind];
  const who = html`<b><${Who} of=${e} brief/></b>`;
  const waited = html`<b>${duration(e.waited)}</b>`;
  const { name, code, means, tone } = resultOf(e);
  const ending = e.released_by ? `another client released it: ${whoText(e.released_by)}` : endings[e.kind];
  return html`<div class="why" role="status"><p>
      ${
        granted
          ? e.waited >= longWait || (e.waited > 0 && e.holder)
            ? html`${who} waited ${waited} because ${by}.`
            : html`${who} got the lock without a long wait.`
          : failures[e.kind] && e.waited > 0
            ? html`${who} ${failures[e.kind]} ${waited}${e.text && ` (${keyText(e.text)})`}, while ${by}.`
            : e.kind === 'cooldown_ended'
              ? 'An operator ended the cooldown.'
              : html`${who}: ${e.kind.replace('_', ' ')}${e.text && `, ${keyText(e.text)}`}.`
      }</p>
    ${(e.outcome || means) && html`<p>${e.outcome && html`Result: <span class="kind ${tone}">${name}</span>${code && `, ${code}`}. `}${means}</p>`}
    ${e.slots && html`<p>Mode: ${modeOf(e.slots)}.${e.waited >= longWait && ' It also had to wait for all earlier waiters.'}</p>`}${e.note && html`<p>Note: <${Name} of=${e.note} whole/></p>`}
    <p class="muted">${e.waited >= longWait ? `It waited from ${from} to ${to}. ` : `At ${to}. `}
      ${granted && (e.until || endings[e.kind]) && `Then it held the lock${e.until ? ` for ${duration(e.until - e.at)}` : ''}${ending ? ` and ${ending}` : ''}. `}${e.cooldown && `A cooldown of ${duration(e.cooldown)} followed. `}${e.token && html`${e.slots ? 'Token' : 'Fencing token'} <span class="mono">${e.token}</span>.`} ${children}</p></div>`;
}

/** @param {{list: Entry[], chosen: Entry | null, keys: boolean}} props keys: whether to show the key instead of the client */
function Table({ list, chosen, keys }) {
  const box = useRef(/** @type {HTMLDivElement | null} */ (null));
  useEffect(() => {
    // scrolls only the table, not the page
    const row = /** @type {HTMLElement | null | undefined} */ (box.current?.querySelector('tr[aria-current]'));
    if (box.current && row) box.current.scrollTop = row.offsetTop - box.current.clientHeight / 2;
  }, [chosen?.id]);
  return html`<div class="scroll entries" ref=${box} tabindex="0"><table><thead><tr><th scope="col">Time</th><th scope="col">${keys ? 'Key' : 'Client'}</th><th scope="col" class="wider">Waited</th><th scope="col" class="num wide">Held for</th><th scope="col">Result</th></tr></thead>
    <tbody>${list.map(
      (e) => html`<tr class="row" key=${e.id} aria-current=${e === chosen ? 'true' : undefined}>
      <td class="mono">${e.key ? html`<a href=${whyLink(e.key, e.at)} title="Why did it wait?">${moment(new Date(e.at), new Date())}</a>` : moment(new Date(e.at), new Date())}</td>
      ${
        e.key
          ? html`<td class="of-key">${keys ? html`<${Key} of=${e.key}/>` : e.kind === 'action' || e.kind === 'cooldown_ended' ? html`<a href=${historyLink(e.at, e.key)}>an operator: who and why</a>` : html`<${Who} of=${e} brief/>`}${e.note && html`<div class="muted detail"><${Name} of=${e.note}/></div>`}
        ${e.released_by && html`<div class="releaser detail"><span class="late">released by</span> <${Who} of=${e.released_by} brief=${e.released_by.client !== e.client}/></div>`}<div class="narrow early">${waited(e)}</div></td><td class="waited wider">${waited(e)}</td>
        <td class="num wide">${e.kind === 'held' ? html`<span class="muted">until now</span>` : e.until ? duration(e.until - e.at) : '–'}</td>`
          : html`<td class="prose">${e.kind === 'leader' && 'New leader: '}${keyText(e.text)}</td><td class="wider"></td><td class="wide"></td>`
      }
      <td>${e.kind === 'held' ? html`<${Badge} kind="accent">holds it</${Badge}>` : html`<${Result} of=${e}/>`}${e.slots && html` <span class="muted detail">${modeOf(e.slots)}</span>`}${e.cooldown && html`<div class="muted cooled">cooldown <span>${duration(e.cooldown)}</span></div>`}</td></tr>`,
    )}</tbody></table></div>`;
}

/** @param {Entry} e */
function waited(e) {
  if (!e.waited) return html`<span class="muted">–</span>`;
  const time =
    e.waited < longWait ? html`<span class="muted">${duration(e.waited)}</span>` : html`<b>${duration(e.waited)}</b>`;
  return html`${time}${e.holder && html` <span class="muted">for</span> ${e.holder.cooling ? 'the cooldown' : html`<${Who} of=${e.holder} brief/>`}`}`;
}
