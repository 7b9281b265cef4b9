// Sums the rows of the contention profile for the page's rankings. No side effects.

/** @typedef {'pattern' | 'holder' | 'waiter' | 'namespace'} Dimension */

/**
 * @typedef {object} Group
 * @property {string} id
 * @property {Api.ContentionRow[]} rows
 * @property {number} wait milliseconds
 * @property {number} waits
 * @property {number} timeouts
 * @property {number} hold milliseconds
 * @property {number} holds
 */

/** @typedef {{dimension: Dimension, groups: Group[], selected: Group | undefined, total: number}} Level */

/** The rankings that follow each first one. @type {Record<Dimension, Dimension[]>} */
export const orders = {
  pattern: ['pattern', 'holder', 'waiter'],
  holder: ['holder', 'pattern', 'waiter'],
  waiter: ['waiter', 'pattern', 'holder'],
  namespace: ['namespace', 'pattern', 'holder'],
};

/**
 * Identifies a row's group in an address. No key or name starts with the tab that marks the special groups.
 * @type {Record<Dimension, (row: Api.ContentionRow) => string>}
 */
const idOf = {
  pattern: (row) => row.pattern || `\t${row.namespace}`,
  holder: (row) => row.holder || `\t${row.cause}`,
  waiter: (row) => row.waiter || '\t',
  namespace: (row) => row.namespace || '\t',
};

/** Returns the groups with waiting, the largest first. @param {Api.ContentionRow[]} rows @param {Dimension} dimension */
function groupsOf(rows, dimension) {
  /** @type {Map<string, Group>} */
  const groups = new Map();
  for (const row of rows) {
    const id = idOf[dimension](row);
    const group = groups.get(id) ?? { id, rows: [], wait: 0, waits: 0, timeouts: 0, hold: 0, holds: 0 };
    groups.set(id, group);
    group.rows.push(row);
    group.wait += row.wait_ms;
    group.waits += row.waits;
    group.timeouts += row.timeouts;
    group.hold += row.hold_ms;
    group.holds += row.holds;
  }
  return [...groups.values()].filter((group) => group.wait > 0 || group.waits > 0).sort((a, b) => b.wait - a.wait);
}

/**
 * Ranks the rows by each dimension in turn, within the group that is selected before it. That is the largest one,
 * unless the address names another.
 * @param {Api.ContentionRow[]} rows
 * @param {Dimension[]} order
 * @param {URLSearchParams} query
 * @returns {Level[]}
 */
export function drillDown(rows, order, query) {
  let within = rows;
  return order.map((dimension) => {
    const groups = groupsOf(within, dimension);
    const selected = groups.find((group) => group.id === query.get(dimension)) ?? groups[0];
    within = selected?.rows ?? [];
    return { dimension, groups, selected, total: groups.reduce((sum, group) => sum + group.wait, 0) };
  });
}
