// Renews a lock and throws under it, which sends the source and the error mark since commit a3fa30f8. Never edit it.
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { Locks } = require(process.env.NODE_LIBRARY);

async function main() {
  const locks = new Locks();
  const failure = new Error('out of stock');
  const work = locks.hold('node', { wait: 30_000, lease: 9_000 }, async (lock) => {
    await sleep(4_000); // until it is renewed
    lock.check();
    throw failure;
  });
  await assert.rejects(work, failure);
  await locks.hold('node', { wait: 0 }, (lock) => lock.check()); // it was released
  console.log('ok');
}

main();
