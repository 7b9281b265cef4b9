// Components that the pages share.
import { h, Fragment } from '../vendor/preact.mjs';
import { useEffect, useState } from '../vendor/hooks.mjs';
import htm from '../vendor/htm.mjs';
import { count, duration, hostOf, keyParts, keyText, programOf, running, splitAtCode, whoText } from './format.js';
import { wordsOf } from './events.js';
import { unlimited } from './outcome.js';
import { renewalNote } from './feed-rows.js';
import { useFit } from './parts/fit.js';
import { shortKey, shortName } from './shorten.js';
import { tick, serverNow, href, notice, serverProblem } from './state.js';

/** @typedef {import('./feed-rows.js').Timed} Timed */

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
 * @param {{kind?: 'ok' | 'warn' | 'bad' | 'accent' | '', title?: string, children?: Content}} props
 */
export function Badge({ kind = '', title, children }) {
  const icon =
    kind &&
    html`<svg viewBox="0 0 10 10" fill="none" stroke="currentColor" stroke-width="2" aria-hidden="true">
      <path d=${icons[kind]} />
    </svg>`;
  return html`<span class="badge ${kind}" title=${title}>${icon}${children}</span>`;
}

/** Renders untrusted text with escapes for special characters. @param {string} text */
const escaped = (text) => keyParts(text).map((p) => (p.escape ? html`<span class="escape">${p.text}</span>` : p.text));

/**
 * Untrusted text. If there is not enough space, its middle is omitted.
 * @param {{of: string, whole?: boolean, kind: 'key' | 'client', title?: string}} props
 */
function Text({ of, whole = false, kind, title = keyText(of) }) {
  if (whole) return html`<bdi class="${kind} whole">${escaped(of)}</bdi>`;
  return html`<bdi class=${kind} title=${title}><${Fitted} of=${of} shorten=${kind === 'key' ? shortKey : shortName} /></bdi>`;
}

/** @param {{of: string, shorten: import('./parts/fit.js').Shorten}} props */
function Fitted({ of, shorten }) {
  const ref = useFit(of, shorten);
  return html`<span class="fitted" ref=${ref}>${escaped(of)}</span>`;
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

/**
 * A link to the page of a client with all runs of its program, by its name or address.
 * @param {{of: {client?: string, address?: string}, children?: Content}} props
 */
export function ClientLink({ of, children }) {
  const name = programOf(of.client ?? '') || hostOf(of.address ?? '');
  return html`<a class="to-client" href=${href('/client', { name })}>${children}</a>`;
}

/**
 * A client's name and address. The address is never shortened. With brief, the address is shown only without a name.
 * @param {{of: {client?: string, address?: string}, brief?: boolean}} props
 */
export function Who({ of, brief = false }) {
  if (!of.client && !of.address) return html`<span class="muted">–</span>`;
  const address =
    of.address && !(brief && of.client) && html`<span class="address ${of.client ? 'muted' : ''}">${of.address}</span>`;
  const linked = of.client ? html`<${Name} of=${of.client} title=${whoText(of)} />` : address;
  return html`<span class="who"><${ClientLink} of=${of}>${linked}</${ClientLink}>${of.client && address}</span>`;
}

/**
 * The remaining time of a lease. At its end, it is "expiring" until the server has removed the grant.
 * @param {{of: Timed}} props
 */
export function Lease({ of }) {
  tick.value;
  const left = of.deadline - serverNow();
  if (left <= 0) return html`<span class="badge warn" role="timer" aria-live="off">expiring</span>`;
  if (of.reserved) {
    return html`<span title="Until the reservation ends" role="timer" aria-live="off">${running(left)}</span>`;
  }
  const note = renewalNote(of, left);
  const title = note || `Unless the holder renews its lease of ${duration(of.lease_ms)}`;
  return html`<span class=${note ? 'late' : ''} title=${title} role="timer" aria-live="off">${running(left)}</span>`;
}

/** The holder of a key in a list, or why it has none. @param {{of: Timed}} props */
export function KeyState({ of }) {
  if (of.held && !of.holders) return html`<${Who} of=${of} brief />`;
  return html`<${Badge}>${stateText(of)}</${Badge}>`;
}

/** Describes a key that has no single holder. @param {Api.Row} row */
function stateText({ holders, slots = 1, paused, cooldown_ms, in_progress }) {
  if (holders)
    return slots === unlimited ? `shared by ${count(holders)}` : `${count(holders)} of ${count(slots)} slots`;
  if (paused) return 'job paused';
  if (cooldown_ms) return 'cooling down';
  return in_progress ? 'granting' : 'free';
}

/**
 * The result of an acquire or a grant. The normal cases have no highlight.
 * @param {{of: {kind: string, words?: Api.Words, exit_code?: number, signal?: number}}} props
 */
export function Result({ of }) {
  const { title, tone, text } = wordsOf(of);
  const code = of.exit_code ? `exit code ${of.exit_code}` : of.signal && `signal ${of.signal}`;
  const detail = code && html` <span class="muted detail">${code}</span>`;
  return html`<span class=${tone ? `kind ${tone}` : 'muted'} title=${keyText(text)}>${title}</span>${detail}`;
}

/** Why a client is still waiting, as the server says. @param {{of: {cause?: Api.WaitCause, standby?: boolean}}} props */
export function WaitCause({ of: { cause, standby } }) {
  const parts = [standby && 'waiting to take over', cause && `because ${keyText(cause.text)}`].filter(Boolean);
  return parts.length > 0 && html`<div class="muted detail cause">${parts.join(', ')}</div>`;
}

/** What is left of a key's lease or cooldown. @param {{of: Timed}} props */
export function TimeLeft({ of }) {
  if (!of.cooldown_ms) return of.held ? html`<${Lease} of=${of}/>` : '–';
  tick.value;
  const left = running(of.deadline - serverNow());
  return html`<span class="cooling muted" title="Until the cooldown ends" role="timer" aria-live="off">${left}</span>`;
}

/** Time since a moment of the server's clock. @param {{from: number}} props */
export function Elapsed({ from }) {
  tick.value;
  return html`<span>${running(serverNow() - from)}</span>`;
}

/** @param {{title: string, head?: Content, question?: Content, children?: Content}} props head: shown instead of the title */
export function Title({ title, head = title, question, children }) {
  useEffect(() => {
    document.title = `${title} · Ticketing`;
  }, [title]);
  return html`<div class="title">
    <h1>${head}</h1><p>${question}</p>${children && html`<div class="actions">${children}</div>`}
  </div>`;
}

export function Loading() {
  return html`<div class="loading" role="status">${serverProblem.value ? 'Waiting for data…' : 'Loading…'}</div>`;
}

/** @param {{title: string, children?: Content}} props */
export function Empty({ title, children }) {
  return html`<div class="empty"><h2>${title}</h2>${children}</div>`;
}

/** The message of the last action. */
export function Toasts() {
  const said = notice.value;
  return html`<div class="toasts" role="status">
    ${said && html`<div class="toast ${said.bad ? 'bad' : ''}">${said.text}</div>`}
  </div>`;
}

/** A response as it came from the server. @param {{of: object}} props */
export function RawJson({ of }) {
  const [isOpen, setOpen] = useState(false);
  const toggle = (/** @type {Event & {currentTarget: HTMLDetailsElement}} */ event) =>
    setOpen(event.currentTarget.open);
  return html`<section class="card">
    <details onToggle=${toggle}>
      <summary>Raw JSON</summary>${isOpen && html`<pre class="raw" tabindex="0">${JSON.stringify(of, null, 2)}</pre>`}
    </details>
  </section>`;
}

const noLeaderHint =
  'No locks are granted until a leader is elected, which takes about a second. ' +
  'If this continues, most nodes are down or can’t reach each other. Start them, or check the network.';

const lostLeaderHint =
  'If the leader has failed, the nodes elect another within seconds. ' +
  'If this continues, check the network, or open the console of another node.';

/** @param {import('./api.js').Problem} problem */
function hintOf({ code, leader, unknownParameter, hint }) {
  if (code === 'no_leader') return noLeaderHint;
  if (code === 'unavailable' && leader) return lostLeaderHint; // the server's hint leads to that leader
  if (unknownParameter) return 'The leader runs an older version. This view works once it is upgraded.';
  return hint;
}

/** @param {{of: import('./api.js').Problem}} props */
export function Trouble({ of }) {
  const forbidden = of.status === 403;
  const hint = splitAtCode(hintOf(of) ?? '').map((part, i) => (i % 2 ? html`<code>${part}</code>` : part));
  return html`<div class="banner ${forbidden ? '' : 'bad'}" role="alert">
    <span class="says">${forbidden ? 'Access denied' : of.message}</span> <small>${hint}</small>
  </div>`;
}
