// The names, colours and sentences of the entries of History. No side effects.
import { count, duration, hostOf, keyText, programOf, times, whoText } from '../format.js';
import { modeOf, resultOf } from '../outcome.js';

/** @typedef {import('./entry.js').Entry} Entry */
/** @typedef {'bad' | 'warn' | 'accent' | 'ok' | ''} Tone */

/** From this length on, a wait is unusual, in ms. */
export const longWait = 1000;

/** From this length on, the server lists a wait as a problem, in ms. */
const longQueueWait = 10000;

/** The server can't tell a crash from a hang or a lost connection, so it names no cause. */
const silentExpiry = 'Its lease expired, and no later request for this lock is recorded.';

/** The filters, the most serious one first. @type {Record<Api.Topic, {label: string, tone: Tone}>} */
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

/** The kinds of events whose names are not those of their results. @type {Record<string, [string, Tone]>} */
const headings = {
  outage: ['Outage', 'bad'],
  deadlock: ['Deadlock', 'bad'],
  deadlock_ended: ['Deadlock ended', 'ok'],
  node_down: ['Node down', 'bad'],
  node_up: ['Node up', 'ok'],
  node_removed: ['Node removed', 'accent'],
  started: ['Started', 'accent'],
  leader: ['New leader', 'accent'],
  action: ['Action', 'accent'],
  cooldown_ended: ['Cooldown ended', 'accent'],
  expired: ['Lock expired', 'bad'],
  forced: ['Forced release', 'bad'],
  not_current: ['Stale token', 'warn'],
  pile_up: ['Pile-up', 'warn'],
  failed_tries: ['Failed tries', 'warn'],
  timeout: ['Timeout', 'warn'],
  cancelled: ['Gave up', 'warn'],
  disconnected: ['Gave up', 'warn'],
  busy: ['Rejected', 'warn'],
  rejected: ['Rejected', 'warn'],
  limit: ['Limit', 'warn'],
};

/** What an operator did, by the name of the action. @type {Record<string, string>} */
const deeds = {
  'force-release': 'released the lock by force',
  'release-all': 'released several locks by force',
  'end-cooldown': 'ended the cooldown',
  stop: 'asked to stop the work',
  'pause-job': 'paused the job',
  'resume-job': 'resumed the job',
  'reset-job': 'reset the job',
  'forget-job': 'removed the job',
  'drop-waiter': 'removed a waiter',
  'close-connection': 'closed a connection',
  drain: 'drained a node',
  transfer: 'transferred the leadership',
  'add-member': 'added a node',
  'promote-member': 'promoted a node to voter',
  'remove-member': 'removed a node',
  'stop-expecting-backups': 'told the server to stop expecting daily backups',
  'finalize-upgrade': 'finalized the upgrade',
  snapshot: 'made a backup',
  'restore-snapshot': 'restored a backup',
  'download-backup': 'downloaded a backup',
  'download-support': 'downloaded a support archive',
  'test-receiver': 'sent a test notification',
  'waive-grace-period': 'waived the grace period',
  generate: 'created a bundle',
  'apply-bundle': 'applied a bundle',
  'change-settings': 'changed the settings',
  'finish-settings': 'finished a settings change',
  'receive-settings': 'passed on a settings change',
  'download-description': 'downloaded the cluster’s description',
  'pull-bundle': 'pulled the bundle',
  'configure-appliance': 'configured the appliance',
  'restart-appliance': 'asked an appliance to restart',
  'install-update': 'installed an update',
  'restart-node': 'restarted a node',
};

/** Whether a holder reported something else than a success. @param {Api.PastEvent} event */
function isFailure(event) {
  const isEnd = ['released', 'watched', 'not_current'].includes(event.kind);
  return isEnd && Boolean(event.outcome) && resultOf(event).tone === 'bad';
}

/** Whether the result in a late release has replaced the loss of a run. @param {Api.PastEvent} event */
function isLateResult(event) {
  return event.kind === 'not_current' && Boolean(event.outcome);
}

/**
 * Whether another program or host released a lock. A script normally acquires and releases with two processes.
 * @param {Api.PastEvent} event
 */
export function wasReleasedByOther({ client, address, released_by: by }) {
  if (!by) return false;
  return programOf(by.client) !== programOf(client) || hostOf(by.address) !== hostOf(address);
}

/** Returns the short name of an entry and its colour. @param {Entry} entry @returns {[string, Tone]} */
export function headingOf({ event }) {
  if (event.late?.overlap && event.kind !== 'not_current') return ['Possible overlap', 'bad'];
  if (isLateResult(event)) return ['Late result', isFailure(event) ? 'bad' : 'ok'];
  if (event.late && event.kind === 'not_current') return [`Late ${event.text}`, 'warn'];
  if (event.standby) return ['Standby', ''];
  if (isPlainQueue(event)) return ['Queue', ''];
  if (event.kind === 'watched' && event.outcome === 'lost') return ['Run lost', 'bad'];
  if (isFailure(event)) return ['Run failed', 'bad'];
  if (event.kind === 'released' && event.gave_up) return ['Lock lost', 'bad'];
  if (event.kind === 'granted') return event.waited_ms >= longWait ? ['Long wait', 'warn'] : ['Granted', ''];
  const { name, tone } = resultOf(event);
  return headings[event.kind] ?? [name[0].toUpperCase() + name.slice(1), /** @type {Tone} */ (tone)];
}

/** Whether a group of waits is just clients taking turns, and all got the lock soon. @param {Api.PastEvent} event */
function isPlainQueue({ pile_up: waits, cause }) {
  return cause?.kind === 'queue' && waits?.timeouts === 0 && waits.longest_wait_ms < longQueueWait;
}

/** Returns a client's name, or its address. @param {{client: string, address: string}} who */
function nameOf(who) {
  return who.client ? keyText(who.client) : whoText(who);
}

/** Formats a duration that is never split between two lines. @param {number} ms */
function length(ms) {
  return duration(ms).replaceAll(' ', '\u00a0');
}

/** Says how long a state lasted. The feed doesn't know that yet. @param {Entry} entry */
function lasting({ event, ongoing }) {
  if (event.held_for_ms === 0) return '';
  return ` for ${length(event.held_for_ms)}${ongoing ? ' so far' : ''}`;
}

/**
 * Says how long an acquire waited, and why. Only the server decides the cause. Old stored waits have just a holder.
 * @param {Api.PastEvent} wait
 */
export function waitText({ waited_ms: waited, cause, standby, holder, cooldown_after: last }) {
  const text = `${length(waited)}${standby ? ' as a standby' : ''}`;
  if (cause) return `${text} because ${keyText(cause.text)}`;
  if (holder) return `${text} (holder at that time: ${nameOf(holder)})`;
  if (last) return `${text} (cooldown at that time, after ${nameOf(last)})`;
  return waited >= longWait ? `${text} (the cause isn’t recorded)` : text;
}

/** Says how long a client that timed out was willing to wait, or returns ''. @param {Api.PastEvent} event */
export function limitText({ wait_limit_ms: limit }) {
  return limit ? `Its wait limit was ${length(limit)}.` : '';
}

/** Says what is known about the holder of an expired lock. @param {Entry} entry */
function expiryText({ event, seq }) {
  const known = [event.why_lost, event.last_heard].filter(Boolean);
  if (known.length > 0) return keyText(known.join(' '));
  return event.outage || event.late || seq ? '' : silentExpiry;
}

/** Counts failed tries. @param {number} n */
export function triesText(n) {
  return `${count(n)} failed ${n === 1 ? 'try' : 'tries'}`;
}

/** Says how often an acquire was repeated, after a space, or returns ''. @param {Api.PastEvent} event */
export function repeatsText({ tries, at_ms: last }) {
  if (!tries || tries.count === 1) return '';
  return ` ${times(tries.count)} in ${length(Math.max(1, last - tries.from_ms))}`;
}

/** Names the first victims of an outage. @param {Api.PastEvent} event */
export function victimsText({ outage }) {
  const { victim_count: total = 0, victims = [] } = outage ?? {};
  if (total === 0) return '';
  const named = victims.slice(0, 3).map(({ key }) => keyText(key));
  const others = total > named.length ? ` and ${count(total - named.length)} more` : '';
  return `Possibly affected: ${named.join(', ')}${others}`;
}

/** Lists the small facts of a grant, for an event that has no page. @param {Api.PastEvent} event */
export function factsText(event) {
  return joined([
    event.client && event.address,
    event.slots && modeOf(event.slots),
    event.note && `note ${keyText(event.note)}`,
    event.renewals && `renewed ${times(event.renewals)}`,
    event.cooldown_ms && `cooling down for ${duration(event.cooldown_ms)}`,
    event.token && `${event.kind === 'watched' ? 'run' : 'token'} ${event.token}`,
  ]);
}

/** @param {(string | number | false | undefined)[]} parts */
export function joined(parts) {
  return parts.filter(Boolean).join(' · ');
}

/** Says how the work of a holder ended. @param {Api.PastEvent} event */
function ending({ outcome, exit_code: code, signal }) {
  if (code) return `failed with exit code ${code}`;
  if (outcome === 'signalled') return signal ? `ended by signal ${signal}` : 'ended by a signal';
  if (outcome === 'timed_out') return 'reached its time limit';
  return outcome === 'interrupted' ? 'was interrupted' : 'failed';
}

/** Says what an action changed beside the key. @param {import('./entry.js').Action} action */
function targetText({ target = '', pause_ms: pause, token }) {
  if (!pause) return target;
  return token ? `pause of ${duration(pause)}, token ${token}` : `pause of ${duration(pause)}`;
}

/** @param {import('./entry.js').Action} action @param {Api.AuditLine} [line] @returns {[string, string]} */
function describeAction(action, line) {
  const { name, outcome, reason, user } = action;
  const who = user ? keyText(user) : 'An admin';
  const sentences = {
    done: `${who} ${deeds[name] ?? `used ${name}`}`,
    pending: `${who} began a forced release, which waited for the work to stop`,
    rejected: `${who} tried ${name}, which was rejected`,
    unknown: `${who} tried ${name}, with an unknown result`,
    requested: `${who} began ${name}, and the audit log has no result`,
  };
  const detail = [reason && `“${keyText(reason)}”`, keyText(targetText(action)), keyText(line?.error ?? '')];
  return [sentences[outcome], joined(detail)];
}

/** @param {Api.PastEvent} event @returns {[string, string]} */
function describeRelease(event) {
  const who = nameOf(event);
  const held = length(event.held_for_ms);
  if (event.gave_up)
    return [
      `${who} lost the lock, and released it after ${held}`,
      keyText(event.why_lost ?? 'It couldn’t renew the lock in time, or reached its maximum hold time.'),
    ];
  if (event.outage && event.outcome === 'failed')
    return [`${who} had an error, or had to give up its work, after ${held}`, ''];
  if (event.outage) return [`${who} had to give up its work after ${held}`, ''];
  if (isFailure(event)) return [`${who} ${ending(event)} after ${held}`, ''];
  if (event.released_by && wasReleasedByOther(event))
    return [`${nameOf(event.released_by)} released the lock of ${who}`, ''];
  return [`${who} ${event.outcome ? 'succeeded' : 'released the lock'} after ${held}`, resultOf(event).means];
}

/** @param {Api.PastEvent} event @returns {[string, string]} */
function describeWatched(event) {
  const who = nameOf(event);
  const ran = length(event.held_for_ms);
  const { means } = resultOf(event);
  if (event.outcome === 'lost' || event.outcome === 'finished') return [`${who} sent no result after ${ran}`, means];
  const result = isFailure(event) ? ending(event) : 'succeeded';
  return [`${who} ${result} after ${ran}`, 'It ran with --watch-only, so it held no lock.'];
}

/** @param {Api.PastEvent} event @returns {[string, string]} */
function describeLateResult(event) {
  const result = isFailure(event) ? ending(event) : 'succeeded';
  const detail = event.late ? '' : 'The work had ended in time, so the run no longer counts as lost.';
  return [`${nameOf(event)} ${result}, and its result arrived after the lock had expired`, detail];
}

/**
 * Returns the sentence of an entry, and a detail that may be empty. Both are escaped.
 * @param {Entry} entry
 * @returns {[string, string]}
 */
export function describe(entry) {
  if (entry.action) return describeAction(entry.action, entry.audit);

  const { event } = entry;
  const who = nameOf(event);
  const text = keyText(event.text);
  const held = length(event.held_for_ms);
  const waited = waitText(event);
  const afterWait = event.cause ? ` after waiting ${waited}` : '';
  switch (event.kind) {
    case 'pile_up':
      return [text, pileUpText(event)];
    case 'outage':
      return [`No locks were granted${lasting(entry)}`, text];
    case 'deadlock':
      return [`Clients waited for each other${lasting(entry)}`, text.replace(/^deadlock: /, '')];
    case 'deadlock_ended':
      return [`A deadlock ended after ${held}`, ''];
    case 'node_down':
      return [`${who} was down${lasting(entry)}`, text];
    case 'node_up':
      return [`${who} is back after ${held}`, ''];
    case 'node_removed':
      return [`${who} was removed after being down for ${held}`, ''];
    case 'started':
      return [`${event.client ? who : 'The server'} started`, ''];
    case 'leader':
      return [`${who} became the leader${/, because .*/.exec(text)?.[0] ?? ''}`, ''];
    case 'action':
      return ['An admin acted', text];
    case 'cooldown_ended':
      return ['An admin ended the cooldown', ''];
    case 'expired':
      return [`The lock of ${who} expired after ${held}`, expiryText(entry)];
    case 'forced':
      return [`An admin force-released the lock of ${who} after ${held}`, ''];
    case 'not_current':
      if (isLateResult(event)) return describeLateResult(event);
      return [
        `${event.client || event.address ? who : 'An admin'} sent a ${text} for a grant that had ended`,
        text === 'release' && !event.late && !entry.seq ? 'It may have repeated a release whose answer was lost.' : '',
      ];
    case 'failed_tries':
      return [`${who} found the lock unavailable${repeatsText(event)}`, 'It had asked not to wait.'];
    case 'released':
      return describeRelease(event);
    case 'watched':
      return describeWatched(event);
    case 'renewed':
      return [`${who} renewed the lock, which it has held for ${held}`, ''];
    case 'granted':
      return [event.waited_ms > 0 ? `${who} waited ${waited}` : `${who} got the lock`, ''];
    case 'reclaimed':
      return [`${who} repeated its request and got the lock${afterWait}`, ''];
    case 'interrupted':
      return [`${who} has waited ${waited}`, resultOf(event).means];
    case 'timeout':
    case 'cancelled':
      return [
        event.waited_ms > 0 ? `${who} gave up after waiting ${waited}` : `${who} found the lock already held`,
        joined([limitText(event), text]),
      ];
    case 'disconnected':
      return [`${who} disconnected after waiting ${waited}`, ''];
    case 'skipped':
    case 'paused':
      return [`${who} didn’t run${afterWait}`, resultOf(event).means];
    case 'redirected':
      return [`${who} was redirected to the leader${afterWait}`, text];
    case 'busy':
    case 'rejected':
      return [
        `${who} was rejected${repeatsText(event) || afterWait}`,
        resultOf(event).means || `Reason: ${text.replaceAll('_', ' ')}`,
      ];
    case 'limit':
    case 'dropped':
      return [text, ''];
    default:
      return [`${who} got no clear result${afterWait}`, text];
  }
}

/** @param {Api.PastEvent} event */
function pileUpText({ pile_up: pileUp }) {
  if (!pileUp) return '';
  const gaveUp = pileUp.timeouts > 0 && `${count(pileUp.timeouts)} timed out`;
  return joined([`The longest wait was ${length(pileUp.longest_wait_ms)}`, gaveUp]);
}
