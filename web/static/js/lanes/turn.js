// Describes one bar of the picture of a key, and opens its trace.
import { get, Problem } from '../api.js';
import { clock, duration, keyText, whoText } from '../format.js';
import { resultOf } from '../outcome.js';
import { notify, traceLink } from '../state.js';
import { rememberClicked } from '../history/chosen.js';
import { entryOf } from '../history/entry.js';
import { openLink } from '../history/list.js';
import { describe, waitText } from '../history/words.js';

/** @typedef {import('./recording.js').Turn} Turn */

/** @type {Record<string, string>} */
const endings = { expired: 'Its lease expired.', forced: 'An admin released it by force.' };

/**
 * Returns the sentences about a turn. They don't change as time passes, so that a screen reader says them once.
 * @param {Turn} turn @param {boolean} isOngoing
 */
export function turnText(turn, isOngoing) {
  const { acquire, end, deadline } = turn;
  const who = keyText(turn.client) || whoText(turn);
  const at = (/** @type {number} */ time) => clock(new Date(time));
  if (acquire.kind === 'waiting') {
    const reason = acquire.cause ? ` because ${keyText(acquire.cause.text)}` : '';
    const verb = isOngoing ? 'has been' : 'had been';
    return `${who} ${verb} waiting since ${at(turn.queued)}${acquire.standby ? ' as a standby' : ''}${reason}.`;
  }
  if (!turn.token) return `${describe(entryOf(acquire))[0]} (${at(turn.decided)}).`;

  const wait = acquire.waited_ms > 0 ? ` It had waited ${waitText(acquire)}.` : '';
  if (isOngoing) {
    if (turn.reserved) return `${who} has held the lock since ${at(turn.decided)}, and has reserved it.${wait}`;
    const lease = deadline ? ` Its lease expires at ${at(deadline)} unless it is renewed.` : '';
    return `${who} has held the lock since ${at(turn.decided)}.${lease}${wait}`;
  }
  if (!end) return `${who} acquired the lock at ${at(turn.decided)}. The end of this hold is not known.${wait}`;

  const { name, code, means } = resultOf(end);
  const result = end.outcome ? `Result: ${[name, code].filter(Boolean).join(', ')}.` : '';
  const hold = `${who} held the lock for ${duration(turn.until - turn.decided)} from ${at(turn.decided)}.`;
  const source = end.source && `It was acquired in ${keyText(end.source)}.`;
  const remark = (end.errored || end.gave_up) && !end.why_lost && means;
  const loss = [end.why_lost, end.last_heard, end.late?.text].map((text = '') => keyText(text));
  const sentences = [hold, endings[end.kind] ?? result, remark, ...loss, source];
  return `${sentences.filter(Boolean).join(' ')}${wait}`;
}

/** Opens the trace of a turn. Without one, it shows the turn's entry in the history, if there is one. @param {Turn} turn */
export async function openTurn(turn) {
  const explained = turn.end ?? turn.acquire;
  if (explained.late || explained.tries) {
    rememberClicked(explained);
    location.hash = openLink(explained.id); // the entry says more than a trace
    return;
  }
  const page = location.hash;
  const trace = await traceOf(turn);
  if (location.hash !== page) return; // the user has moved on
  if (trace) {
    location.hash = traceLink(trace.id, {
      span: trace.span,
      key: turn.acquire.key,
      token: turn.token,
      at: turn.decided,
    });
    return;
  }

  const event = turn.end ?? turn.acquire;
  const isWaiting = event.kind === 'waiting';
  notify(isWaiting ? 'A trace is only recorded when the wait has ended.' : 'The server has no trace of this acquire.');
  if (!event.id) return;
  rememberClicked(event);
  location.hash = openLink(event.id);
}

/**
 * Returns the parameters of the page with a turn's trace, or null.
 * @param {Turn} turn @returns {Promise<Record<string, string> | null>}
 */
async function traceOf({ token, acquire }) {
  if (!token) return acquire.trace_id ? { id: acquire.trace_id } : null;
  try {
    const { traces } = await get('/traces', { token });
    const trace = traces.find(({ outcome }) => outcome !== '') ?? traces[0]; // the others show the end of the hold
    return trace ? { id: trace.id, span: trace.span ?? '' } : null;
  } catch (err) {
    if (!(err instanceof Problem)) throw err;
    return null;
  }
}
