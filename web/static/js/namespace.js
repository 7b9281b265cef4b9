// Which namespace a key belongs to, by the same rule as on the server. No side effects.

/** @typedef {{manages: string[], others: string[]}} Namespaces the prefixes of all namespaces */

/** The lock for restarts belongs to the cluster, whatever its namespace. */
const restartKey = 'ticketing-restart';

/**
 * Whether a key's longest namespace is a managed one.
 * @param {Namespaces} namespaces
 * @param {string} key
 */
export function isManaged({ manages, others }, key) {
  /** @param {string[]} prefixes */
  const longest = (prefixes) =>
    Math.max(-1, ...prefixes.filter((prefix) => key.startsWith(prefix)).map((prefix) => prefix.length));
  return key !== restartKey && longest(manages) > longest(others);
}

/**
 * Whether some keys with a prefix are managed.
 * @param {Namespaces} namespaces
 * @param {string} prefix
 */
export function isPartlyManaged(namespaces, prefix) {
  return isManaged(namespaces, prefix) || namespaces.manages.some((managed) => managed.startsWith(prefix));
}
