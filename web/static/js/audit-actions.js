// Turns the lines of the audit logs into actions. No side effects.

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
