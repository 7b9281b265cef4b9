// Handles and maximums, with the fake. clients/cases/handles.toml has the rules that all libraries share.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeldError, LockLostError } from 'ticketing-locks';
import { FakeLocks } from 'ticketing-locks/testing';

const UNLIMITED = { maximum: Infinity };
const TRY = { ...UNLIMITED, wait: 0 };

const { setImmediate } = globalThis;
const settle = () => new Promise((resolve) => setImmediate(resolve));

function setUp(t) {
  t.mock.timers.enable({ now: Date.now() });
  const log = [];
  const logger = { warn: (text) => log.push(`warn ${text}`), error: (text) => log.push(`error ${text}`) };
  const advance = async (time) => {
    await settle();
    t.mock.timers.tick(time);
    await settle();
  };
  return { fake: new FakeLocks({ logger }), log, advance };
}

test('a handle needs a maximum, and rejects the options that only hold has', async () => {
  const fake = new FakeLocks();
  await assert.rejects(fake.acquire('k'), /invalid maximum undefined: .* Infinity/);
  await assert.rejects(fake.acquire(['k'], 5000), /pass an object/);
  for (const maximum of [0, -1, NaN, null, '5']) await assert.rejects(fake.acquire('k', { maximum }), RangeError);
  for (const option of [{ job: true }, { oncePer: 'day' }, { minimum: 1 }, { stoppable: true }]) {
    await assert.rejects(fake.acquire('k', { ...UNLIMITED, ...option }), /unknown option/);
  }
});

test('the maximum counts from the grant, and the keys are free one lease after it', async (t) => {
  const { fake, log, advance } = setUp(t);
  const free = fake.occupy('b');
  const acquiring = fake.acquire(['a', 'b'], { maximum: 60_000 });
  await advance(100_000);
  free();
  const handle = await acquiring;
  const { signal } = handle;
  await advance(59_000);
  assert.deepEqual([handle.remaining, signal.aborted], [1000, false]);

  await advance(1000);
  assert.ok(signal.reason instanceof LockLostError);
  await assert.rejects(fake.acquire('b', TRY), HeldError);
  await advance(15_000);
  const next = await fake.acquire(['a', 'b'], TRY);
  await assert.rejects(handle.release(), /maximum/);
  await next.release();
  const errors = log.filter((line) => line.startsWith('error'));
  assert.match(errors.join('\n'), /^error ticketing: lock "a": lost: .*maximum$/);
});

test('a hold that hangs loses its lock at the maximum, and its keys are free one lease later', async (t) => {
  const { fake, advance } = setUp(t);
  await assert.rejects(fake.hold('k', { maximum: 0 }, assert.fail), /invalid maximum 0/);
  let lock, wake;
  const hold = fake.hold(['a', 'b'], { maximum: 10_000 }, (given) => {
    lock = given;
    return new Promise((resolve) => (wake = resolve));
  });
  await advance(9000);
  assert.equal(lock.extend(10_000), true);
  await advance(9000);
  assert.equal(lock.signal.aborted, false);
  await advance(1000);
  assert.equal(lock.extend(10_000), false);
  await advance(14_000);
  await assert.rejects(fake.acquire('b', TRY), HeldError);
  await advance(1000);
  await fake.acquire(['a', 'b'], TRY);
  wake();
  await assert.rejects(hold, /its maximum/);
});

test('extend keeps a handle for as long as its work makes progress', async (t) => {
  const { fake, advance } = setUp(t);
  const handle = await fake.acquire(['a', 'b'], { maximum: 10_000 });
  const { signal } = handle;
  for (let turn = 0; turn < 5; turn++) {
    await advance(9000);
    assert.deepEqual([handle.extend(10_000), handle.of('b').remaining], [true, 10_000]);
  }
  await advance(10_000);
  assert.match(signal.reason.message, /maximum/);
  await advance(15_000);
  await fake.acquire(['a', 'b'], TRY);
});

test('extend can lift or shorten the maximum, and rejects an invalid one', async (t) => {
  const { fake, advance } = setUp(t);
  const handle = await fake.acquire('k', { maximum: 1000 });
  const { signal } = handle;
  for (const maximum of [0, -1, NaN, undefined, '5']) assert.throws(() => handle.extend(maximum), RangeError);
  handle.extend(Infinity);
  await advance(100_000);
  assert.equal(handle.extend(100), true);
  await advance(100);
  assert.equal(signal.aborted, true);
});

test('extend never revives a handle that has ended', async () => {
  const fake = new FakeLocks({ logger: { warn() {} } });
  const endings = {
    lost: (handle) => fake.lose(handle.key),
    released: (handle) => void handle.release(),
    overdue: (handle) => {
      handle.extend(20);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40); // no timer has noticed the maximum
    },
  };
  for (const [key, end] of Object.entries(endings)) {
    const handle = await fake.acquire(key, UNLIMITED);
    end(handle);
    assert.deepEqual([handle.extend(60_000), handle.remaining], [false, 0], key);
    assert.throws(() => handle.check(), LockLostError);
  }
});

test('check and release see the maximum right after a blocked event loop', async () => {
  for (const method of ['check', 'release']) {
    const warnings = [];
    const fake = new FakeLocks({ logger: { warn: (text) => warnings.push(text) } });
    const handle = await fake.acquire('k', { maximum: 20 });
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40);
    await assert.rejects(async () => handle[method](), /maximum/);
    assert.deepEqual([handle.signal.reason.code, warnings.length], ['lost', 1]);
  }
});

test("the signal's listener can release a lost handle", async (t) => {
  const { fake, log } = setUp(t);
  const handle = await fake.acquire(['a', 'b'], UNLIMITED);
  const released = new Promise((resolve) => handle.signal.addEventListener('abort', () => resolve(handle.release())));
  fake.lose('b');
  await assert.rejects(released, { code: 'lost', key: 'b' });
  await fake.acquire(['a', 'b'], TRY);
  assert.deepEqual(log, ['error ticketing: lock "b": lost: the test took it away']);
});

test("a release ends the handle at once, and its maximum doesn't count afterwards", async (t) => {
  const { fake, log, advance } = setUp(t);
  const handle = await fake.acquire('k', { maximum: 60_000 });
  const released = handle.release();
  assert.throws(() => handle.check(), { code: 'released', message: /before you call release/ });
  await released;
  await advance(100_000);
  assert.deepEqual([handle.remaining, log], [0, []]);
});

test("the caller's signal ends a wait, but not an acquired handle", async () => {
  const fake = new FakeLocks();
  const caller = new AbortController();
  const options = { ...UNLIMITED, signal: caller.signal };
  const handle = await fake.acquire('k', options);
  const waiter = fake.acquire('k', options);
  caller.abort();
  await assert.rejects(waiter, { name: 'AbortError' });
  handle.check();
  await handle.release();
});

test('a handle is never nested, however long the wait', async (t) => {
  const { fake, log, advance } = setUp(t);
  const endsAsHeld = (call) => Promise.all([assert.rejects(call, HeldError), advance(5000).then(() => advance(1000))]);
  await fake.hold('k', () => endsAsHeld(fake.acquire('k', { ...UNLIMITED, wait: 6000 })));
  await fake.acquire('k', UNLIMITED);
  await endsAsHeld(fake.hold('k', { wait: 6000 }, assert.fail));
  assert.deepEqual(log, []);
});
