// Calls that only seem nested, the fake and its timers, and bundles.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { HeldError, LockLostError, NestedError } from 'ticketing-locks';
import { FakeLocks } from 'ticketing-locks/testing';
import { locks, logger, startHold, url } from './setup.mjs';

const { setImmediate } = globalThis;
const settle = () => new Promise((resolve) => setImmediate(resolve));
const useFakeTimers = (t) => t.mock.timers.enable({ now: Date.now() });

test('a call is nested if the enclosing hold still runs after 4 s, and frees its other keys', async (t) => {
  useFakeTimers(t);
  const fake = new FakeLocks({ logger });
  await fake.hold('k', async () => {
    const failed = t.mock.fn();
    const inner = fake.hold(['a', 'k'], assert.fail);
    inner.catch(failed);
    await settle();
    t.mock.timers.tick(3999);
    await settle();
    assert.equal(failed.mock.callCount(), 0);

    t.mock.timers.tick(1);
    await assert.rejects(inner, NestedError);
    await fake.hold('a', { wait: 0 }, () => {});
  });
});

test('each run of a job that skips a nested try logs that', async (t) => {
  const warn = t.mock.fn();
  const fake = new FakeLocks({ logger: { warn } });
  const options = { wait: 0, everyCall: true };
  for (const key of ['a', 'a', 'b']) await fake.hold(key, fake.scheduled(key, options, assert.fail));
  assert.equal(warn.mock.callCount(), 3);
});

test("a call is nested also while it waits for another key, whose holder needs the caller's key", async (t) => {
  useFakeTimers(t);
  const fake = new FakeLocks({ logger });
  const outer = await startHold(fake, 'k');
  const rival = fake.hold(['a', 'k'], () => 'ran');
  await settle();
  const inner = outer.inherit(() => fake.hold(['a', 'k'], { wait: 60_000 }, assert.fail));
  const isNested = assert.rejects(inner, { name: 'NestedError', key: 'k' });
  for (const time of [4000, 60_000]) {
    await settle();
    t.mock.timers.tick(time);
  }
  await isNested;
  await outer.end();
  assert.equal(await rival, 'ran');
});

test('a call goes on waiting for others after the enclosing hold has ended', async (t) => {
  useFakeTimers(t);
  const fake = new FakeLocks({ logger });
  const [first, other] = [await startHold(fake, 'k', { shared: true }), await startHold(fake, 'k', { shared: true })];
  const waiter = first.inherit(() => fake.hold('k', () => 'ran'));
  await first.end();
  t.mock.timers.tick(60_000);
  await settle();
  await other.end();
  assert.equal(await waiter, 'ran');
});

test("fake timers end the fake's wait as held, however far and soon they advance", async (t) => {
  useFakeTimers(t);
  const fake = new FakeLocks({ logger });
  fake.occupy('k');
  for (const isWaiting of [false, true]) {
    for (const time of [60_000, 3_600_000]) {
      const waiter = fake.hold('k', { wait: 60_000 }, assert.fail);
      if (isWaiting) await settle();
      t.mock.timers.tick(time);
      await assert.rejects(waiter, HeldError);
    }
  }
});

test('a real lease expires although fake timers and a fake clock stand still', async (t) => {
  const held = locks.hold('fake-timers', { lease: 2000 }, (lock) => {
    useFakeTimers(t);
    t.mock.getter(globalThis, 'performance', () => ({ now: () => 0 }));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, lock.remaining + 20);
    const { remaining } = lock;
    t.mock.reset();
    assert.equal(remaining, 0);
  });
  await assert.rejects(held, (error) => error instanceof LockLostError && error.cause === undefined);
});

test('the fake judges a schedule and a zone as the server does', async () => {
  const valid = ['@daily; 20 6 * * *', '0/15 * * * ?', '*/90 1,,2 * JAN-dec 7', '+5 *-5 1-31/2 * mon-fri'];
  const invalid = ['0 25 * *', '0 25 * * *', '*/0 * * * *', '0 0 0 * *', '0 0 * * monday', '@nightly', '@daily;'];
  const zones = ['Europe/Berlin', 'Etc/GMT+5', 'posix/UTC', 'Europe/Berln', 'europe/berlin', '+01:00'];
  const cases = [
    ...[...valid, ...invalid].map((schedule) => ({ schedule, zone: 'UTC' })),
    ...zones.map((zone) => ({ schedule: '@daily', zone })),
  ];
  for (const [i, options] of cases.entries()) {
    const judge = (client) => client.hold(`calendar-${i}`, options, () => 'ran').catch(({ name, code }) => name + code);
    assert.equal(await judge(new FakeLocks({ logger })), await judge(locks), JSON.stringify(options));
  }
});

/** Returns a copy of the package, from a bundle in ESM format. */
async function importBundle(minify) {
  const contents = ['', '/fence', '/testing'].map((entry) => `export * from 'ticketing-locks${entry}';`).join('');
  const stdin = { contents, resolveDir: fileURLToPath(new URL('.', import.meta.url)) };
  const options = { bundle: true, minify, platform: 'node', format: 'esm', write: false };
  const { outputFiles } = await build({ stdin, ...options });
  return import(`data:text/javascript;base64,${Buffer.from(outputFiles[0].contents).toString('base64')}`);
}

test('a minified bundle in ESM format holds a lock, and its errors keep their names', async () => {
  const bundle = await importBundle(true);
  assert.equal(await new bundle.Locks({ urls: url }).hold('bundle', () => 'held'), 'held');
  const names = Object.keys(bundle).filter((name) => name.endsWith('Error'));
  assert.ok(names.includes('HeldError') && names.includes('StaleError'));
  for (const name of names) assert.equal(new bundle[name]('k', 'code', 'message').name, name);
});

test("a program's subclass of an error has its own name", () => {
  class OrderBusyError extends HeldError {}
  assert.equal(new OrderBusyError('k', 'held', 'message').name, 'OrderBusyError');
});

test('errors pass instanceof across two copies of the package, exactly as within one', async () => {
  const [one, other] = [await importBundle(true), await importBundle(false)];
  const names = Object.keys(one).filter((name) => name.endsWith('Error'));
  for (const thrown of names) {
    const error = new one[thrown]('k', 'code', 'message');
    for (const caught of names) {
      const want = Object.prototype.isPrototypeOf.call(one[caught].prototype, error);
      assert.equal(error instanceof other[caught], want, `${thrown} as ${caught}`);
    }
  }
  for (const value of [null, undefined, 'text', Object.create(null), { name: 'HeldError' }, HeldError.prototype]) {
    assert.equal(value instanceof HeldError, false);
  }

  const Namesake = class HeldError extends one.HeldError {};
  assert.ok(new Namesake() instanceof Namesake && new Namesake() instanceof other.HeldError);
  assert.equal(new one.HeldError() instanceof Namesake, false);
});
