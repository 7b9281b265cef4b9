// Admission on the page Overview: whether the server accepts new acquires, how close its limits are, and why it rejected any.
import { html, Badge, Key, Who } from './ui.js';
import { count } from './format.js';
import { Gauge, hardLimit, isNear, limitName } from './gauge.js';
import { countedReasons, rejectionOf } from './rejections.js';
import { href } from './state.js';
import { mineParameter } from './team.js';
import { useApi } from './parts/data.js';
import { Time } from './parts/time.js';

/** How often the limits are requested, in ms. */
const interval = 2000;

/** The time in which the card explains rejections. For older ones, it links to the page Cluster. */
const recent = '1h';

/** How many rejections of the history the card looks at. */
const searchedEntries = 200;

/** How often they are requested while the server rejects nothing more, in ms. */
const historyInterval = 10000;

/** @param {{of: Api.Overview}} props */
export function Admission({ of: overview }) {
  const admission = useApi('/admission', {}, interval).data;
  const { limits: gates, locks, connections } = overview;
  if (!gates || !locks) return null;

  const queue = admission && hardLimit('key_waiters', locks.longest_queue, admission.capacity.waiters_per_key);
  const limits = [...gates, ...(queue ? [queue] : []), hardLimit('connections', connections.open, connections.limit)];
  const { tone, state, says } = stateOf(overview, gates, limits);
  return html`<section class="card admission">
    <header>
      <h2>Admission</h2><${Badge} kind=${tone}>${state}<//><span>${says}</span>
      <a class="more" href="#/cluster?show=limits">Show the limits</a>
    </header>
    <div class="gauges">${limits.map((limit) => html`<${Gauge} key=${limit.name} of=${limit} />`)}</div>
    ${admission && html`<${Rejections} of=${admission} />`}
  </section>`;
}

/**
 * @param {Api.Overview} overview
 * @param {Api.Limit[]} gates the limits that close admission
 * @param {Api.Limit[]} limits all limits
 */
function stateOf({ health, node }, gates, limits) {
  const names = (/** @type {Api.Limit[]} */ list) => list.map((limit) => limitName(limit).toLowerCase()).join(', ');
  const closed = gates.filter((gate) => gate.rejecting);
  const full = limits.filter((limit) => limit.rejecting);
  const near = limits.filter(isNear);
  const isServing = health.state !== 'unavailable' && !node.draining;
  if (!isServing) return { tone: 'bad', state: 'closed', says: 'The server is not granting locks.' };
  if (closed.length > 0)
    return {
      tone: 'bad',
      state: 'closed',
      says: `New lock requests are rejected, because a limit was reached: ${names(closed)}.`,
    };
  if (full.length > 0)
    return {
      tone: 'warn',
      state: 'partly open',
      says: `Some clients are rejected, because a limit was reached: ${names(full)}.`,
    };
  if (near.length > 0) return { tone: 'warn', state: 'open', says: `Close to a limit: ${names(near)}.` };
  return { tone: 'ok', state: 'open', says: 'New lock requests are accepted.' };
}

/** Explains recent rejections, because a burst is usually over when somebody looks. @param {{of: Api.Admission}} props */
function Rejections({ of: { rejected, totals_since: since } }) {
  const total = countedReasons(rejected).reduce((sum, reason) => sum + rejected[reason], 0);
  const query = { kind: 'rejection', since: recent, limit: searchedEntries, ...mineParameter() };
  const polled = useApi('/activity', total > 0 ? query : null, historyInterval, String(total));
  const isAnswered = polled.data !== null || polled.problem !== null;
  if (total === 0 || !isAnswered) return null;

  const events = polled.data?.entries.map(({ event }) => event) ?? [];
  const reasons = [...new Set(events.map(({ text }) => text))].filter((reason) => rejected[reason] > 0);
  const explained = reasons.reduce((sum, reason) => sum + rejected[reason], 0);
  const start = since ? html`<${Time} at=${since} />` : 'the leader started';
  const others = html`<li><p class="muted">
    ${acquires(total - explained)} rejected${explained > 0 && ' for other reasons'} since ${start}.${' '}
    <a href="#/cluster?show=limits">Show why</a>
  </p></li>`;
  const items = reasons.map((reason) => {
    const recorded = events.filter(({ text }) => text === reason);
    return html`<${Reason} key=${reason} recorded=${recorded} total=${rejected[reason]} start=${start} />`;
  });
  return html`<ul class="rejections" aria-label="Rejected acquires">${items}${total > explained && others}</ul>`;
}

/** Returns the newest event of the key that has the most. @param {Api.PastEvent[]} events the newest first */
function typicalOf(events) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { key } of events) counts.set(key, (counts.get(key) ?? 0) + 1);
  const most = Math.max(...counts.values());
  return events.find(({ key }) => counts.get(key) === most) ?? events[0];
}

/** @param {number} n */
function acquires(n) {
  return n === 1 ? '1 acquire was' : `${count(n)} acquires were`;
}

/**
 * @param {{recorded: Api.PastEvent[], total: number, start: Content}} props
 *   recorded: the rejections with one reason that the history has kept, the newest first; start: since when the total counts
 */
function Reason({ recorded, total, start }) {
  const [latest, typical] = [recorded[0], typicalOf(recorded)];
  const { name, why, advice } = rejectionOf(latest.text);
  return html`<li>
    <p><b>${name}: ${acquires(total)} rejected</b> <span class="muted">since ${start}</span></p>
    <p>${why} <span class="muted">${advice}</span></p>
    <div class="latest">
      <span class="muted">Last recorded at <${Time} at=${latest.at_ms} />. Most affected:</span>
      <${Key} of=${typical.key} /><span class="muted">with clients such as</span><${Who} of=${typical} brief />
    </div>
    <a class="button" href=${href('/history', { kind: 'rejection', since: recent })}>Show the rejections</a>
  </li>`;
}
