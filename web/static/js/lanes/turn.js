// Describes one bar of the picture of a key, and opens its trace.
import { get, Problem } from '../api.js';
import { wordsOf } from '../events.js';
import { clock, keyText, whoText } from '../format.js';
import { notify, traceLink } from '../state.js';
import { rememberClicked } from '../history/chosen.js';
import { openLink } from '../history/list.js';

/** @typedef {import('./recording.js').Turn} Turn */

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
    return `${who} ${verb} waiting since ${at(turn.queued)}${acquire.standby ? ' to take over' : ''}${reason}.`;
  }
  if (!turn.token) return `${storyOf(acquire)} That was at ${at(turn.decided)}.`;

  const wait = acquire.words?.wait ? ` It had ${keyText(acquire.words.wait)}.` : '';
  if (isOngoing) {
    if (turn.reserved) return `${who} has held the lock since ${at(turn.decided)}, and has reserved it.${wait}`;
    const lease = deadline ? ` Its lease expires at ${at(deadline)} unless it is renewed.` : '';
    return `${who} has held the lock since ${at(turn.decided)}.${lease}${wait}`;
  }
  if (!end) return `${who} acquired the lock at ${at(turn.decided)}. The end of this hold is not known.${wait}`;

  const source = end.source ? ` in ${keyText(end.source)}` : '';
  return `${storyOf(end)} It was acquired at ${at(turn.decided)}${source}.${wait}`;
}

/** Returns all that the server says about an event. @param {Api.PastEvent} event */
function storyOf(event) {
  const { title, text, notes = [] } = wordsOf(event);
  return keyText([`${text || title}.`, ...notes, event.late?.text].filter(Boolean).join(' '));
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
