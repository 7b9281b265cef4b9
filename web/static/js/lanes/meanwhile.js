// Says what a process did while it held a lock, which tells a leaked lock from a frozen holder. No side effects.
import { count, keyText, moment } from '../format.js';
import { isEnd, rowsOf } from '../past.js';

/**
 * Describes the other keys that the holder acquired. The events may be incomplete, so it returns '' if they show none.
 * @param {import('./recording.js').Turn} hold
 * @param {Api.PastEvent[]} events of all processes that share the holder's name
 */
export function meanwhileText({ client, acquire, decided, until }, events) {
  const ofHolds = events.filter((event) => event.kind === 'granted' || isEnd(event));
  const elsewhere = ofHolds.filter((event) => event.client === client && event.key !== acquire.key);
  const rows = rowsOf(elsewhere).filter(({ at }) => at > decided && at < until);
  if (rows.length === 0) return '';

  const latest = `${keyText(rows[0].first.key)} at ${moment(new Date(rows[0].at), new Date())}`;
  if (rows.length === 1) return `Meanwhile, the same client acquired ${latest}.`;
  return `Meanwhile, the same client acquired other keys at least ${count(rows.length)} times, most recently ${latest}.`;
}
