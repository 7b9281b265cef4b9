// The banners above every page but Overview if there is a problem, with hints and links to other consoles.
import { useState } from '../vendor/hooks.mjs';
import { html, Empty, Trouble } from './ui.js';
import { Concerns } from './attention.js';
import { Explain } from './explain.js';
import { clock, keyText } from './format.js';
import {
  isNodeLost,
  lastUpdate,
  thisNode,
  overview,
  outage,
  currentPage,
  route,
  stale,
  serverProblem,
  refusedRequests,
  href,
} from './state.js';
import { otherConsoles, groupByHint } from './members.js';
import { consoleLink } from './signin/provider.js';

/** The maximum number of problems in a banner. The page Cluster shows all members. */
const shownProblems = 3;

/** The kinds of notices about the load. Overview explains them, so their banner starts folded. */
const limitKinds = ['limit_reached', 'refused_work'];

const phone = matchMedia('(max-width: 760px)');

/** The limits that a burst of requests reaches. The others, such as that of the connections, tend to stay full. */
const burstLimits = ['limit/acquires', 'limit/keys', 'limit/waiters', 'limit/key_waiters'];

/** @param {Api.Notice} notice */
const isPastRejection = ({ kind, name = '' }) => kind === 'refused_work' && burstLimits.includes(name);

/**
 * Reports whether the only fault is that a burst was rejected in the last minutes. That may be long over, so it gets
 * a badge and a row on Overview, but no banner.
 * @param {Api.Health} health
 */
export function hasOnlyPastRejections({ state, problems, warnings }) {
  return state === 'degraded' && !warnings && problems.every(isPastRejection);
}

export function BusyNotice() {
  if (refusedRequests.value === 0) return null;
  return html`<div class="banner bad" role="alert">
    <span class="says">The server is busy, so parts of this page are missing or out of date.</span>${' '}
    <small>Retrying automatically.</small>
  </div>`;
}

export function Notices() {
  const health = overview.value?.data.health;
  if (stale.value && isNodeLost.value) return html`<${Lost} />`;
  if (stale.value && !serverProblem.value) return html`<${Interrupted} />`;
  const trouble = serverProblem.value && html`<${Trouble} of=${serverProblem.value} />`;
  if (!health || (health.state === 'healthy' && !health.warnings && !health.advisories)) return trouble;

  const attention = overview.value?.data.attention;
  const feedTrouble = serverProblem.value?.code === 'no_feed' && trouble;
  if (attention && currentPage().path === '/') return feedTrouble; // Overview lists the problems itself

  // The deadlocks are also the last problems.
  const { deadlocks = [], warnings = [], advisories = [] } = health;
  const problems = [...health.problems.slice(0, health.problems.length - deadlocks.length), ...warnings];
  const needsAttention = problems.length > 0 && !hasOnlyPastRejections(health);
  return [
    needsAttention &&
      html`<${Problems} key=${health.state} list=${problems} unavailable=${health.state === 'unavailable'} />`,
    advisories.length > 0 && html`<${Advisories} list=${advisories} />`,
    deadlocks.length > 0 && html`<${Deadlocks} list=${deadlocks} attention=${attention} />`,
    feedTrouble,
  ];
}

/**
 * A banner that can be folded to one line. It stays so on all pages, until its problems are gone.
 * On a phone it starts folded, unless it is about an outage.
 * @param {{label: string, title: string, gist: string, bad?: boolean, folded?: boolean, children: Content}} props
 *   gist: shown when folded; folded: whether it starts folded
 */
function Banner({ label, title, gist, bad = false, folded = phone.matches, children }) {
  const [open, setOpen] = useState(bad || !folded);
  const toggled = (/** @type {Event & {currentTarget: HTMLDetailsElement}} */ event) =>
    setOpen(event.currentTarget.open);
  return html`<details class="banner problems ${bad ? 'bad' : ''}" aria-label=${label} open=${open} onToggle=${toggled}>
    <summary><h2>${title}</h2> <span>${keyText(gist)}</span></summary>
    <div>${children}</div>
  </details>`;
}

/** @param {{list: Api.Notice[], unavailable: boolean}} props */
function Problems({ list, unavailable }) {
  const items = groupByHint(list.slice(0, shownProblems)).map(
    ({ messages, hint, topic }) => html`<li key=${messages[0]}>
      ${messages.map((message) => html`<span class="says">${keyText(message)}.</span> `)}
      <small>${hint} <${Explain} topic=${topic} /></small>
    </li>`,
  );
  const more = list.length - shownProblems;
  const linksToMembers = overview.value?.data.node.clustered && currentPage().path !== '/cluster';
  const title = unavailable ? 'No locks are granted' : 'Needs attention';
  const isAboutLimits = list.every(({ kind = '' }) => limitKinds.includes(kind));
  const members =
    linksToMembers && html`<a href=${href('/cluster')}>${more > 0 ? `${more} more: show` : 'Show'} all members</a>`;
  return html`<${Banner} key=${isAboutLimits} label="Health" title=${title} gist=${list[0].message} bad=${unavailable}
    folded=${isAboutLimits || phone.matches}>
    <ul>${items}</ul>
    ${isAboutLimits ? html`<a href=${href('/')}>Show the cause on Overview</a>` : members}
  </${Banner}>`;
}

/** @param {{list: Api.Notice[]}} props */
function Advisories({ list }) {
  const items = list.map(
    ({ message, hint, topic }) => html`<li>
      <span class="says">${keyText(message)}.</span> <small>${hint} <${Explain} topic=${topic} /></small>
    </li>`,
  );
  return html`<${Banner} label="Warnings" title="Warning" gist=${list[0].message}><ul>${items}</ul></${Banner}>`;
}

/** @param {{list: NonNullable<Api.Health['deadlocks']>, attention?: Api.Attention}} props */
function Deadlocks({ list, attention }) {
  const items = attention?.items.filter(({ kind }) => kind === 'deadlock') ?? [];
  const more = list.length - shownProblems;
  const title = list.length === 1 ? 'Deadlock' : 'Deadlocks';
  return html`<${Banner} label="Deadlocks" title=${title} gist=${list.map(({ key }) => key).join(', ')}>
    <${Concerns} list=${items.slice(0, shownProblems)} />
    ${more > 0 && html`<small>${more} more: see <code>ticketing status</code></small>`}
  </${Banner}>`;
}

/** Takes the place of locks, jobs and queues while they are unknown. */
export function Outage() {
  const explained = overview.value?.data.health.state === 'unavailable'; // by the banner above
  return html`<div class="card outage">
    <${Empty} title="Locks and jobs can't be shown now">
      <p>Locks may still be held. This page resumes by itself.</p>
      ${!explained && html`<p>Reason: ${outage.value}</p>`}
    </${Empty}>
  </div>`;
}

/** Shown until it is known why the feed has ended. */
function Interrupted() {
  return html`<div class="banner" role="alert"><span>Live updates were interrupted.</span> <small>Reconnecting…</small></div>`;
}

/** Shown if this console's node doesn't respond. It links to the same page on the other nodes. */
function Lost() {
  const id = thisNode.value?.id;
  const others = otherConsoles(overview.value?.data.members ?? [], id);
  const links = others.map(
    (member) => html` <a class="button" href=${consoleLink(member.admin, route.value)}>${member.id}</a>`,
  );
  const age = lastUpdate.value && ` Showing data from ${clock(lastUpdate.value)}.`;
  return html`<div class="banner" role="alert">
    <span>${id ? `Node ${id} doesn't respond.` : 'Connection lost.'}${age}</span> <small>Reconnecting…</small>
    ${links.length > 0 && html`<span class="elsewhere">Open this page on ${links}</span>`}
  </div>`;
}
