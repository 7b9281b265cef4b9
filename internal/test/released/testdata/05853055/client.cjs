// Uses what commit 05853055 added to the Node library: keyFor. Never edit it.
const assert = require('node:assert/strict');
const { Locks, keyFor } = require(process.env.NODE_LIBRARY);

async function main() {
  const locks = new Locks();
  const key = keyFor('Nightly report');
  assert.equal(key, 'Nightly_report~06f212f846957fbce921a9a752155bdb');

  const first = await locks.hold(key, { wait: 30_000 }, (lock) => lock.token);

  // By now the client knows the cluster's identity and its age.
  const next = await locks.hold(key, { wait: 30_000 }, (lock) => lock.token);
  assert.ok(next > first);
  console.log('ok');
}

main();
