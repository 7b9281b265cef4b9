// Real processes that end inside a job, or before its success is confirmed.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, test } from 'node:test';
import { scripted, until } from './servers.mjs';

const JOB = "await locks.hold('k', { job: true, lease: 250_000 }, () => {});";
const HANDLER = "const handle = () => console.log('handled'); process.on('SIGTERM', handle);";
const WAITING = /waiting up to \d+ s before the exit/;

/** Starts a program whose server has no leader after the grant, until the test sets `isUp`. */
async function start(t, source, { valid_ms = 250_000 } = {}) {
  const program = { output: '', isUp: false };
  const { urls, requests } = await scripted(t, ({ operation }) => {
    if (operation === 'acquire') return { token: '1', valid_ms };
    return program.isUp ? { released: true, ready: true } : { code: 'no_leader' };
  });
  const module = `import { Locks } from 'ticketing-locks'; const locks = new Locks({ urls: '${urls}' }); ${source}`;
  const options = { cwd: new URL('..', import.meta.url), timeout: 90_000, killSignal: 'SIGKILL' };
  const child = spawn(process.execPath, ['--input-type=module', '-e', module], options);
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (program.output += text));
  const logged = (pattern) => until(() => pattern.test(program.output));
  return Object.assign(program, { child, requests, logged, ended: once(child, 'close') });
}

describe('the end of a process', { concurrency: true }, () => {
  test('inside a job causes a warning, and frees nothing', async (t) => {
    const program = await start(t, "await locks.scheduled('k', { oncePer: 'day' }, () => process.exit(0))();");
    assert.deepEqual(await program.ended, [0, null]);
    assert.match(program.output, /^ticketing: lock "k": the process is exiting inside the job.*\n$/);
    assert.ok(program.requests.every(({ operation }) => operation === 'acquire'));
  });

  test('waits for an unconfirmed success', async (t) => {
    const program = await start(t, JOB);
    await program.logged(WAITING);
    program.isUp = true;
    assert.deepEqual(await program.ended, [0, null]);
    assert.doesNotMatch(program.output, /is exiting/);
  });

  test('waits only until the lease ends', async (t) => {
    const program = await start(t, JOB.replace('250_000', '12_000'), { valid_ms: 12_000 });
    assert.deepEqual(await program.ended, [0, null]);
    assert.match(program.output, /exiting before a server has confirmed/);
  });

  test('does not wait for a failure, or for a lock that is no job', async (t) => {
    const failure = "locks.hold('j', { job: true, lease: 250_000 }, () => Promise.reject()).catch(() => {});";
    const program = await start(t, failure + JOB.replace('job: true, ', ''));
    assert.deepEqual(await program.ended, [0, null]);
    assert.doesNotMatch(program.output, /exit/);
  });

  test('does not wait for a leader that has shut down', async (t) => {
    const election = "locks.elect('k', { signal: stop.signal, lease: 250_000 }, () => stop.abort()).catch(() => {});";
    const program = await start(t, `const stop = new AbortController(); ${election}`);
    assert.deepEqual(await program.ended, [0, null]);
    assert.doesNotMatch(program.output, WAITING);
  });

  for (const [situation, source, expected] of [
    ['without a handler', JOB, [null, 'SIGTERM']],
    ['with a handler', HANDLER + JOB, [0, null]],
    ['with a handler that is added later, and runs once', JOB + HANDLER.replace('.on', '.once'), [0, null]],
    ['with a handler that has been removed', `${HANDLER}${JOB}process.off('SIGTERM', handle);`, [null, 'SIGTERM']],
  ]) {
    test(`comes with a signal, ${situation}`, async (t) => {
      const program = await start(t, source);
      await program.logged(WAITING);
      program.child.kill('SIGTERM');
      assert.deepEqual(await program.ended, expected);
      assert.equal(program.output.split('handled').length - 1, expected[1] ? 0 : 1);
    });
  }

  test('comes with a signal, although the event loop is blocked', async (t) => {
    const block = "console.log('blocked'); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);";
    const program = await start(t, JOB + block);
    await program.logged(/blocked/);
    program.child.kill('SIGTERM');
    assert.deepEqual(await program.ended, [null, 'SIGTERM']);
  });
});
