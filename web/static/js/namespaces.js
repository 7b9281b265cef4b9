// The namespaces on the page Clients: the quotas of each team, and who has the locks and waiters.
import { useState } from '../vendor/hooks.mjs';
import { html, Badge, Key, Who } from './ui.js';
import { count, duration, fine, keyText } from './format.js';
import { answered, useApi } from './parts/data.js';
import { PartHeading } from './parts/heading.js';
import { table } from './parts/table.js';
import { Time } from './parts/time.js';
import { ReleaseAll } from './release.js';
import { hasRole, href } from './state.js';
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

export function Namespaces() {
  const spaces = useApi('/namespaces', {}, 2000);
  const usage = useApi('/usage', {}, 3000);
  const [selection, select] = useState(/** @type {Selection | null} */ (null));
  const reload = () => {
    spaces.reload();
    usage.reload();
  };
  const largest = answered(
    usage,
    ({ locks, waiters }) => html`<div class="grid below">
      <${Largest} what="Locks" by="client" of=${locks} onRelease=${select} />
      <${Largest} what="Locks" by="prefix" of=${locks} onRelease=${select} />
      <${Largest} what="Waiters" by="client" of=${waiters} />
      <${Largest} what="Waiters" by="prefix" of=${waiters} />
    </div>`,
  );
  return html`<${PartHeading} id="namespaces" title="Namespaces" loaded=${Boolean(spaces.data && usage.data)}>
      Locks, waiters and quota use by namespace
    </${PartHeading}>
    ${answered(spaces, (d) => html`<${Quotas} of=${d} /><${Denials} list=${d.namespaces} />`)}
    ${spaces.data && largest}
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

/** @param {{of: Api.NamespaceList}} props */
function Quotas({ of: { namespaces, totals_since: since } }) {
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
    rows: [...namespaces].sort((a, b) => rank(a) - rank(b)),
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
      <a class="more" href="#/contention">Requests by key pattern</a>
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
    <div class="narrow early">${count(n.granted)} granted${failed}</div>`;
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

/** @param {{list: Api.Namespace[]}} props */
function Denials({ list }) {
  const denials = list.flatMap((n) => n.last_denial ?? []).sort((a, b) => a.ago_ms - b.ago_ms);
  if (denials.length === 0) return null;
  const rows = table({
    label: 'Denied requests',
    box: { class: 'some' },
    rows: denials,
    rowKey: (d) => d.key,
    columns: [
      {
        name: 'Key',
        kind: 'key',
        cell: (d) =>
          html`<${Key} of=${d.key} /><div class="narrow">${d.operation} with the client token ${d.token_name}</div>`,
      },
      { name: 'Request', from: 'tablet', cell: (d) => d.operation },
      { name: 'Client token', from: 'tablet', cell: (d) => d.token_name },
      { name: 'Client', kind: 'name', from: 'desktop', cell: (d) => html`<${Who} of=${d} brief />` },
      { name: 'When', kind: 'num', cell: (d) => `${duration(d.ago_ms)} ago` },
    ],
  });
  return html`<section class="card flush below">
    <header><h2>Denied requests</h2><span class="muted">the last one in each namespace; the log has more</span></header>
    ${rows}
  </section>`;
}

/** @param {{what: string, by: 'client' | 'prefix', of: Api.UsageSummary, onRelease?: (s: Selection) => void}} props */
function Largest({ what, by, of, onRelease }) {
  const clients = by === 'client';
  const list = clients ? of.clients : of.prefixes;
  // The list doesn't say whose keys a client holds. Its own page does, and offers the release to their team.
  const mayRelease = (/** @type {Api.UsagePart} */ p) => (clients ? hasRole('admin') : mayReleaseIn(p.name));
  const hasActions = onRelease !== undefined && list.some(mayRelease);
  const releaseButton = (/** @type {Api.UsagePart} */ { name }) =>
    html`<button type="button" class="small" aria-label="Release the locks of ${keyText(name)}"
      onClick=${() => onRelease?.(clients ? { client: name } : { prefix: name })}>Release…</button>`;
  const rows = table({
    label: `${what} by ${by}`,
    box: false,
    headless: true,
    rows: list,
    rowKey: (p) => p.name,
    columns: [
      {
        name: by,
        kind: 'key',
        cell: (p) => (clients ? html`<${Who} of=${{ client: p.name }} />` : html`<${Prefix} of=${p.name} />`),
      },
      { name: 'Share', from: 'desktop', cell: (p) => html`<${Bar} part=${p.count / of.total} />` },
      { name: what, kind: 'num', cell: (p) => count(p.count) },
      hasActions && { name: 'Actions', kind: 'actions', cell: (p) => mayRelease(p) && releaseButton(p) },
    ],
  });
  return html`<section class="card flush span-6 largest">
    <header><h2>${what} by ${by}</h2><span class="muted">${list.length ? `${count(of.total)} now` : 'none'}</span></header>
    ${list.length > 0 && rows}
  </section>`;
}
