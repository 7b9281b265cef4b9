// Uses handles, and releases a lost one, which sends two new marks since commit 22365ad0. Never edit it.
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { HeldError, LockLostError, Locks } = require(process.env.NODE_LIBRARY);

async function main() {
  const locks = new Locks();
  const handle = await locks.acquire('node', { wait: 30_000, maximum: 60_000 });
  handle.check();
  await assert.rejects(locks.acquire('node', { wait: 0, maximum: 60_000 }), HeldError);
  await handle.release();
  await handle.release(); // it does nothing

  const forgotten = await locks.acquire('node', { wait: 0, maximum: 1_000, lease: 60_000 });
  while (!forgotten.signal.aborted) await sleep(50);
  await assert.rejects(forgotten.release(), LockLostError);
  await locks.hold('node', { wait: 30_000 }, (lock) => lock.check()); // long before the lease ends
  console.log('ok');
}

main();
