// Uses what commit 3926be2b changed in the Node library: limited waits, the names of errors, and its own connections. Never edit it.
const assert = require('node:assert/strict');
const { Locks } = require(process.env.NODE_LIBRARY);

async function main() {
  const holder = new Locks();
  const waiter = new Locks();

  const first = await holder.hold('node/contended', { wait: 30_000 }, async (lock) => {
    await assert.rejects(waiter.hold('node/contended', { wait: 1000 }, () => {}), { name: 'HeldError' });
    for await (const { holders } of waiter.observe('node/contended')) {
      assert.equal(holders.length, 1);
      break;
    }
    return lock.token;
  });

  // By now the client knows the cluster's identity and its age.
  const next = await waiter.hold('node/contended', { wait: 30_000 }, (lock) => lock.token);
  assert.ok(next > first);
  console.log('ok');
}

main();
