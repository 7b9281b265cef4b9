// Ranks the keys of a pattern or a program. No side effects.

/**
 * Raises the estimated requests of each key to its recorded holds, because the estimates are far too low for evenly used keys.
 * Keys with failures come first.
 * @param {Api.RequestKey[]} estimates @param {Api.Holds | null} summary
 */
export function busiestKeys(estimates, summary) {
  /** @type {Map<string, Api.RequestKey>} */
  const keys = new Map();
  for (const { holds } of summary?.rows.flatMap((row) => row.by_key) ?? []) {
    const requests = (keys.get(holds.key)?.requests ?? 0) + holds.count;
    keys.set(holds.key, { key: holds.key, requests, failed: 0, failed_tries: 0, expired: 0, wait_ms: 0 });
  }
  for (const row of estimates) {
    keys.set(row.key, { ...row, requests: Math.max(row.requests, keys.get(row.key)?.requests ?? 0) });
  }
  const troubles = (/** @type {Api.RequestKey} */ row) => row.failed + row.expired;
  return [...keys.values()].sort((a, b) => troubles(b) - troubles(a) || b.requests - a.requests);
}
