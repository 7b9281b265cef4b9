// Extends handles, and keeps several through a renewal, as a user's program does.
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { Locks } = require(process.env.NODE_LIBRARY);

async function awaitRenewal(handle) {
  let before;
  do {
    before = handle.remaining;
    await sleep(50);
    handle.check();
  } while (handle.remaining <= before);
}

async function main() {
  const locks = new Locks({ name: 'node' });
  const keys = ['node-1', 'node-2', 'node-3'];
  const handles = await Promise.all(keys.map((key) => locks.acquire(key, { wait: 30_000, maximum: 60_000 })));
  for (const handle of handles) assert.ok(handle.extend(Infinity));
  await awaitRenewal(handles.at(-1));
  const error = await new Locks().acquire(keys[0], { wait: 200, maximum: 60_000 }).catch((held) => held);
  assert.equal(error.name, 'HeldError');
  assert.equal(error.holder, 'node');

  for (const handle of handles) {
    await handle.release();
    assert.ok(!handle.extend(60_000));
  }
  await locks.hold(keys, { wait: 0 }, (lock) => lock.check());
  console.log('ok');
}

main();
