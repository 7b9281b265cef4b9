// The console's rule for matching a search. No side effects.

/**
 * Whether one of some texts contains a search text, in any case. A star matches any text.
 * @param {string} q @param {(string | undefined)[]} texts
 */
export function matches(q, ...texts) {
  const parts = q.trim().toLowerCase().split('*');
  return texts.some((text = '') => containsInOrder(text.toLowerCase(), parts));
}

/** @param {string} text @param {string[]} parts */
function containsInOrder(text, parts) {
  let next = 0;
  for (const part of parts) {
    const found = text.indexOf(part, next);
    if (found < 0) return false;
    next = found + part.length;
  }
  return true;
}

/** Returns the pattern for the keys that a search text finds. @param {string} q */
export function patternFor(q) {
  return q.includes('*') ? q : `*${q.slice(0, 126)}*`; // a pattern has at most 128 bytes
}

/** Returns a search text in the case that some keys use, for a route that heeds case. @param {string[]} keys @param {string} q */
export function spelledAsIn(keys, q) {
  const spell = (/** @type {string} */ part) => {
    if (keys.some((key) => key.includes(part))) return part;
    const key = keys.find((each) => matches(part, each)) ?? part;
    const start = key.toLowerCase().indexOf(part.toLowerCase());
    return key.slice(start, start + part.length);
  };
  return q.split('*').map(spell).join('*');
}
