// The names, colours and sentences of the entries of History. No side effects.
import { duration, keyText, whoText } from '../format.js';
import { resultOf } from '../outcome.js';

/** @typedef {'bad' | 'warn' | 'accent' | 'ok' | ''} Tone */

/** The filters, the most serious one first. @type {Record<Api.Topic, {label: string, tone: Tone}>} */
export const topics = {
  outage: { label: 'Outages', tone: 'bad' },
  deadlock: { label: 'Deadlocks', tone: 'bad' },
  failure: { label: 'Failed runs', tone: 'bad' },
  lost: { label: 'Lost locks', tone: 'bad' },
  node: { label: 'Nodes', tone: 'accent' },
  leader: { label: 'Leaders', tone: 'accent' },
  action: { label: 'Actions', tone: 'accent' },
  rejection: { label: 'Rejections', tone: 'warn' },
  wait: { label: 'Long waits', tone: 'warn' },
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
  expired: ['Lock lost', 'bad'],
  forced: ['Forced release', 'bad'],
  not_current: ['Stale token', 'warn'],
  granted: ['Long wait', 'warn'],
  timeout: ['Gave up', 'warn'],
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
  'promote-member': 'gave a node its vote',
  'remove-member': 'removed a node',
  'finalize-upgrade': 'finalized the upgrade',
  snapshot: 'made a backup',
  'restore-snapshot': 'restored a backup',
};

/** Returns the short name of an entry and its colour. @param {Api.ActivityEntry} entry @returns {[string, Tone]} */
export function headingOf({ event, topic }) {
  if (topic === 'failure') return ['Run failed', 'bad'];
  const name = event.kind.replaceAll('_', ' ');
  return headings[event.kind] ?? [name[0].toUpperCase() + name.slice(1), topics[topic].tone];
}

/** Returns a client's name, or its address. @param {{client: string, address: string}} who */
function nameOf(who) {
  return who.client ? keyText(who.client) : whoText(who);
}

/** Says how long a state lasted. @param {Api.ActivityEntry} entry */
function lasting({ event, ongoing }) {
  return `for ${duration(event.held_for_ms)}${ongoing ? ' so far' : ''}`;
}

/** Says what an acquire waited for. @param {Api.PastEvent} event */
function obstacle({ holder, cooldown_after: cooled }) {
  if (holder) return ` for ${nameOf(holder)}`;
  return cooled ? ` for the cooldown after ${nameOf(cooled)}` : '';
}

/** Says how the work of a holder ended. @param {Api.PastEvent} event */
function ending({ outcome, exit_code: code, signal }) {
  if (code) return `failed with exit code ${code}`;
  if (outcome === 'signalled') return signal ? `ended by signal ${signal}` : 'ended by a signal';
  if (outcome === 'timed_out') return 'reached its time limit';
  return outcome === 'interrupted' ? 'was interrupted' : 'failed';
}

/** Says what an action changed beside the key. @param {NonNullable<Api.ActivityEntry['action']>} action */
function targetText({ target = '', pause_ms: pause, token }) {
  if (!pause) return target;
  return token ? `pause of ${duration(pause)}, token ${token}` : `pause of ${duration(pause)}`;
}

/** @param {NonNullable<Api.ActivityEntry['action']>} action @returns {[string, string]} */
function describeAction(action) {
  const { name, outcome, reason, user } = action;
  const who = user ? keyText(user) : 'An operator';
  const sentences = {
    done: `${who} ${deeds[name] ?? `used ${name}`}`,
    rejected: `${who} tried ${name}, which was rejected`,
    unknown: `${who} tried ${name}, with an unknown result`,
  };
  const detail = [reason && `“${keyText(reason)}”`, keyText(targetText(action))].filter(Boolean).join(' · ');
  return [sentences[outcome], detail];
}

/**
 * Returns the sentence of an entry, and a detail that may be empty. Both are escaped.
 * @param {Api.ActivityEntry} entry
 * @returns {[string, string]}
 */
export function describe(entry) {
  if (entry.action) return describeAction(entry.action);

  const { event } = entry;
  const who = nameOf(event);
  const text = keyText(event.text);
  const held = duration(event.held_for_ms).replaceAll(' ', '\u00a0'); // it ends many sentences
  const waited = `${duration(event.waited_ms)}${obstacle(event)}`;
  if (entry.topic === 'failure') return [`${who} ${ending(event)} after ${held}`, ''];
  switch (event.kind) {
    case 'outage':
      return [`No locks were granted ${lasting(entry)}`, text];
    case 'deadlock':
      return [`Clients waited for each other ${lasting(entry)}`, text.replace(/^deadlock: /, '')];
    case 'deadlock_ended':
      return [`A deadlock ended after ${held}`, ''];
    case 'node_down':
      return [`${who} was down ${lasting(entry)}`, text];
    case 'node_up':
      return [`${who} is back after ${held}`, ''];
    case 'node_removed':
      return [`${who} was removed after being down for ${held}`, ''];
    case 'started':
      return [`${event.client ? who : 'The server'} started`, ''];
    case 'leader':
      return [`${who} became the leader`, ''];
    case 'cooldown_ended':
      return ['An operator ended the cooldown', ''];
    case 'expired':
      return [`${who} lost the lock after ${held}`, event.outage ? '' : 'Its lease expired without a renewal.'];
    case 'forced':
      return [`An operator took the lock from ${who} after ${held}`, ''];
    case 'not_current':
      return [`${event.client || event.address ? who : 'An operator'} sent a ${text} for a grant that had ended`, ''];
    case 'released':
      return [`${event.released_by ? nameOf(event.released_by) : 'Another client'} released the lock of ${who}`, ''];
    case 'granted':
      return [`${who} waited ${waited}`, ''];
    case 'timeout':
    case 'cancelled':
      return [`${who} gave up after waiting ${waited}`, text];
    case 'disconnected':
      return [`${who} disconnected after waiting ${waited}`, ''];
    case 'busy':
    case 'rejected':
      return [`${who} was rejected`, resultOf(event).means || `Reason: ${text.replaceAll('_', ' ')}`];
    case 'limit':
      return [text, ''];
    default:
      return [`${who} got no clear result`, text];
  }
}
