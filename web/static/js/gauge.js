// How much of an admission limit is in use.
import { html, Badge } from './ui.js';
import { count } from './format.js';

/** Settings has the same names. @type {Record<string, string>} */
const limitNames = {
  acquires: 'Requests in progress',
  keys: 'Active keys',
  waiters: 'Waiters in total',
  key_waiters: 'Waiters per key',
  connections: 'TCP connections',
};

/** The part of a limit from which it counts as near. A closed limit accepts acquires again below it. */
const nearPart = 0.75;

/** @param {Api.Limit} limit */
export function limitName(limit) {
  return limitNames[limit.name] ?? limit.name;
}

/**
 * Describes a limit that rejects only while it is full.
 * @param {string} name @param {number} inUse @param {number} limit @returns {Api.Limit}
 */
export function hardLimit(name, inUse, limit) {
  const thresholds = { reject_at: limit, accept_below: Math.ceil(nearPart * limit) };
  return { name, limit, in_use: inUse, rejecting: inUse >= limit, rejected: 0, ...thresholds };
}

/** Whether a limit rejects acquires, or soon may. @param {Api.Limit} limit */
export function isNear(limit) {
  return limit.rejecting || limit.in_use >= limit.accept_below;
}

/** @param {Api.Limit} limit */
function stateOf(limit) {
  if (limit.rejecting) return { tone: 'bad', text: 'rejecting' };
  return isNear(limit) ? { tone: 'warn', text: 'near limit' } : { tone: 'ok', text: 'ok' };
}

/** @param {{of: Api.Limit}} props */
export function Gauge({ of: limit }) {
  const name = limitName(limit);
  const { tone, text } = stateOf(limit);
  const marks = limit.reject_at < limit.limit ? ['75%', '90%'] : [];
  return html`<div class="gauge ${tone}" title="The server starts to reject at ${count(limit.reject_at)}.">
    <h3>${name}</h3><${Badge} kind=${tone}>${text}</${Badge}>
    <div class="says"><b>${count(limit.in_use)}</b><span class="muted">of ${count(limit.limit)}</span></div>
    <div class="track" role="meter" aria-label="${name} in use" aria-valuenow=${limit.in_use} aria-valuemin="0"
      aria-valuemax=${limit.limit}>
      <i style=${{ width: `${Math.min(100, (100 * limit.in_use) / limit.limit)}%` }}></i>
      ${marks.map((left) => html`<span class="mark" style=${{ left }}></span>`)}
    </div>
  </div>`;
}
