// Components that the pages share.
import { h, Fragment } from '../vendor/preact.mjs';
import { useEffect, useRef, useState } from '../vendor/hooks.mjs';
import htm from '../vendor/htm.mjs';
import { count, duration, hostOf, keyEnds, keyParts, keyText, programOf, running, times, whoText } from './format.js';
import { resultOf, unlimited } from './outcome.js';
import { renewedInTime } from './feed-rows.js';
import { tick, serverNow, href, stale, serverProblem } from './state.js';
import { consoleLink } from './signin/provider.js';
import { get, Problem } from './api.js';

export const html = htm.bind(h);
export { Fragment };

const icons = {
  ok: 'M2 5.2l2 2.2L8.2 2.6',
  warn: 'M5 1.2v5M5 8.4v.6',
  bad: 'M2 2l6 6M8 2l-6 6',
  accent: 'M5 1l1.2 2.8L9 5 6.2 6.2 5 9 3.8 6.2 1 5l2.8-1.2z',
};

/**
 * A state in one word. Its icon has the same meaning as its colour.
 * @param {{kind?: 'ok' | 'warn' | 'bad' | 'accent' | '', title?: string, children?: any}} props
 */
export function Badge({ kind = '', title, children }) {
  return html`<span class="badge ${kind}" title=${title}>
    ${kind && html`<svg viewBox="0 0 10 10" fill="none" stroke="currentColor" stroke-width="2" aria-hidden="true"><path d=${icons[kind]}/></svg>`}
    ${children}</span>`;
}

/** Renders untrusted text with escapes for special characters. @param {string} text */
const escaped = (text) => keyParts(text).map((p) => (p.escape ? html`<span class="escape">${p.text}</span>` : p.text));

/** Untrusted text. If there is not enough space, its middle is omitted. @param {{of: string, whole?: boolean, kind: 'key' | 'client', title?: string}} props */
function Text({ of, whole = false, kind, title = keyText(of) }) {
  if (whole) return html`<bdi class="${kind} whole">${escaped(of)}</bdi>`;
  const [head, tail] = keyEnds(of);
  return html`<bdi class=${kind} title=${title}>${head && html`<span class="head">${escaped(head)}</span>`}<span class="tail">${escaped(tail)}</span></bdi>`;
}

/** A key. @param {{of: string, whole?: boolean, link?: boolean}} props */
export function Key({ of, whole = false, link = true }) {
  const shown = html`<${Text} of=${of} whole=${whole} kind="key"/>`;
  return link ? html`<a href=${href('/key', { key: of })}>${shown}</a>` : shown;
}

/** A client's name. @param {{of: string, whole?: boolean, title?: string}} props */
export function Name({ of, whole = false, title }) {
  return html`<${Text} of=${of} whole=${whole} kind="client" title=${title}/>`;
}

/** A link to the page of a client with all runs of its program, by its name or address. @param {{of: {client?: string, address?: string}, children?: any}} props */
export function ClientLink({ of, children }) {
  return html`<a class="to-client" href=${href('/client', { name: programOf(of.client ?? '') || hostOf(of.address ?? '') })}>${children}</a>`;
}

/** A client's name and address. The address is never shortened. With brief, the address is shown only without a name. @param {{of: {client?: string, address?: string}, brief?: boolean}} props */
export function Who({ of, brief = false }) {
  if (!of.client && !of.address) return html`<span class="muted">–</span>`;
  const address =
    of.address && !(brief && of.client) && html`<span class="address ${of.client ? 'muted' : ''}">${of.address}</span>`;
  return html`<span class="who"><${ClientLink} of=${of}>${of.client ? html`<${Name} of=${of.client} title=${whoText(of)}/>` : address}</${ClientLink}>${of.client && address}</span>`;
}

/** The lease of a held key: "renewed" or the remaining time. At its end, it is "expiring" until the server has removed the grant. @param {{of: import('./feed-rows.js').Timed}} props */
export function Lease({ of }) {
  tick.value;
  const left = of.deadline - serverNow();
  if (left <= 0) return html`<span class="badge warn" role="timer" aria-live="off">expiring</span>`;
  if (renewedInTime(of, left))
    return html`<span class="muted" title=${`Renewed ${times(of.renewals)}. If the holder stops, the lease expires within ${duration(of.lease_ms)}.`}>renewed</span>`;
  return html`<span class=${of.renewals ? 'late' : ''} title=${of.renewals ? 'Renewal is overdue' : undefined} role="timer" aria-live="off">${running(left)}</span>`;
}

/** The holder of a key in a list, or why it has none. @param {{of: import('./feed-rows.js').Timed}} props */
export function KeyState({ of }) {
  if (of.holders)
    return html`<${Badge}>${of.slots === unlimited ? `shared by ${count(of.holders)}` : `${count(of.holders)} of ${count(of.slots ?? 1)} slots`}</${Badge}>`;
  if (of.held) return html`<${Who} of=${of} brief/>`;
  return html`<${Badge}>${of.paused ? 'job paused' : of.cooldown_ms ? 'cooling down' : of.in_progress ? 'granting' : 'free'}</${Badge}>`;
}

/** The result of an acquire or a grant. The normal cases have no highlight. @param {{of: Parameters<typeof resultOf>[0]}} props */
export function Result({ of }) {
  const { name, tone, means, code } = resultOf(of);
  return html`<span class=${tone && of.kind !== 'granted' ? `kind ${tone}` : 'muted'} title=${means || keyText(of.text ?? '')}>${name}</span>${code && html` <span class="muted detail">${code}</span>`}`;
}

/** What is left of a key's lease or cooldown. @param {{of: import('./feed-rows.js').Timed}} props */
export function TimeLeft({ of }) {
  if (!of.cooldown_ms) return of.held ? html`<${Lease} of=${of}/>` : '–';
  tick.value;
  return html`<span class="cooling muted" title="Until the cooldown ends" role="timer" aria-live="off">${running(of.deadline - serverNow())}</span>`;
}

/** Time since a moment of the server's clock. @param {{from: number}} props */
export function Elapsed({ from }) {
  tick.value;
  return html`<span>${running(serverNow() - from)}</span>`;
}

/** @param {{title: string, head?: any, question: Content, children?: any}} props head: shown instead of the title */
export function Title({ title, head = title, question, children }) {
  useEffect(() => {
    document.title = `${title} · Ticketing`;
  }, [title]);
  return html`<div class="title"><h1>${head}</h1><p>${question}</p>${children && html`<div class="actions">${children}</div>`}</div>`;
}

export function Loading() {
  return html`<div class="loading" role="status">${serverProblem.value ? 'Waiting for data…' : 'Loading…'}</div>`;
}

/** @param {{title: string, children?: any}} props */
export function Empty({ title, children }) {
  return html`<div class="empty"><h2>${title}</h2>${children}</div>`;
}

/** @param {{of: Problem}} props */
export function Trouble({ of }) {
  const forbidden = of.status === 403;
  const hint =
    of.code === 'no_leader'
      ? 'No locks are granted until a leader is elected, which takes about a second. If this lasts, most nodes are down or cannot reach each other: start them, or check the network.'
      : of.hint;
  return html`<div class="banner ${forbidden ? '' : 'bad'}" role="alert">
    <span class="says">${forbidden ? 'Access denied' : of.message}</span> <small>${hint}</small>
    ${of.leader?.admin && html`<a href=${consoleLink(of.leader.admin)}>Open the console of node ${of.leader.id}</a>`}
  </div>`;
}

/** The shortest interval between two requests for the same data, in ms. */
const leastPause = 250;

/**
 * Polls the server while the page is visible.
 * @param {string} path an empty one sends no request @param {number} every ms; 0 stops after the first response
 * @param {any} [again] a change triggers a request
 * @returns {{data: any, at: number, problem: Problem | null, reload: () => void}}
 */
export function usePoll(path, every, again) {
  const [state, setState] = useState({
    data: /** @type {any} */ (null),
    at: 0,
    problem: /** @type {Problem | null} */ (null),
    path,
  });
  const run = useRef(/** @type {() => void} */ (() => {}));
  useEffect(() => {
    run.current = () => {};
    if (!path) return;
    let ended = false;
    let timer = 0;
    let asking = false;
    let begun = -leastPause;
    let due = Infinity; // time of the next request
    let missed = false; // a request was triggered during another one
    /** @param {number} pause */
    const askIn = (pause) => {
      const at = performance.now() + pause;
      if (at >= due) return;
      clearTimeout(timer);
      due = at;
      timer = setTimeout(ask, pause);
    };
    const soon = () => {
      if (asking) missed = true;
      else askIn(Math.max(0, begun + leastPause - performance.now()));
    };
    const ask = async () => {
      asking = true;
      due = Infinity;
      missed = false;
      let status = 200;
      begun = performance.now();
      try {
        if (!document.hidden) {
          const data = await get(path);
          if (!ended) setState({ data, at: performance.now(), problem: null, path });
        }
      } catch (err) {
        if (!(err instanceof Problem)) throw err;
        status = err.status;
        if (!ended) setState((s) => ({ ...s, problem: err, path }));
      } finally {
        asking = false;
      }
      if (ended || status === 403) return; // access is denied: don't retry
      if (missed) soon();
      else if (every || status !== 200) askIn(every || 2000);
    };
    run.current = soon;
    ask();
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, [path, every]);
  useEffect(() => {
    if (again !== undefined) run.current();
  }, [again]);
  const current = state.path === path ? state : { data: null, at: 0, problem: null };
  return { data: current.data, at: current.at, problem: current.problem, reload: () => run.current() };
}

/**
 * Shows a response, its error, or that it is loading.
 * @param {{of: {data: any, problem: Problem | null}, children: (data: any) => any}} props
 */
export function Answer({ of, children }) {
  // The status bar shows connection problems. Show other errors here.
  const problem =
    of.problem && (of.problem.status || !of.data) && !(stale.value && of.data) && !serverProblem.value
      ? html`<${Trouble} of=${of.problem}/>`
      : null;
  if (!of.data) return problem ?? html`<${Loading}/>`;
  return html`${problem}<div class="data">${children(of.data)}</div>`;
}

/**
 * The header of a sortable column.
 * @param {{name: string, by: string, sort: string, order: string, onSort: (by: string) => void, class?: string, title?: string}} props
 */
export function Sortable({ name, by, sort, order, onSort, class: css = '', title }) {
  const active = sort === by;
  const arrow = active && html`<span aria-hidden="true">${order === 'desc' ? '↓' : '↑'}</span>`;
  return html`<th class=${css} scope="col" aria-sort=${active ? (order === 'desc' ? 'descending' : 'ascending') : undefined}>
    <button type="button" title=${title} onClick=${() => onSort(by)}>${css.includes('num') && arrow}${name}${!css.includes('num') && arrow}</button></th>`;
}
