// The rows of a feed, sorted like on the server. No side effects.
import { running } from './format.js';

/**
 * A row with absolute times on the server's clock. The deadline is the end of its lease or cooldown.
 * @typedef {Api.Row & {granted: number, deadline: number, waiting: number}} Timed
 *
 * @typedef {{q: string, match: string, held: boolean, cooling?: boolean, mine?: boolean, contended: boolean,
 *   expiring_ms: number, sort: string, order: string}} Query
 *
 * @typedef {{seq: number, part: number, parts: number, now: number, rows: Api.Row[], total: number, matched: number}} Snapshot
 * @typedef {{seq: number, now: number, upserts: Api.Row[], deletes: string[], total: number, matched: number}} Delta
 */

/**
 * @param {Api.Row} row
 * @param {number} now when the server sent the row, on its clock
 * @returns {Timed}
 */
export function timed(row, now) {
  return {
    ...row,
    granted: now - row.held_for_ms,
    deadline: now + (row.cooldown_ms ?? row.expires_in_ms),
    waiting: now - row.oldest_wait_ms,
  };
}

/**
 * Compares keys like the server: by their UTF-8 bytes, which is the order of code points.
 * @param {string} a @param {string} b
 */
export function compareKeys(a, b) {
  const left = [...a],
    right = [...b];
  for (let i = 0; i < left.length && i < right.length; i++) {
    const d = (left[i].codePointAt(0) ?? 0) - (right[i].codePointAt(0) ?? 0);
    if (d !== 0) return d;
  }
  return left.length - right.length;
}

/** Compares decimal 64-bit numbers. @param {string} a @param {string} b */
export function compareNumbers(a, b) {
  if (a.length !== b.length) return a.length - b.length;
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/**
 * Returns the comparison function of a query, with the server's order. Equal rows are sorted by key,
 * ascending. If the column is about grants, keys without a grant are last.
 * @param {{sort: string, order: string}} query
 * @returns {(a: Timed, b: Timed) => number}
 */
export function ordering(query) {
  const sign = query.order === 'desc' ? -1 : 1;
  /** @param {(a: Timed, b: Timed) => number} by */
  const grants = (by) => (/** @type {Timed} */ a, /** @type {Timed} */ b) => {
    if (a.held !== b.held) return a.held ? -1 : 1;
    return (a.held ? sign * by(a, b) : 0) || compareKeys(a.key, b.key);
  };
  switch (query.sort) {
    case 'waiters':
      return (a, b) => sign * (a.waiters - b.waiters) || compareKeys(a.key, b.key);
    case 'token':
      return grants((a, b) => compareNumbers(a.token, b.token));
    case 'held_for':
      return grants((a, b) => b.granted - a.granted);
    case 'expires_in':
      return grants((a, b) => a.deadline - b.deadline);
  }
  return (a, b) => sign * compareKeys(a.key, b.key);
}

/**
 * Says how long a lease has gone without a renewal, or returns '' during its first half, in which the libraries renew it.
 * It doesn't call a renewal overdue, because some clients never renew. A reservation needs no renewals.
 * @param {{lease_ms: number, reserved?: boolean}} row @param {number} left ms until the lease ends
 */
export function renewalNote({ lease_ms, reserved }, left) {
  return reserved || left > lease_ms / 2 ? '' : `No renewal in the last ${running(lease_ms - left)}`;
}

/** The rows in view, updated by the feed. */
export class Table {
  constructor() {
    /** @type {Map<string, Timed>} */
    this.rows = new Map();
    this.total = 0;
    this.matched = 0;
    this.seq = 0;
    /** @type {Map<string, Timed> | null} rows of an incomplete snapshot */
    this.incomplete = null;
  }

  /**
   * Adds a part of a snapshot. Returns true after the last part, when the table changes.
   * @param {Snapshot} frame
   */
  snapshot(frame) {
    if (frame.part === 1) this.incomplete = new Map();
    if (!this.incomplete) return false;
    for (const row of frame.rows) this.incomplete.set(row.key, timed(row, frame.now));
    if (frame.part < frame.parts) return false;
    this.rows = this.incomplete;
    this.incomplete = null;
    this.seq = frame.seq;
    this.total = frame.total;
    this.matched = frame.matched;
    return true;
  }

  /**
   * Applies a delta. Returns false if a delta is missing, so that a new snapshot is needed.
   * @param {Delta} frame
   */
  delta(frame) {
    if (frame.seq !== this.seq + 1) return false;
    this.seq = frame.seq;
    for (const key of frame.deletes) this.rows.delete(key);
    for (const row of frame.upserts) this.rows.set(row.key, timed(row, frame.now));
    this.total = frame.total;
    this.matched = frame.matched;
    return true;
  }

  /** @param {{sort: string, order: string}} query @returns {Timed[]} */
  sorted(query) {
    return [...this.rows.values()].sort(ordering(query));
  }
}
