// How much of an admission limit is in use.
import { html, Badge } from './ui.js';
import { count } from './format.js';

/** @type {Record<string, string>} */
const limitNames = { acquires: 'Acquires in flight', keys: 'Active keys', waiters: 'Waiters' };

/** Whether a limit rejects acquires, or soon may. @param {Api.Limit} limit */
function isNear(limit) {
  return limit.rejecting || limit.in_use >= limit.accept_below;
}

/** @param {Api.Limit} limit */
function stateOf(limit) {
  if (limit.rejecting) return { tone: 'bad', text: 'rejecting' };
  return isNear(limit) ? { tone: 'warn', text: 'near limit' } : { tone: 'ok', text: 'ok' };
}

/** @param {{of: Api.Limit}} props */
export function Gauge({ of: limit }) {
  const name = limitNames[limit.name] ?? limit.name;
  const { tone, text } = stateOf(limit);
  const marks = ['75%', '90%'];
  return html`<div class="gauge ${tone}" title=${`Metric: ticketing_admission_in_use{resource="${limit.name}"}`}>
    <div class="says"><h2>${name}</h2><${Badge} kind=${tone}>${text}</${Badge}></div>
    <div class="says"><b>${count(limit.in_use)}</b><span class="muted">of ${count(limit.limit)}</span></div>
    <div class="track" role="meter" aria-label="${name} in use" aria-valuenow=${limit.in_use} aria-valuemin="0"
      aria-valuemax=${limit.limit}>
      <i style=${{ width: `${Math.min(100, (100 * limit.in_use) / limit.limit)}%` }}></i>
      ${marks.map((left) => html`<span class="mark" style=${{ left }}></span>`)}
    </div>
    <div class="marks" aria-hidden="true">${marks.map((left) => html`<span style=${{ left }}>${left}</span>`)}</div>
  </div>`;
}
