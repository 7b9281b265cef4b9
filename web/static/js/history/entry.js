// The entries of History, whatever their source: the stored history, the audit logs or the feed. No side effects.

/**
 * @typedef {object} Entry
 * @property {Api.PastEvent} event its id is empty if no link can lead to it
 * @property {number} at_ms
 * @property {Api.Topic} [topic]
 * @property {boolean} [run] it has a run's page
 * @property {Action} [action] only from History
 * @property {Api.AuditLine} [audit] what the audit log says about the action
 * @property {string} [seq] the number of an event from the feed
 */

/** @typedef {Omit<NonNullable<Api.ActivityEntry['action']>, 'outcome'> & {outcome: Api.AuditLine['outcome']}} Action */

/** From this length on, a list stresses a wait. In ms. */
export const longWait = 1000;

/** The filters, the most serious one first. @type {Record<Api.Topic, {label: string, tone: string}>} */
export const topics = {
  outage: { label: 'Outages', tone: 'bad' },
  deadlock: { label: 'Deadlocks', tone: 'bad' },
  failure: { label: 'Failed runs', tone: 'bad' },
  lost: { label: 'Expired or forced', tone: 'bad' },
  node: { label: 'Nodes', tone: 'accent' },
  leader: { label: 'Leaders', tone: 'accent' },
  action: { label: 'Actions', tone: 'accent' },
  rejection: { label: 'Rejections', tone: 'warn' },
  wait: { label: 'Waits and timeouts', tone: 'warn' },
  other: { label: 'Other', tone: 'warn' },
};

/** The kinds of events that begin a state. In the history, held_for_ms says how long it lasted. */
const lastingKinds = ['outage', 'deadlock', 'node_down'];

/** Returns an event whose other fields are empty. @param {Partial<Api.PastEvent>} fields @returns {Api.PastEvent} */
export function pastEvent(fields) {
  const texts = { id: '', kind: '', key: '', client: '', address: '', token: '', text: '' };
  return { ...texts, at_ms: 0, ago_ms: 0, waited_ms: 0, held_for_ms: 0, renewals: 0, holder: null, ...fields };
}

/** @param {Api.PastEvent} event of a timeline @returns {Entry} */
export function entryOf(event) {
  return { event, at_ms: event.at_ms };
}

/** @param {Api.Event} live from the feed @param {number} now when it arrived @returns {Entry} */
export function liveEntry(live, now) {
  const event = pastEvent({ ...live, at_ms: now - (live.ago_ms ?? 0) });
  return { ...entryOf(event), seq: live.seq };
}

/** Returns when a wait began, or the first one of a series. @param {Api.PastEvent} event */
export function startOf(event) {
  return event.pile_up?.from_ms ?? event.tries?.from_ms ?? event.at_ms - event.waited_ms;
}

/** Returns when an event ended, or the state that it began. @param {Api.PastEvent} event */
function endOf(event) {
  return event.at_ms + (lastingKinds.includes(event.kind) ? event.held_for_ms : 0);
}

/** How much of a hold belongs to the incident of its loss, in ms. More would dwarf an overlap. */
const beforeLoss = 60000;

/**
 * Returns the time that an event is about: its wait or hold, and a late request after it.
 * @param {Api.PastEvent} event @returns {[from: number, to: number]}
 */
export function incidentOf(event) {
  const { at_ms: at, held_for_ms: held, kind, late } = event;
  if (lastingKinds.includes(kind)) return [at, endOf(event)];
  if (event.pile_up) return [startOf(event), at]; // the hold that it names can end later
  if (late) return [at - Math.min(held, beforeLoss), Math.max(at, late.at_ms)];
  return [Math.min(startOf(event), at - held), at];
}

/** Returns how far a time is from an entry, in ms. @param {Entry} entry @param {number} at */
function distance({ event }, at) {
  return Math.max(0, startOf(event) - at, at - endOf(event));
}

/**
 * Returns the entry that is nearest to a time. An outage wins a tie, and then the longest wait.
 * @param {Entry[]} list
 * @param {number} at
 * @returns {Entry | undefined}
 */
export function nearest(list, at) {
  const isOutage = (/** @type {Entry} */ entry) => Number(entry.topic === 'outage');
  /** @param {Entry} a @param {Entry} b */
  const order = (a, b) =>
    distance(a, at) - distance(b, at) || isOutage(b) - isOutage(a) || b.event.waited_ms - a.event.waited_ms;
  return [...list].sort(order)[0];
}
