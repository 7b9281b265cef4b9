// A child process that an abort has told to stop keeps the lock until it and its commands have ended.

import assert from 'node:assert/strict';
import { exec, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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

const LONG_LEASE = 250_000; // a test that waits for it times out
const TIMEOUT = { timeout: 60_000 };

/** Holds a lock, and cancels that at the first output of a child. It returns the library's warnings. */
async function cancelChild(start, { lease = LONG_LEASE, cancel } = {}) {
  const warnings = [];
  const fake = new FakeLocks({ logger: { warn: (text) => warnings.push(text) } });
  const caller = new AbortController();
  const hold = fake.hold('k', { signal: caller.signal, lease }, ({ signal }) => {
    const child = start(signal);
    child.stdio.find((pipe) => pipe?.readable).once('data', (data) => (cancel ?? (() => caller.abort()))(fake, data));
    return once(child, 'close');
  });
  await assert.rejects(hold, /abort|lost/);
  return warnings;
}

// The command goes on until its shell is gone, and for a moment longer.
const AWAIT_SHELL = 'while kill -0 $PPID; do sleep 0.05; done 2>&-';
const OUTLIVE = `sh -c 'echo ready; ${AWAIT_SHELL}; sleep 0.2; echo more; sleep 0.2; touch done'`;

for (const [name, start] of Object.entries({
  'exec with a list': (options) => exec(`${OUTLIVE} && true`, options),
  'exec with only one pipe': (options) => exec(`exec 2>&1; ${OUTLIVE} && true`, options),
  'exec with a pipeline': (options) => exec(`${OUTLIVE} | cat`, options),
  'execFile with a script': (options) => execFile('sh', ['-c', `${OUTLIVE}; true`], options),
  'spawn with a shell': (options) => spawn(`${OUTLIVE} && true`, { ...options, shell: true }),
  'spawn with one inherited stream': (options) =>
    spawn(`${OUTLIVE} && true`, { ...options, shell: true, stdio: ['ignore', 'pipe', 'inherit'] }),
})) {
  test(`${name} keeps the lock until the shell's command has ended`, TIMEOUT, async (t) => {
    const cwd = mkdtempSync(join(tmpdir(), 'ticketing-'));
    t.after(() => rmSync(cwd, { recursive: true }));
    await cancelChild((signal) => start({ signal, cwd }));
    assert.ok(existsSync(join(cwd, 'done')));
  });
}

const WRITE_FOREVER = "sh -c 'while echo more; do sleep 0.05; done' && true";

test('a command that keeps writing still ends with a broken pipe', TIMEOUT, async () => {
  assert.deepEqual(await cancelChild((signal) => exec(WRITE_FOREVER, { signal })), []);
});

test('after a loss, it does so even if it has only one pipe', TIMEOUT, async () => {
  const start = (signal) => exec(`exec 2>&1; ${WRITE_FOREVER}`, { signal });
  assert.match((await cancelChild(start, { cancel: (fake) => fake.lose('k') })).join('\n'), /^.*took it away$/);
});

test('a daemon that keeps the pipes open delays the release by one lease', TIMEOUT, async (t) => {
  let child;
  const cancel = (fake, pid) => {
    t.after(() => process.kill(Number(pid)));
    fake.lose('k');
  };
  const start = (signal) => (child = exec('sleep 600 & echo $!; wait', { signal }));
  const warnings = await cancelChild(start, { lease: 1000, cancel });
  assert.match(warnings.at(-1), /is still running/);
  assert.ok(child.stdout.destroyed && child.stderr.destroyed);
});

for (const stdio of ['inherit', 'ignore']) {
  test(`a child with stdio: '${stdio}' keeps the lock until its exit`, TIMEOUT, async () => {
    const child = await new FakeLocks().hold('k', { lease: LONG_LEASE }, ({ signal }) =>
      spawn('sleep', ['600'], { signal, stdio }).on('error', () => {}),
    );
    assert.equal(child.signalCode, 'SIGTERM');
  });
}
