// The health of a cluster's members. No side effects.

/**
 * Returns how many more voters may fail before the cluster loses its quorum (negative if it is lost),
 * and the unhealthy members.
 * @param {{quorum: number, members: Api.Member[]}} cluster
 */
export function clusterHealth(cluster) {
  const well = cluster.members.filter((m) => m.role !== 'nonvoter' && m.health === 'healthy');
  return { spare: well.length - cluster.quorum, ill: cluster.members.filter((m) => m.health !== 'healthy') };
}

/** @param {number} spare */
export function spareText(spare) {
  if (spare < 0) return 'no quorum';
  return spare === 0 ? 'no fault tolerance' : `tolerates ${spare} ${spare === 1 ? 'failure' : 'failures'}`;
}

/**
 * Returns the members whose consoles are probably reachable, without the lost one.
 * @param {Api.Member[]} members @param {string} [lost]
 */
export function otherConsoles(members, lost) {
  return members.filter((m) => m.id !== lost && m.admin && m.health !== 'unreachable');
}

/**
 * Groups problems by their hint, so that each hint is shown once.
 * @param {{message: string, hint: string, topic?: string}[]} problems
 */
export function groupByHint(problems) {
  /** @type {{messages: string[], hint: string, topic?: string}[]} */
  const list = [];
  for (const p of problems) {
    const same = list.find((other) => other.hint === p.hint);
    if (same) same.messages.push(p.message);
    else list.push({ messages: [p.message], hint: p.hint, ...(p.topic && { topic: p.topic }) });
  }
  return list;
}
