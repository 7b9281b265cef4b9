// The kinds of events, and how many of them a page keeps. No side effects.

/** The kinds by which live events can be filtered. */
export const kinds = [
  ...['granted', 'released', 'renewed', 'expired', 'forced', 'timeout', 'busy', 'rejected', 'unknown', 'exhausted'],
  ...['cancelled', 'disconnected', 'waiter_dropped', 'redirected', 'not_current', 'reclaimed', 'interrupted'],
  ...['cooldown_ended', 'watched', 'skipped', 'paused', 'action', 'limit', 'leader', 'started'],
  ...['node_down', 'node_up', 'node_removed', 'deadlock', 'deadlock_ended'],
];

/** Plain words for the API's terms. Here, "interrupted" is the word for a stopped run. @type {Record<string, string>} */
const kindNames = { interrupted: 'still waiting', reclaimed: 'granted again', exhausted: 'out of fencing tokens' };

/** @param {string} kind */
export function kindName(kind) {
  return kindNames[kind] ?? kind.replace('_', ' ');
}

/** Returns the server's words for an event. An older leader has none. @param {{kind: string, words?: Api.Words}} event */
export function wordsOf({ kind, words }) {
  return words ?? { title: kindName(kind), text: '' };
}

/** The number of events to keep of each kind, so that frequent ones don't displace rare ones. */
export const keptPerKind = 500;

/**
 * Returns the newest events of each kind.
 * @template {{event: {kind: string}}} T
 * @param {T[]} events the newest first
 * @returns {T[]}
 */
export function newest(events) {
  /** @type {Record<string, number>} */
  const seen = {};
  return events.filter(({ event: { kind } }) => (seen[kind] = (seen[kind] ?? 0) + 1) <= keptPerKind);
}
