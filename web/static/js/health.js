// The banners above every page but Overview if there is a problem, with hints and links to other consoles.
import { html, Empty, Trouble } from './ui.js';
import { Concerns, Explained, wordsOf } from './attention.js';
import { clock, count } from './format.js';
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
import { otherConsoles } from './members.js';
import { Sentence, Warning } from './parts/controls.js';
import { consoleLink } from './signin/provider.js';

/** The maximum number of deadlocks in a banner. */
const shownDeadlocks = 3;

/** The notices that another page explains, by the start of their names. */
const leads = [
  { names: /^(unavailable|node|nonvoter|quorum|network)\b/, path: '/cluster', text: 'Show the nodes' },
  { names: /^limit\b/, path: '/', text: 'Show the cause on Overview' },
];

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
  const isDown = health.state === 'unavailable';
  return [
    needsAttention && html`<${Problems} key=${isDown} label="Health" list=${problems} isDown=${isDown} />`,
    advisories.length > 0 && html`<${Problems} label="Warnings" list=${advisories} />`,
    deadlocks.length > 0 && html`<${Deadlocks} list=${deadlocks} attention=${attention} />`,
    feedTrouble,
  ];
}

/**
 * Names the first problem, and opens to all of them. During an outage it starts open, because the page has little else.
 * @param {{label: string, list: Api.Notice[], isDown?: boolean}} props
 */
function Problems({ label, list, isDown = false }) {
  const [first, ...others] = list;
  const lead = leads.find(({ names, path }) => path !== currentPage().path && names.test(first.name ?? ''));
  const title = isDown ? 'No locks are granted' : (first.title ?? 'Warning');
  const says = html`<b>${title}:</b> <${Sentence} text=${wordsOf(first)} />
    ${others.length > 0 && html`<span class="others"> +${count(others.length)} more</span>`}`;
  return html`<div class="problems">
    <${Warning} label=${label} says=${says} tone=${isDown ? 'bad' : 'warn'} open=${isDown}>
      <${Explained} list=${list} said=${first} />
      ${lead && html`<a class="button" href=${href(lead.path)}>${lead.text}</a>`}
    <//>
  </div>`;
}

/** @param {{list: NonNullable<Api.Health['deadlocks']>, attention?: Api.Attention}} props */
function Deadlocks({ list, attention }) {
  const items = attention?.items.filter(({ kind }) => kind === 'deadlock') ?? [];
  const keys = list.map(({ key }) => key).join(', ');
  const says = html`<b>${list.length === 1 ? 'Deadlock' : 'Deadlocks'}:</b> <${Sentence} text=${keys} />`;
  return html`<div class="problems">
    <${Warning} label="Deadlocks" says=${says}>
      <${Concerns} list=${items.slice(0, shownDeadlocks)} />
      ${list.length > shownDeadlocks && html`<a href=${href('/')}>Show all on Overview</a>`}
    <//>
  </div>`;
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
