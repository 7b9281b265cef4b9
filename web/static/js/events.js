// The kinds of events, and how many of them a page keeps. No side effects.

/** @type {Record<string, string>} */
export const kinds = {
  granted: 'ok',
  released: '',
  renewed: '',
  expired: 'warn',
  forced: 'bad',
  timeout: 'warn',
  busy: 'bad',
  unknown: 'bad',
  exhausted: 'bad',
  cancelled: '',
  disconnected: '',
  redirected: 'warn',
  not_current: 'warn',
  limit: 'bad',
  leader: 'accent',
  action: 'bad',
  dropped: 'warn',
  reclaimed: '',
  interrupted: '',
  cooldown_ended: 'accent',
  watched: '',
  skipped: '',
  paused: '',
  rejected: 'bad',
  started: 'accent',
  node_down: 'bad',
  node_up: 'ok',
  node_removed: '',
  deadlock: 'bad',
  deadlock_ended: 'ok',
};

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
