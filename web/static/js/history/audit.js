// Adds the lines of the audit logs to the entries of History. No side effects.
import { entryOf, pastEvent } from './entry.js';

/** @typedef {import('./entry.js').Entry} Entry */

/** How far apart a line of the log and the history's entry of the same action can be, in ms. An action takes less. */
export const auditReach = 60000;

/**
 * Returns one line for each action. A log has two: the request, and later its result. A request stays only
 * if its result is missing, because the action is under way or its node has crashed.
 * @param {Api.AuditLine[]} lines the newest first
 */
export function actions(lines) {
  /** How many results still lack their request, by action. @type {Map<string, number>} */
  const results = new Map();
  const list = [];
  for (const line of lines) {
    const action = JSON.stringify([line.log, line.user, line.action, line.reason]);
    const unmatched = results.get(action) ?? 0;
    const isAnswered = line.outcome === 'requested' && unmatched > 0;
    if (!isAnswered) list.push(line);
    if (isAnswered) results.set(action, unmatched - 1);
    if (line.outcome !== 'requested') results.set(action, unmatched + 1);
  }
  return list;
}

/**
 * Returns the entries with the lines that are about them, and an entry for each action that only a log has.
 * @param {Entry[]} entries
 * @param {Api.AuditLine[]} lines the newest first
 * @returns {{stored: Entry[], logged: Entry[]}}
 */
export function withAudit(entries, lines) {
  const unused = new Set(actions(lines));
  const pairs = entries
    .filter((entry) => entry.action)
    .flatMap((entry) => [...unused].filter((line) => isAbout(line, entry)).map((line) => ({ entry, line })))
    .sort((a, b) => apart(a.line, a.entry) - apart(b.line, b.entry));

  /** @type {Map<Entry, Api.AuditLine>} */
  const lineOf = new Map();
  for (const { entry, line } of pairs) {
    if (lineOf.has(entry) || !unused.has(line)) continue;
    lineOf.set(entry, line);
    unused.delete(line);
  }
  return {
    stored: entries.map((entry) => ({ ...entry, audit: lineOf.get(entry) })),
    logged: [...unused].map(loggedEntry),
  };
}

/** @param {Api.AuditLine} line @param {Entry} entry */
function apart(line, entry) {
  return Math.abs(Date.parse(line.at) - entry.at_ms);
}

/** The history may know the result before the log. @param {Api.AuditLine} line @param {Entry} entry */
function isAbout(line, entry) {
  const { action, event } = entry;
  if (line.action !== action?.name) return false;
  const sameKey = (line.target?.key ?? '') === event.key;
  const sameReason = line.reason === action.reason;
  const sameOutcome = line.outcome === action.outcome || line.outcome === 'requested';
  return sameKey && sameReason && sameOutcome && apart(line, entry) < auditReach;
}

/** @param {Api.AuditLine} line @returns {Entry} */
function loggedEntry(line) {
  const { key = '', ...others } = line.target ?? {};
  const at = Date.parse(line.at);
  const event = pastEvent({ id: `audit-${at}-${line.seq}`, kind: 'action', key, at_ms: at, words: line.words });
  const action = {
    name: line.action,
    outcome: line.outcome,
    reason: line.reason,
    user: line.user,
    target: Object.entries(others)
      .map((part) => part.join(' '))
      .join(', '),
  };
  return { ...entryOf(event), topic: 'action', action, audit: line };
}

/** Returns the time in the ID of an entry that only a log has, or 0 for other IDs. @param {string} id */
export function loggedAt(id) {
  return Number(id.match(/^audit-(\d{1,14})-\d+$/)?.[1] ?? 0);
}
