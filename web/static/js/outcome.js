// How events and the ends of grants are named and coloured. No side effects.
import { kinds } from './events.js';
import { count } from './format.js';
import { rejectionOf } from './rejections.js';

/**
 * @typedef {{outcome?: string, exit_code?: number, signal?: number, slots?: number, note?: string,
 *   released_by?: Api.Releaser, errored?: boolean, gave_up?: boolean}} Details
 */

/** @type {Record<string, [tone: string, explanation: string]>} */
const outcomes = {
  succeeded: ['ok', ''],
  failed: ['bad', ''],
  signalled: ['bad', ''],
  timed_out: ['bad', 'The work was stopped at its time limit.'],
  cut_short: [
    'warn',
    'Warning: the command succeeded, but its child processes had to be stopped. Their work may be incomplete.',
  ],
  interrupted: ['bad', 'The work was stopped before it had finished, so it doesn’t count as a success.'],
  expired: ['bad', 'The lease ran out before a renewal or a release arrived.'],
  lost: [
    'bad',
    'The holder gave up the lock while it was still at work: it couldn’t renew it, or reached its maximum hold time.',
  ],
};

/** These replace the outcomes for a watched run. @type {Record<string, [tone: string, explanation: string]>} */
const withoutResult = {
  lost: ['bad', 'Its host stopped reporting. If the result arrives later, it replaces this one.'],
  finished: ['', 'It stopped reporting while the server was unavailable. Its result may still arrive.'],
};

/** An error only marks a hold, so it doesn't get the colour of a failed run. */
const errored = { name: 'error', tone: 'warn', means: 'The code that held the lock ended with an error.', code: '' };
const gaveUp = {
  name: 'lost',
  tone: 'bad',
  means: 'Its holder gave it up, because it couldn’t renew it in time or reached its maximum hold time.',
  code: '',
};

/**
 * Returns the result of an event: its name, its code, the class of its colour, and what it means.
 * @param {Details & {kind: string, text?: string}} e
 */
export function resultOf(e) {
  if (e.gave_up && e.kind === 'released' && !e.outcome) return gaveUp;
  if (e.errored && !e.outcome) return errored;
  const outcome = outcomeOf(e);
  const known = (e.kind === 'watched' && withoutResult[outcome]) || outcomes[outcome];
  const [tone, means] = known ?? [kinds[e.kind] ?? '', reasonOf(e)];
  const name = outcome ? outcomeName(outcome) : kindName(e.kind);
  return { name, tone, means, code: codeOf(e) };
}

/** The API gives every expiry the outcome "lost", even if its holder had crashed. @param {Details & {kind: string}} e */
function outcomeOf({ kind, outcome, gave_up }) {
  const expired = kind === 'expired' || (outcome === 'lost' && kind !== 'watched');
  if (expired) return 'expired';
  return outcome ?? (gave_up ? 'lost' : '');
}

/** @param {string} outcome */
function outcomeName(outcome) {
  return outcome === 'signalled' ? 'failed' : outcome.replace('_', ' ');
}

/** Plain words for the API's terms. Here, "interrupted" is the word for a stopped run. @type {Record<string, string>} */
const kindNames = { interrupted: 'still waiting', reclaimed: 'granted again', exhausted: 'out of fencing tokens' };

/** @param {string} kind */
export function kindName(kind) {
  return kindNames[kind] ?? kind.replace('_', ' ');
}

/** Explains the results of an acquire that aren't obvious. @param {{kind: string, text?: string}} e */
function reasonOf({ kind, text = '' }) {
  if (kind === 'skipped') return 'The job had already succeeded, and wasn’t due again yet.';
  if (kind === 'paused') return 'An admin had paused the job.';
  if (kind === 'interrupted') return 'This node stopped serving, and the client keeps waiting at the next leader.';
  return kind === 'rejected' || kind === 'busy' ? rejectionOf(text).why : '';
}

/** @param {Details} e */
function codeOf({ exit_code, signal, outcome }) {
  if (exit_code) return `exit code ${exit_code}`;
  if (signal) return `signal ${signal}`;
  return outcome === 'cut_short' ? 'children stopped' : '';
}

/** The slots of a shared lock. */
export const unlimited = 2 ** 32 - 1;

/** @param {number} [slots] */
export function modeOf(slots) {
  if (!slots) return 'exclusive';
  return slots === unlimited ? 'shared' : `1 of ${count(slots)} slots`;
}

/**
 * Explains why a waiter of a key with shared grants doesn't get in.
 * @param {{position: number, slots?: number}} waiter @param {{holders?: number, slots?: number}} row
 */
export function obstacle({ position, slots = 1 }, { holders = 0, slots: limit = 1 }) {
  if (holders === 0) return '';
  if (slots === 1) return 'all holders must release first';
  if (holders >= limit) return `all ${count(limit)} slots are taken`;
  if (holders >= slots) return `it needs fewer than ${count(slots)} holders`;
  return position > 1 ? 'a slot is free, but earlier waiters go first' : '';
}
