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

/** How long a change may take to reach all nodes, and the news of that to reach the console, in ms. */
const spreadTime = 7000;

/** Reports whether a warning says that a node lacks the newest revision. @param {Api.Notice} notice */
export const isLag = ({ kind }) => kind === 'behind';

/**
 * Leaves out the warnings that every successful change of the settings causes for a moment.
 * @param {Api.Health} health @param {number} lasted ms since the nodes last agreed @returns {Api.Health}
 */
export function withoutBriefLag(health, lasted) {
  if (lasted >= spreadTime) return health;
  const warnings = health.warnings?.filter((warning) => !isLag(warning));
  return { ...health, warnings: warnings?.length ? warnings : undefined };
}

/**
 * Groups problems by their hint, so that each hint is shown once.
 * @template {{hint: string}} Notice @param {Notice[]} problems @returns {Notice[][]}
 */
export function groupByHint(problems) {
  const hints = new Set(problems.map(({ hint }) => hint));
  return [...hints].map((hint) => problems.filter((problem) => problem.hint === hint));
}
