// What is special in Node. internal/test/nodetest starts the servers; clients/cases has the rules of all libraries.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { ROOT_CONTEXT, context, trace } from '@opentelemetry/api';
import { HeldError, LockLostError, Locks, StoppedError } from 'ticketing-locks';
import { FakeLocks } from 'ticketing-locks/testing';
import { GRANT, RELEASED, clientFile, locks, logger, otherCa, run, scripted, url } from './setup.mjs';

test('import and require give the same classes', () => {
  assert.equal(createRequire(import.meta.url)('ticketing-locks').HeldError, HeldError);
});

test("promises aren't tracked after the last hold, and later holds still detect nesting", async () => {
  const output = await run(`
    import { executionAsyncResource } from 'node:async_hooks';
    import { setImmediate as nextTurn } from 'node:timers/promises';
    import { FakeLocks } from 'ticketing-locks/testing';
    const locks = new FakeLocks({ logger: { warn: () => console.log('nested') } });
    for (const key of ['a', 'b']) {
      await locks.hold(key, async () => {
        await locks.hold('other', () => {});
        await nextTurn();
        await locks.hold(key, { wait: 0 }, () => {}).catch(() => {});
      });
      await nextTurn();
      await nextTurn();
      console.log(executionAsyncResource() instanceof Promise ? 'tracked' : 'untracked');
    }`);
  assert.equal(output, 'nested\nuntracked\n'.repeat(2));
});

test('a suspended machine loses its lock', { skip: process.platform !== 'linux' }, async (t) => {
  const held = locks.hold('suspended', async (lock) => {
    const [time, uptime] = [Date.now(), os.uptime()];
    t.mock.method(Date, 'now', () => time + 60_000);
    lock.check(); // only the wall clock was set
    t.mock.method(Date, 'now', () => time + 120_000);
    t.mock.method(os, 'uptime', () => uptime + 60);
    await sleep(60_000, null, { signal: lock.signal });
  });
  await assert.rejects(held, (error) => error instanceof LockLostError && error.cause === undefined);
});

test('many calls share a key and a signal without a warning', async (t) => {
  const warned = t.mock.method(process, 'emitWarning');
  const { signal } = new AbortController();
  let count = 0;
  const increment = async () => (count = await sleep(1, count + 1));
  await Promise.all(Array.from({ length: 80 }, () => locks.hold('counter', { signal }, increment)));
  assert.deepEqual([count, warned.mock.callCount()], [80, 0]);
});

test('an observer sees each change, and ends with its signal', async () => {
  const stop = new AbortController();
  const states = locks.observe('observed', { signal: stop.signal });
  assert.equal((await states.next()).value.count, 0);
  await locks.hold('observed', { note: 'here' }, async (lock) => {
    const [{ token, note }] = (await states.next()).value.holders;
    assert.deepEqual([token, note], [lock.token, 'here']);
  });
  assert.equal((await states.next()).value.count, 0);
  const last = states.next();
  stop.abort();
  assert.equal((await last).done, true);
});

test('a wrong CA, scheme or client certificate ends an endless wait with its cause', async () => {
  const { urls } = JSON.parse(readFileSync(clientFile, 'utf8'));
  const hold = (options) => new Locks({ ...options, logger }).hold('tls', () => 'held');
  assert.equal(await hold({ clientFile }), 'held');
  await assert.rejects(hold({ urls, ca: otherCa }), (error) => error.code === 'certificate' && 'code' in error.cause);
  await assert.rejects(hold({ urls, ca: process.env.TEST_CA }), /requires a valid client certificate/);
  await assert.rejects(hold({ urls: url.replace('http', 'https') }), /doesn't speak this TLS/);
  await assert.rejects(hold({ urls: urls[0].replace('https', 'http') }), /requires TLS/);
});

test("the acquire, a renewal and the release carry OpenTelemetry's active span", async (t) => {
  const [traceId, spanId] = ['a'.repeat(32), 'b'.repeat(16)];
  const active = trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId, traceFlags: 1 });
  context.setGlobalContextManager({ active: () => active, disable() {} });
  t.after(() => context.disable());
  let onRenewal;
  const renewal = new Promise((resolve) => (onRenewal = resolve));
  const { client, requests } = await scripted(t, ({ operation }) => {
    if (operation === 'renew') onRenewal();
    const valid_ms = operation === 'acquire' ? 39_000 : 60_000; // the first renewal is due at once
    return operation === 'release' ? RELEASED : [200, { ...GRANT, valid_ms }];
  });
  await client.hold('k', { lease: 60_000 }, () => renewal);
  const sent = requests.map(({ headers }) => headers.traceparent);
  assert.deepEqual(new Set(sent), new Set([`00-${traceId}-${spanId}-01`]));
});

test('mistakes in options fail at once', async () => {
  const job = (options) => () => locks.scheduled('k', options, () => {});
  assert.throws(job({ shedule: '* * * * *' }), /unknown option shedule/);
  assert.throws(job({}), /every host would run this job/);
  assert.throws(job({ lease: 30 }), /milliseconds/);
  assert.throws(() => new Locks({ clientFile, token: 's3cret' }), /cannot be used together/);
  assert.throws(() => new Locks({ urls: 'http://locks.example:5227', token: 's3cret' }), /use https/);
  assert.throws(job(60_000), /pass an object/);
  assert.throws(job({ schedule: '0 0 2 * * *' }), /leave out the seconds/);
  assert.doesNotThrow(job({ schedule: '0 2 * * * ; 0 3 * * *', zone: 'UTC' }));
  assert.throws(job({ oncePer: 'daily' }), /use minute, hour, day, week or/);
  assert.throws(job({ signal: new AbortController() }), /controller.signal/);
  assert.throws(() => locks.observe('k', AbortSignal.abort()), /pass an object/);
  assert.throws(() => new Locks({ urls: url, logger: console.warn }), /invalid logger/);
  await assert.rejects(locks.hold('k', 5000, assert.fail), /pass an object/);
  await assert.rejects(locks.hold('k', AbortSignal.abort(), assert.fail), /pass an object/);
});

test('scheduled refuses a job whose only guard is shorter than a second', () => {
  const job = (options) => () => locks.scheduled('k', options, () => {});
  assert.throws(job({ cooldown: 60 }), /invalid cooldown 60: use a number from 1000 .* times are milliseconds/);
  assert.throws(job({ cooldown: 60, minimum: 300 }), /invalid minimum 300/);
  for (const guard of [{ minimum: 1000 }, { oncePer: 'day' }, { everyCall: true }]) {
    assert.doesNotThrow(job({ ...guard, cooldown: 60 }));
  }
});

test("a file's content in place of its path is not repeated in the error", () => {
  const pem = '-----BEGIN PRIVATE KEY-----\ns3cret';
  const isDiscreet = (error) => /not its content/.test(error.message) && !inspect(error).includes('s3cret');
  assert.throws(() => new Locks({ urls: url, clientKey: Buffer.from(pem) }), isDiscreet);
  assert.throws(() => new Locks({ urls: url, tokenFile: 's3cret\n' }), isDiscreet);
  assert.throws(() => new Locks({ clientFile: '{"format": 1, "token": "s3cret"}' }), isDiscreet);
});

test('a scheduled function warns if scheduledAt keeps it at one tick', async (t) => {
  const warn = t.mock.fn();
  const options = { schedule: '0 2 * * *', zone: 'UTC', scheduledAt: new Date() };
  const job = new FakeLocks({ logger: { warn } }).scheduled('k', options, () => {});
  await job();
  assert.equal(warn.mock.callCount(), 0);
  await job();
  assert.match(warn.mock.calls[0].arguments[0], /the same tick again/);
});

test('a weekly job that starts just before an ordinary midnight waits for the holder', async (t) => {
  t.mock.method(Date, 'now', () => Date.parse('2026-03-03T23:59:59.500Z'));
  const fake = new FakeLocks({ logger });
  const free = fake.occupy('k');
  setImmediate(free);
  assert.equal(await fake.hold('k', { oncePer: 'week', zone: 'UTC' }, () => 'ran'), 'ran');
});

test('the fake occupies, stops, pauses and completes, also with a logger that throws', async () => {
  const fake = new FakeLocks({ logger: { warn: assert.fail } });
  const free = fake.occupy('k');
  await assert.rejects(fake.hold('k', { wait: 0 }, assert.fail), HeldError);
  const waiter = fake.hold('k', () => 'ran');
  free();
  assert.equal(await waiter, 'ran');

  const stopped = fake.hold('k', { job: true, stoppable: true }, (lock) => {
    fake.stop('k');
    assert.ok(lock.signal.aborted && lock.remaining > 0);
  });
  await assert.rejects(stopped, StoppedError);
  const job = fake.scheduled('k', { oncePer: 'day' }, () => {});
  for (const step of ['pause', 'resume', 'resume', 'nextPeriod']) {
    fake[step]('k');
    await job();
  }
  assert.deepEqual(fake.outcomes('k'), ['interrupted', 'succeeded', 'succeeded']);
});
