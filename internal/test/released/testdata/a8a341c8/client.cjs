// Uses each option of the Node library of commit a8a341c8 that reaches the server. Never edit it.
const assert = require('node:assert/strict');
const { AlreadyDoneError, HeldError, Locks } = require(process.env.NODE_LIBRARY);

const hour = 3_600_000;
const nothing = () => {};

async function main() {
  const locks = new Locks();
  const now = new Date();

  await locks.hold(['node/one', 'node/two'], { wait: 30_000, lease: 60_000, note: 'web-3' }, async (lock) => {
    assert.ok(lock.of('node/two').token > 0n);
    for await (const { holders, cutOff } of locks.observe('node/one')) {
      assert.deepEqual([holders.length, cutOff], [1, undefined]);
      break;
    }
  });
  await locks.hold('node/pool', { slots: 3 }, nothing);
  await locks.hold('node/readers', { shared: true }, nothing);
  for (const option of ['cooldown', 'minimum']) {
    await locks.hold(`node/${option}`, { [option]: hour }, nothing);
    await assert.rejects(locks.hold(`node/${option}`, { wait: 0 }, nothing), HeldError);
  }

  const nightly = { schedule: '0 2 * * *', zone: 'UTC', lateAfter: hour, scheduledAt: now };
  assert.equal(await locks.hold('node/nightly', nightly, (lock) => lock.tick.getUTCHours()), 2);
  await assert.rejects(locks.hold('node/nightly', nightly, nothing), AlreadyDoneError);
  await locks.hold('node/nightly', { ...nightly, again: true }, nothing);

  let runs = 0;
  const daily = locks.scheduled('node/daily', { oncePer: 'day', zone: 'UTC', scheduledAt: now, overdue: 48 * hour }, () => runs++);
  await daily();
  await daily();
  assert.equal(runs, 1);

  const failing = { job: true, warnAfter: hour, alertAfter: 2, keepOutput: true, stoppable: true };
  await assert.rejects(locks.hold('node/failing', failing, () => Promise.reject(new RangeError('the output'))), RangeError);
  console.log('ok');
}

main();
