// Finds what went wrong among a key's waits and holds. No side effects.
import { incidentOf } from '../history/entry.js';
import { wasReleasedByOther } from '../history/words.js';

/** @typedef {import('./recording.js').Turn} Turn */
/** @typedef {{title: string, tone?: string, turns: Turn[], span: import('./layout.js').Span, id?: string}} Finding */

/** @param {Turn} turn */
const metCooldown = ({ acquire }) => acquire.cooldown_after || acquire.cause?.kind === 'cooldown';

/** @param {Turn} turn */
const stoodBy = ({ acquire }) => acquire.kind === 'timeout' && acquire.standby;

/** A server that sends no wait limits has waited at least this long before a timeout, in ms. */
const shortestTimeout = 100;

/** The feed reports a try as a timeout too, but only the history counts tries. @param {Turn} turn */
function timedOut({ acquire }) {
  const hasWaited = Boolean(acquire.wait_limit_ms) || acquire.waited_ms >= shortestTimeout;
  return acquire.kind === 'timeout' && !acquire.standby && hasWaited;
}

/** @param {Turn} turn */
const left = ({ acquire }) => acquire.kind === 'cancelled' || acquire.kind === 'disconnected';

/** @type {[title: string, tone: string, applies: (turn: Turn) => unknown][]} */
const troubles = [
  ['Possible overlap', 'bad', ({ end }) => end?.late?.overlap],
  ['Lease expired', 'bad', ({ end }) => end?.kind === 'expired' && !end.late?.overlap],
  ['Lock lost', 'bad', ({ end }) => end?.gave_up && !end.late?.overlap],
  ['Released by force', 'bad', ({ end }) => end?.kind === 'forced'],
  ['Released by another client', '', ({ end }) => end && wasReleasedByOther(end)],
  ['Ended with an error', 'warn', ({ end }) => end?.errored],
  ['Timeouts', 'warn', timedOut],
  ['Rejections', 'warn', ({ acquire }) => ['busy', 'rejected', 'exhausted', 'unknown'].includes(acquire.kind)],
  ['Failed tries', '', ({ acquire }) => acquire.tries],
  ['Timeouts in a cooldown', '', (turn) => stoodBy(turn) && metCooldown(turn)],
  ['Standby timeouts', '', (turn) => stoodBy(turn) && !metCooldown(turn)],
  ['Standby left the queue', '', (turn) => left(turn) && turn.acquire.standby],
  ['Cancelled', '', (turn) => left(turn) && !turn.acquire.standby],
  ['Skipped: already done', '', ({ acquire }) => acquire.kind === 'skipped'],
  ['Skipped: paused', '', ({ acquire }) => acquire.kind === 'paused'],
];

/**
 * A hold or a cancelled wait can reach beyond the range, and then its end doesn't count.
 * @param {Turn[]} all @param {number} until the end of the range @returns {Finding[]}
 */
export function troublesOf(all, until) {
  const turns = all.filter((turn) => {
    const end = left(turn) ? turn.acquire : turn.end;
    return !end || end.at_ms <= until;
  });
  return troubles.flatMap(([title, tone, applies]) => {
    const affected = turns.filter(applies);
    const times = affected.flatMap(({ end, acquire }) => incidentOf(end ?? acquire));
    return affected.length > 0 ? { title, tone, turns: affected, span: [Math.min(...times), Math.max(...times)] } : [];
  });
}
