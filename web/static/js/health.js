// The notice above every page if there is a problem, with hints and links to other consoles.
import { html, Empty, Key, Trouble } from './ui.js';
import { clock, keyText } from './format.js';
import { lastUpdate, thisNode, overview, outage, currentPage, route, stale, serverProblem } from './state.js';
import { otherConsoles, groupByHint } from './members.js';

/** The maximum number of problems in the notice. The page Cluster shows all members. */
const shownProblems = 3;

export function Notices() {
  const health = overview.value?.data.health;
  if (stale.value && !serverProblem.value) return html`<${Lost}/>`;
  const trouble = serverProblem.value && html`<${Trouble} of=${serverProblem.value}/>`;
  if (!health || (health.state === 'healthy' && !health.warnings)) return trouble;
  const deadlocks = health.deadlocks ?? [], problems = health.problems.slice(0, health.problems.length - deadlocks.length).concat(health.warnings ?? []);
  return html`${problems.length > 0 && html`<${Problems} of=${{ ...health, problems }}/>`}${deadlocks.length > 0 && html`<${Deadlocks} list=${deadlocks}/>`}
    ${serverProblem.value?.code === 'no_feed' && trouble}`;
}

/** Takes the place of locks, jobs and queues while they are unknown. */
export function Outage() {
  const explained = overview.value?.data.health.state === 'unavailable'; // by the notice above
  return html`<div class="card outage"><${Empty} title="Locks and jobs can't be shown now">
    <p>Locks may still be held. This page resumes by itself.</p>
    ${!explained && html`<p>Reason: ${outage.value}</p>`}</${Empty}></div>`;
}

/** @param {{of: {state: string, problems: {message: string, hint: string}[]}}} props */
function Problems({ of }) {
  const bad = of.state === 'unavailable';
  const more = of.problems.length - shownProblems;
  const elsewhere = currentPage().path !== '/cluster';
  return html`<section class="banner problems ${bad ? 'bad' : elsewhere ? 'brief' : ''}" aria-label="Health">
    <h2>${bad ? 'No locks are granted' : 'Needs attention'}</h2>
    <ul>${groupByHint(of.problems.slice(0, shownProblems)).map((p) => html`<li key=${p.messages[0]}>${p.messages.map((m) => html`<span class="says">${keyText(m)}.</span> `)}<small>${p.hint}</small></li>`)}</ul>
    ${overview.value?.data.node.clustered && elsewhere && html`<a href="#/cluster">${more > 0 ? `${more} more: show` : 'Show'} all members</a>`}</section>`;
}

/** @param {{list: {message: string, hint: string, key: string}[]}} props */
function Deadlocks({ list }) {
  return html`<section class="banner problems" aria-label="Deadlocks"><h2>Clients wait for each other</h2>
    <ul>${list.slice(0, shownProblems).map((d) => html`<li><span class="says">${keyText(d.message)}.</span>
      <p><small>${keyText(d.hint)}</small></p><p><small>An admin can also release it on the page of <${Key} of=${d.key} whole/>.</small></p></li>`)}</ul>
    ${list.length > shownProblems && html`<small>${list.length - shownProblems} more: see <code>ticketing status</code></small>`}</section>`;
}

/** Shown if this console's node doesn't respond. It links to the same page on the other nodes. */
function Lost() {
  const others = otherConsoles(overview.value?.data.members ?? [], thisNode.value?.id);
  return html`<div class="banner" role="alert"><span>${thisNode.value?.id ? `Node ${thisNode.value.id} doesn't respond.` : 'Connection lost.'}${lastUpdate.value && ` Showing data from ${clock(lastUpdate.value)}.`}</span> <small>Reconnecting…</small>
    ${others.length > 0 && html`<span class="elsewhere">Open this page on ${others.map((m) => html` <a class="button" href=${`//${m.admin}/#${route.value}`}>${m.id}</a>`)}</span>`}</div>`;
}
