// A child process that an abort has told to stop keeps the lock until it has exited.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { FakeLocks } from 'ticketing-locks/testing';

const SLOW_TO_STOP = ['-c', 'trap "sleep 0.2; exit" TERM; echo ready; while :; do sleep 0.05; done'];

const hasExited = (child) => child.exitCode !== null || child.signalCode !== null;

test('an aborted child exits before the release', async () => {
  const fake = new FakeLocks();
  const caller = new AbortController();
  let child;
  const first = fake.hold('k', { signal: caller.signal }, (lock) => {
    const result = promisify(execFile)('sh', SLOW_TO_STOP, { signal: lock.signal });
    ({ child } = result);
    child.stdout.once('data', () => caller.abort());
    return result;
  });
  const rejected = assert.rejects(first, { name: 'AbortError' });
  assert.ok(await fake.hold('k', () => hasExited(child)));
  await rejected;
});

test('so does one that the end of the work aborts', async () => {
  const child = await new FakeLocks().hold('k', async (lock) => {
    const started = spawn('sh', SLOW_TO_STOP, { signal: lock.signal }).on('error', () => {});
    await once(started.stdout, 'data');
    return started;
  });
  assert.ok(hasExited(child));
});

test('so does one that a loss aborts', async () => {
  const fake = new FakeLocks({ logger: { warn() {} } });
  let child;
  const hold = fake.hold('k', async (lock) => {
    child = spawn('sh', SLOW_TO_STOP, { signal: lock.signal });
    child.stdout.once('data', () => fake.lose('k'));
    await once(child, 'error');
  });
  await assert.rejects(hold, { code: 'lost' });
  assert.ok(hasExited(child));
});

test('a child that nothing has aborted does not delay the release', async (t) => {
  const caller = new AbortController();
  let helper;
  t.after(() => helper.kill());
  const hold = new FakeLocks().hold('k', { signal: caller.signal }, async (lock) => {
    helper = spawn('sleep', ['60']);
    await once(spawn('no-such-program'), 'error');
    caller.abort();
    lock.check();
  });
  await assert.rejects(hold, { name: 'AbortError' });
  assert.ok(!hasExited(helper));
});
