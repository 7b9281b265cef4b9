// The attributes of a trace that people ask about, in words. No side effects.
import { count, duration, keyText, times } from './format.js';
import { modeOf } from './outcome.js';

/** A wait limit of a year is how clients wait without a limit, in ms. */
const unlimitedWait = 365 * 24 * 3600000;

/** @type {Record<string, string>} */
const samplingReasons = {
  ratio: 'It was sampled',
  caller: 'Its caller was traced',
  slow: 'It was slow',
  unknown: 'Its outcome is unknown',
  failed: 'It failed',
  link: 'It belongs to a traced acquire',
  expired: 'Its lease expired',
  lost: 'The lock was lost',
};

/** @param {string} seconds */
const length = (seconds) => duration(1000 * Number(seconds));

/** @param {string} seconds */
function waitLimit(seconds) {
  if (Number(seconds) === 0) return 'It didn’t wait';
  return 1000 * Number(seconds) >= unlimitedWait ? 'No limit' : length(seconds);
}

/** @param {string} ahead */
const queuePlace = (ahead) => (ahead === '0' ? '' : count(Number(ahead)));

/**
 * The label, the attribute and the format of each fact. An empty text leaves the fact out.
 * @type {[string, string, (value: string) => string][]}
 */
const formats = [
  ['Fencing token', 'ticketing.token', String],
  ['Lease', 'ticketing.lease_s', length],
  ['Wait limit', 'ticketing.wait_limit_s', waitLimit],
  ['Waiters ahead', 'ticketing.queue_position', queuePlace],
  ['Mode', 'ticketing.slots', (slots) => modeOf(Number(slots))],
  ['Held for', 'ticketing.held_s', length],
  ['Too late by', 'ticketing.late_s', length],
  ['Renewed', 'ticketing.renewals', (n) => times(Number(n))],
  ['Result of the work', 'ticketing.work.outcome', (outcome) => outcome.replace('_', ' ')],
  ['Exit code', 'ticketing.work.exit_code', String],
  ['Signal', 'ticketing.work.signal', String],
  ['Node', 'ticketing.node', keyText],
  ['Caller’s trace (not sampled)', 'ticketing.caller_trace_id', String],
  ['Why it was traced', 'ticketing.sampling_reason', (reason) => samplingReasons[reason] ?? reason],
];

/**
 * Returns the facts of a trace as labels and texts.
 * @param {Record<string, string>} attributes those of its first span
 * @returns {[string, string][]}
 */
export function traceFacts(attributes) {
  const known = formats.filter(([, attribute]) => attributes[attribute]);
  /** @type {[string, string][]} */
  const facts = known.map(([label, attribute, format]) => [label, format(attributes[attribute])]);
  return facts.filter(([, text]) => text !== '');
}

/**
 * The results of the traces that have no outcome, by the name of their first span.
 * @type {Record<string, {result: string, css: string, means: string} | undefined>}
 */
export const grantResults = {
  hold: { result: 'held', css: 'muted', means: 'the client held the lock' },
  release: { result: 'released', css: 'muted', means: 'the holder released the lock' },
  expire: { result: 'expired', css: 'kind warn', means: 'the lease expired' },
  lost: { result: 'lost', css: 'kind bad', means: 'the holder outlasted its lease' },
};
