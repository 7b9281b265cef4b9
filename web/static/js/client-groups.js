// Adds up the connected clients by program. No side effects.

/** @typedef {Api.ClientRow & {clients: Api.ClientRow[], unusual: Api.ClientRow[]}} Program */

/** A client is unusual if it has this many connections, locks or waits, and this many times as many as its typical copy. */
const leastUnusual = 10;
const unusualFactor = 4;

/** How many unusual clients a program names. */
const maxUnusual = 3;

/** @type {((client: Api.ClientRow) => number)[]} */
const uses = [
  (client) => Math.max(client.connections, client.peak?.count ?? 0),
  (client) => client.held?.count ?? 0,
  (client) => client.waiting?.count ?? 0,
];

/** Keeps the order of the clients. @param {Api.ClientRow[]} all @returns {Program[]} */
export function byProgram(all) {
  /** @type {Map<string, Api.ClientRow[]>} */
  const groups = new Map();
  for (const client of all) {
    const name = client.program || client.name;
    const group = groups.get(name) ?? [];
    group.push(client);
    groups.set(name, group);
  }
  return [...groups].map(([name, clients]) => ({
    name,
    clients,
    unusual: unusualOf(clients),
    connections: clients.reduce((sum, client) => sum + client.connections, 0),
    nodes: [...new Set(clients.flatMap((client) => client.nodes ?? []))].sort(),
    held: sumOf(clients.flatMap((client) => client.held ?? [])),
    waiting: sumOf(clients.flatMap((client) => client.waiting ?? [])),
  }));
}

/** @param {Api.ClientRow[]} clients */
function unusualOf(clients) {
  const found = uses.flatMap((use) => {
    const largestFirst = clients.toSorted((a, b) => use(b) - use(a));
    const typical = use(largestFirst[Math.floor(clients.length / 2)]);
    return largestFirst.filter((client) => use(client) >= Math.max(leastUnusual, unusualFactor * typical));
  });
  return [...new Set(found)].slice(0, maxUnusual);
}

/** Adds up holds or waits, and names the oldest. @param {Api.KeyCount[]} list */
function sumOf(list) {
  if (list.length === 0) return undefined;
  const [oldest] = list.toSorted((a, b) => b.for_ms - a.for_ms);
  const standbys = list.reduce((sum, each) => sum + (each.standbys ?? 0), 0);
  return { ...oldest, standbys, count: list.reduce((sum, each) => sum + each.count, 0) };
}
