// Namespaces: the quotas of each team, and who has the locks and waiters.
import { useEffect, useState } from '../../vendor/hooks.mjs';
import { html, Title, Answer, Badge, Key, Who, usePoll } from '../ui.js';
import { count, duration, fine, keyText } from '../format.js';
import { Time } from '../parts/time.js';
import { ReleaseAll } from '../release.js';
import { feed, hasRole, href } from '../state.js';
import { mayReleaseIn } from '../team.js';

/**
 * @typedef {{in_use: number, limit: number, rejected: number}} Quota
 * @typedef {{mean: number, max: number}} Times
 * @typedef {{ago_ms: number, operation: string, key: string, token_name: string, client: string, address: string}} Denial
 * @typedef {{prefix: string, clients: string[] | null, observers?: string[], locks: Quota, waiters: Quota, granted: number, busy: number,
 *   denied: number, wait_ms?: Times, hold_ms?: Times, last_denial?: Denial}} Namespace
 * @typedef {{total: number, clients: import('../release.js').Part[], prefixes: import('../release.js').Part[]}} Summary
 * @typedef {import('../release.js').Selection} Selection
 */

/** The part of a quota from which it is highlighted. */
const nearlyFull = 0.8;

/** @param {Quota} q */
const ratio = (q) => (q.limit ? q.in_use / q.limit : 0);

/** @param {Namespace} n */
const fullness = (n) => Math.max(ratio(n.locks), ratio(n.waiters));

export function Namespaces() {
  const spaces = usePoll('/namespaces', 2000),
    usage = usePoll('/usage', 3000);
  const [selection, select] = useState(/** @type {Selection | null} */ (null));
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  return html`<${Title} title="Namespaces" question="Who uses this server, and how much of their quotas"/>
    <${Answer} of=${spaces}>${(/** @type {Api.NamespaceList} */ d) => html`<${Quotas} list=${d.namespaces} since=${d.totals_since}/><${Denials} list=${d.namespaces}/>`}</${Answer}>
    ${
      spaces.data &&
      html`<${Answer} of=${usage}>${(
        /** @type {{locks: Summary, waiters: Summary}} */ d,
      ) => html`<div class="grid below">
      <${Largest} what="Locks" by="client" of=${d.locks} onRelease=${select}/><${Largest} what="Locks" by="prefix" of=${d.locks} onRelease=${select}/>
      <${Largest} what="Waiters" by="client" of=${d.waiters}/><${Largest} what="Waiters" by="prefix" of=${d.waiters}/></div>`}</${Answer}>`
    }
    ${
      selection &&
      html`<${ReleaseAll} of=${selection} onClose=${() => select(null)} onDone=${() => {
        spaces.reload();
        usage.reload();
      }}/>`
    }`;
}

/** A link to the keys with a prefix. @param {{of: string}} props */
function Prefix({ of }) {
  return of
    ? html`<a href=${href('/keys', { q: of, match: 'prefix' })}><${Key} of=${of} link=${false}/></a>`
    : 'Other keys';
}

/** Nearly full namespaces come first. The others keep their places. @param {{list: Namespace[], since?: string}} props */
function Quotas({ list, since }) {
  if (list.length === 0) {
    return html`<section class="card"><header><h2>No namespaces</h2></header><p class="muted">Every client can use every key, and fill the server.
      To give a team its own prefix and quotas, add <code>[[namespace]]</code> to the configuration and reload it.</p></section>`;
  }
  const rank = (/** @type {Namespace} */ n) =>
    fullness(n) >= 1 ? 0 : fullness(n) >= nearlyFull ? 1 : n.prefix ? 2 : 3;
  return html`<section class="card flush"><header><h2>Quotas</h2><span class="muted">totals and times since ${since ? html`<${Time} at=${since}/>` : 'the leader started'}</span>
      <a class="more" href="#/contention">Waiting by namespace</a></header>
    <div class="scroll quotas" tabindex="0"><table><thead><tr><th scope="col">Namespace</th><th scope="col">Locks</th><th scope="col">Waiters</th>
      ${['Granted', 'Mean wait', 'Mean hold', 'Over quota', 'Busy', 'Denied'].map((name) => html`<th scope="col" class="num wider">${name}</th>`)}</tr></thead>
    <tbody>${[...list].sort((a, b) => rank(a) - rank(b)).map((n) => html`<${Row} key=${n.prefix} of=${n}/>`)}</tbody></table></div></section>`;
}

/** @param {{of: Namespace}} props */
function Row({ of }) {
  const access =
    `clients: ${of.clients ? of.clients.join(', ') || 'none' : 'all'}` +
    (of.observers ? `; observers: ${of.observers.join(', ')}` : '');
  const failed = Object.entries({
    'over quota': of.locks.rejected + of.waiters.rejected,
    busy: of.busy,
    denied: of.denied,
  });
  return html`<tr class="row"><td class="of-key"><${Prefix} of=${of.prefix}/><small class="muted" title=${access}>${access}</small>
      <div class="narrow early">${count(of.granted)} granted${failed.map(([name, n]) => n > 0 && `, ${count(n)} ${name}`)}</div></td>
    <${Use} of=${of.locks}/><${Use} of=${of.waiters}/><td class="num wider">${count(of.granted)}</td>
    ${[of.wait_ms, of.hold_ms].map((t) => html`<td class="num wider" title=${t && `longest: ${fine(t.max)}`}>${t ? fine(t.mean) : '–'}</td>`)}
    ${failed.map(([, n]) => html`<td class="num wider ${n ? 'late' : 'muted'}">${count(n)}</td>`)}</tr>`;
}

/** @param {{of: Quota}} props */
function Use({ of }) {
  const part = ratio(of);
  return html`<td class="quota"><div class="says">${count(of.in_use)} <span class="muted">${of.limit ? `of ${count(of.limit)}` : '(no quota)'}</span>${part >= 1 && html`<${Badge} kind="bad">full</${Badge}>`}</div>
    ${of.limit > 0 && html`<${Bar} part=${part} kind=${part >= 1 ? 'bad' : part >= nearlyFull ? 'warn' : ''}/>`}</td>`;
}

/** @param {{part: number, kind?: string}} props */
function Bar({ part, kind = '' }) {
  return html`<div class="bar ${kind}" aria-hidden="true"><i style=${{ width: `${Math.min(100, 100 * part)}%` }}></i></div>`;
}

/** @param {{list: Namespace[]}} props */
function Denials({ list }) {
  const denials = list.flatMap((n) => n.last_denial ?? []).sort((a, b) => a.ago_ms - b.ago_ms);
  return (
    denials.length > 0 &&
    html`<section class="card flush below"><header><h2>Denied requests</h2><span class="muted">the last one in each namespace; the log has more</span></header>
    <div class="scroll some" tabindex="0"><table><thead><tr><th scope="col">Key</th><th scope="col" class="wide">Request</th><th scope="col" class="wide">Client token</th><th scope="col" class="wider">Client</th><th scope="col" class="num">When</th></tr></thead>
    <tbody>${denials.map(
      (
        d,
      ) => html`<tr class="row" key=${d.key}><td class="of-key"><${Key} of=${d.key}/><div class="narrow">${d.operation} with the token ${d.token_name}</div></td>
      <td class="wide">${d.operation}</td><td class="wide">${d.token_name}</td><td class="of-name wider"><${Who} of=${d} brief/></td><td class="num">${duration(d.ago_ms)} ago</td></tr>`,
    )}</tbody></table></div></section>`
  );
}

/** @param {{what: string, by: 'client' | 'prefix', of: Summary, onRelease?: (s: Selection) => void}} props */
function Largest({ what, by, of, onRelease }) {
  const clients = by === 'client',
    list = clients ? of.clients : of.prefixes;
  // The list doesn't say whose keys a client holds. Its own page does, and offers the release to their team.
  const mayRelease = (/** @type {{name: string}} */ p) => (clients ? hasRole('admin') : mayReleaseIn(p.name));
  return html`<section class="card flush span-6 largest"><header><h2>${what} by ${by}</h2><span class="muted">${list.length ? `${count(of.total)} now` : 'none'}</span></header>
    ${
      list.length > 0 &&
      html`<table aria-label="${what} by ${by}"><tbody>${list.map(
        (p) => html`<tr class="row" key=${p.name}>
      <td class="of-key">${clients ? html`<${Who} of=${{ client: p.name }}/>` : html`<${Prefix} of=${p.name}/>`}</td>
      <td class="wider"><${Bar} part=${p.count / of.total}/></td><td class="num">${count(p.count)}</td>
      ${
        onRelease &&
        list.some(mayRelease) &&
        html`<td class="actions">
        ${
          mayRelease(p) &&
          html`<button type="button" class="small" aria-label="Release the locks of ${keyText(p.name)}"
          onClick=${() => onRelease(clients ? { client: p.name } : { prefix: p.name })}>Release…</button>`
        }</td>`
      }</tr>`,
      )}</tbody></table>`
    }</section>`;
}
