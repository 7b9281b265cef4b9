// The namespaces on the page Clients: the quotas of each team, and the prefixes with the most locks and waiters.
import { useState } from '../vendor/hooks.mjs';
import { html, Badge, Key } from './ui.js';
import { count, duration, fine, keyText, whoText } from './format.js';
import { answered, useApi } from './parts/data.js';
import { matches } from './parts/match.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';
import { Menu } from './parts/controls.js';
import { ReleaseAll } from './release.js';
import { href } from './state.js';
import { mayReleaseIn } from './team.js';

/** @typedef {import('./release.js').Selection} Selection */
/** @typedef {import('./parts/table.js').Column<Api.Namespace>} Column */

/** The part of a quota from which it is highlighted. */
const nearlyFull = 0.8;

/** @param {Api.Quota} q */
const ratio = (q) => (q.limit ? q.in_use / q.limit : 0);

/** The reasons why acquires fail, and their numbers. @type {[name: string, of: (n: Api.Namespace) => number][]} */
const failures = [
  ['Over quota', (n) => n.locks.rejected + n.waiters.rejected],
  ['Busy', (n) => n.busy],
  ['Denied', (n) => n.denied],
];

/** @param {{q: string}} props q: the filter */
export function Namespaces({ q }) {
  const spaces = useApi('/namespaces', {}, 2000);
  const usage = useApi('/usage', {}, 3000);
  const [selection, select] = useState(/** @type {Selection | null} */ (null));
  const reload = () => {
    spaces.reload();
    usage.reload();
  };
  return html`${answered(spaces, (d) => html`<${Quotas} of=${d} q=${q} />`)}
    ${spaces.data && answered(usage, (d) => html`<${Prefixes} of=${d} q=${q} onRelease=${select} />`)}
    ${selection && html`<${ReleaseAll} of=${selection} onClose=${() => select(null)} onDone=${reload} />`}`;
}

/** A link to the keys with a prefix. @param {{of: string}} props */
function Prefix({ of }) {
  return of
    ? html`<a href=${href('/keys', { q: of, match: 'prefix' })}><${Key} of=${of} link=${false}/></a>`
    : 'Other keys';
}

/** Nearly full namespaces come first. The others keep their places. @param {Api.Namespace} n */
function rank(n) {
  const fullness = Math.max(ratio(n.locks), ratio(n.waiters));
  if (fullness >= 1) return 0;
  if (fullness >= nearlyFull) return 1;
  return n.prefix ? 2 : 3;
}

/** @param {{of: Api.NamespaceList, q: string}} props */
function Quotas({ of: { namespaces, totals_since: since }, q }) {
  if (namespaces.length === 0) {
    return html`<section class="card">
      <header><h2>No namespaces</h2></header>
      <p class="muted">
        Every client can use every key, and a single client can use up the server’s capacity.
        To give a team its own prefix and quotas, add <code>[[namespace]]</code> to the configuration and reload it.
      </p>
    </section>`;
  }
  const list = table({
    label: 'Quotas',
    box: { class: 'quotas' },
    rows: namespaces.filter((n) => matches(q, n.prefix, ...(n.clients ?? []))).sort((a, b) => rank(a) - rank(b)),
    rowKey: (n) => n.prefix,
    columns: [
      { name: 'Namespace', kind: 'key', cell: summary },
      { name: 'Locks', class: 'quota', cell: (n) => use(n.locks) },
      { name: 'Waiters', class: 'quota', cell: (n) => use(n.waiters) },
      { name: 'Granted', kind: 'num', from: 'desktop', cell: (n) => count(n.granted) },
      timeColumn('Mean wait', 'wait_ms'),
      timeColumn('Mean hold', 'hold_ms'),
      ...failures.map(failureColumn),
    ],
  });
  return html`<section class="card flush">
    <header>
      <h2>Quotas</h2>
      <span class="muted">totals and times since ${since ? html`<${Time} at=${since} />` : 'the leader started'}</span>
    </header>
    ${list}
  </section>`;
}

/** @param {string} name @param {'wait_ms' | 'hold_ms'} field @returns {Column} */
function timeColumn(name, field) {
  return {
    name,
    kind: 'num',
    from: 'desktop',
    title: (n) => n[field] && `longest: ${fine(n[field].max)}`,
    cell: (n) => (n[field] ? fine(n[field].mean) : '–'),
  };
}

/** @param {(typeof failures)[number]} failure @returns {Column} */
function failureColumn([name, of]) {
  return { name, kind: 'num', from: 'desktop', class: (n) => (of(n) ? 'late' : 'muted'), cell: (n) => count(of(n)) };
}

/** @param {Api.Namespace} n */
function summary(n) {
  const clients = n.clients ? n.clients.join(', ') || 'none' : 'all';
  const access = `clients: ${clients}${n.observers ? `; observers: ${n.observers.join(', ')}` : ''}`;
  const failed = failures.map(([name, of]) => of(n) > 0 && `, ${count(of(n))} ${name.toLowerCase()}`);
  return html`<${Prefix} of=${n.prefix} />
    <small class="muted" title=${access}>${access}</small>
    <div class="narrow early">${count(n.granted)} granted${failed}</div>
    ${n.last_denial && denial(n.last_denial)}`;
}

/** @param {Api.Quota} quota */
function use(quota) {
  const part = ratio(quota);
  const isFull = part >= 1;
  const warning = part >= nearlyFull ? 'warn' : '';
  return html`<div class="says">
      ${count(quota.in_use)} <span class="muted">${quota.limit ? `of ${count(quota.limit)}` : '(no quota)'}</span>
      ${isFull && html`<${Badge} kind="bad">full</${Badge}>`}
    </div>
    ${quota.limit > 0 && html`<${Bar} part=${part} kind=${isFull ? 'bad' : warning} />`}`;
}

/** @param {{part: number, kind?: string}} props */
function Bar({ part, kind = '' }) {
  return html`<div class="bar ${kind}" aria-hidden="true"><i style=${{ width: `${Math.min(100, 100 * part)}%` }}></i></div>`;
}

/** @param {NonNullable<Api.Namespace['last_denial']>} last */
function denial(last) {
  return html`<p class="denial detail">
    <span class="late">Last denied ${duration(last.ago_ms)} ago:</span> ${last.operation} of <code>${keyText(last.key)}</code>
    ${` by ${whoText(last)}, with the client token ${last.token_name}`}
  </p>`;
}

/** @param {{of: Api.Routes['/usage'], q: string, onRelease: (s: Selection) => void}} props */
function Prefixes({ of: { locks, waiters }, q, onRelease }) {
  const names = new Set([...locks.prefixes, ...waiters.prefixes].map((part) => part.name));
  /** @param {Api.UsageSummary} usage @param {string} name */
  const share = ({ prefixes, total }, name) => {
    const part = prefixes.find((each) => each.name === name);
    return part ? html`${count(part.count)} <span class="muted wide">of ${count(total)}</span>` : '–';
  };
  const release = (/** @type {string} */ prefix) =>
    mayReleaseIn(prefix) &&
    html`<${Menu} small label="Actions for ${keyText(prefix)}">
      <button type="button" class="danger" onClick=${() => onRelease({ prefix })}>Release…</button>
    <//>`;
  const list = table({
    label: 'Largest prefixes',
    rows: [...names].filter((name) => matches(q, name)),
    rowKey: (name) => name,
    empty: html`<p class="muted none">${q ? 'None matches.' : 'No lock is held.'}</p>`,
    columns: [
      { name: 'Prefix', kind: 'key', cell: (name) => html`<${Prefix} of=${name} />` },
      { name: 'Locks', kind: 'num', cell: (name) => share(locks, name) },
      { name: 'Waiters', kind: 'num', cell: (name) => share(waiters, name) },
      { name: 'Actions', kind: 'actions', cell: release },
    ],
  });
  return html`<section class="card flush below"><header><h2>Largest prefixes</h2></header>${list}</section>`;
}
