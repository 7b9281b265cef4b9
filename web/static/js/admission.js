// Admission on the page Overview: whether the server accepts new acquires, and how close its limits are.
import { html, Badge } from './ui.js';
import { hardLimit, isNear, limitName } from './gauge.js';
import { href, outage, overview } from './state.js';
import { useApi } from './parts/data.js';

/** How often the limit of a queue is requested, in ms. The overview has all figures that change. */
const interval = 60000;

/** @typedef {{tone: string, state: string, says?: string}} Admission */

/** @returns {Admission | null} null until the overview arrives */
export function useAdmission() {
  const data = overview.value?.data;
  const capacity = useApi('/admission', data && !outage.value ? {} : null, interval).data?.capacity;
  if (!data) return null;
  const { limits: gates = [], locks, connections } = data;
  const queue = capacity && locks ? [hardLimit('key_waiters', locks.longest_queue, capacity.waiters_per_key)] : [];
  const limits = [...gates, ...queue, hardLimit('connections', connections.open, connections.limit)];
  return stateOf(data, gates, limits);
}

/** @param {{of: Admission}} props */
export function AdmissionState({ of: { tone, state, says } }) {
  return html`<span class="admission-state data">
    <a href=${href('/cluster', { show: 'limits' })} title="Show the limits"><${Badge} kind=${tone}>${state}<//></a>
    ${says && html`<span class="muted">${says}</span>`}
  </span>`;
}

/**
 * @param {Api.Overview} overview
 * @param {Api.Limit[]} gates the limits that close admission
 * @param {Api.Limit[]} limits all limits
 */
function stateOf({ health, node }, gates, limits) {
  const names = (/** @type {Api.Limit[]} */ list) => list.map(limitName).join(', ');
  const closed = gates.filter((gate) => gate.rejecting);
  const full = limits.filter((limit) => limit.rejecting);
  const near = limits.filter(isNear);
  const isServing = health.state !== 'unavailable' && !node.draining;
  if (!isServing) return { tone: 'bad', state: 'Not granting locks' };
  if (closed.length > 0) return { tone: 'bad', state: 'Rejecting new requests', says: `At a limit: ${names(closed)}` };
  if (full.length > 0) return { tone: 'warn', state: 'Rejecting some requests', says: `At a limit: ${names(full)}` };
  if (near.length > 0) return { tone: 'warn', state: 'Accepting requests', says: `Near a limit: ${names(near)}` };
  return { tone: 'ok', state: 'Accepting requests' };
}
