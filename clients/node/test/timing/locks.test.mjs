// Calls with a short wait or lease, and calls whose attempts are counted. A late answer would change their result.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { HeldError, LockLostError, Locks } from 'ticketing-locks';
import { GRANT, RELEASED, locks, logger, run, scripted, startHold, url } from '../setup.mjs';

/** Returns the code in those sections of the guide whose heading matches. */
function examples(heading) {
  const guide = readFileSync(new URL('../../../../docs/libraries/node-library.md', import.meta.url), 'utf8');
  const sections = guide.split(/^## /m).filter((section) => heading.test(section));
  return [...sections.join('').matchAll(/^```js\n(.*?)^```/gms)].map(([, code]) => code).join('\n');
}

test("the guide's examples run, and their process then ends", async () => {
  const output = await run(examples(/^(?!Protect a database|Replace redlock)/));
  assert.match(output, /^working with .* \d+\n\d+n\nbuilding .*T02:00:00.000Z\n0 holders\n\[ 'failed' \]\n$/);
});

test("the guide's leader hands over at SIGTERM, and its process then ends", async () => {
  const output = await run(`${examples(/^(Hold a lock|Elect a leader)/)}
    await serve(async ({ signal }) => {
      process.kill(process.pid, 'SIGTERM');
      await setTimeout(60_000, null, { signal });
    }, 'here');
    console.log(await locks.hold('leader', { wait: 0 }, () => 'free'));`);
  assert.match(output, /\nfree\n$/);
});

test("the guide's wrapper returns null for a held lock, and an open handle lets the process end", async () => {
  const output = await run(`${examples(/^Replace redlock/)}
    const first = await acquireLock('order 7');
    const second = await acquireLock('order 7');
    await releaseLock(second);
    await releaseLock(first);
    const third = await acquireLock('order 7');
    console.log(second, third.token > first.token);`);
  assert.equal(output, 'null true\n');
});

test("the guide's wrapper passes an outage's error on", async (t) => {
  const outage = await scripted(t, () => [503, { code: 'no_leader' }]);
  const call = "await acquireLock('order 7').catch((error) => console.log(error.name));";
  assert.equal(await run(examples(/^Replace redlock/) + call, outage.url), 'UnavailableError\n');
});

test('check sees a loss right after a blocked event loop', async () => {
  const held = locks.hold('blocked', { lease: 2000 }, (lock) => {
    const { signal } = lock;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, lock.remaining + 20);
    assert.equal(signal.aborted, false);
    assert.throws(() => lock.check(), /event loop was blocked/);
    assert.equal(signal.aborted, true);
  });
  await assert.rejects(held, (error) => error instanceof LockLostError && error.cause === undefined);
});

test('a claim is repeated after a lost answer, and cancelled even after "held"', async (t) => {
  const answers = [undefined, [409, { code: 'held' }], RELEASED];
  const { client, requests } = await scripted(t, (_, n) => answers[n - 1]);
  await assert.rejects(client.hold('k', { wait: 0 }, assert.fail), HeldError);
  const want = ['acquire', 'acquire', 'cancel'].map((operation) => [operation, requests[0].claim]);
  const got = requests.map(({ operation, claim }) => [operation, claim]);
  assert.deepEqual(got, want);
});

test('a grant of another cluster is cancelled and never used', async (t) => {
  const identity = (digit) => ({ 'Ticketing-Identity': `${digit.repeat(16)}-${digit.repeat(16)}-1` });
  const stop = new AbortController();
  const { client, requests } = await scripted(t, ({ operation }, n) => {
    if (operation === 'cancel') stop.abort();
    return [200, operation === 'acquire' ? GRANT : { released: true }, identity(n <= 2 ? 'a' : 'b')];
  });
  assert.equal(await client.hold('k', (lock) => lock.token), 2n ** 64n - 1n);
  await assert.rejects(client.hold('k', { signal: stop.signal }, assert.fail), { name: 'AbortError' });
  assert.equal(requests[2].headers['ticketing-identity'], identity('a')['Ticketing-Identity']);
  assert.deepEqual([requests[3].operation, requests[3].claim], ['cancel', requests[2].claim]);
});

test('a wait that ends soon after a rebuild names it as the cause', async (t) => {
  const identity = (digit) => ({ 'Ticketing-Identity': `${digit.repeat(16)}-${digit.repeat(16)}-1` });
  const { client } = await scripted(t, ({ operation }, n) => {
    if (n <= 2) return [200, { ...GRANT, released: true }, identity('a')];
    const isProbe = operation === 'ready';
    return isProbe ? [200, { ready: true }, identity('b')] : [503, { code: 'other_cluster' }, identity('b')];
  });
  await client.hold('k', () => {});
  await assert.rejects(client.hold('k', { wait: 1000 }, assert.fail), { code: 'other_cluster', message: /uses it in/ });
});

test('a client with a cluster waits for the end of a conflict, but not beyond its own wait', async (t) => {
  const identity = (digit) => ({ 'Ticketing-Identity': `${digit.repeat(16)}-${digit.repeat(16)}-1` });
  const NO_LEADER = [503, { code: 'no_leader' }];
  let rivalProbes = 0; // that the other cluster still answers
  const rival = await scripted(t, () => (rivalProbes-- > 0 ? [200, { ready: true }, identity('b')] : NO_LEADER));
  const own = await scripted(t, ({ operation }) => {
    if (operation === 'acquire' && rivalProbes > 0) return NO_LEADER; // so the client asks all URLs again
    return [200, { ...GRANT, ready: true, released: true }, identity('a')];
  });
  const client = new Locks({ urls: [own.url, rival.url], logger });
  await client.hold('k', () => {});

  rivalProbes = 5;
  await client.hold('k', () => {});
  rivalProbes = Infinity;
  const refusal = { name: 'RejectedError', code: 'not_cluster', message: /different clusters/ };
  await assert.rejects(client.hold('k', { wait: 1000 }, assert.fail), refusal);
  assert.ok(rival.requests.every(({ operation }) => operation === 'ready'));
});

test('a call that only seems nested waits for the holder, or shares with it', async () => {
  const first = await startHold(locks, 'inherited', { shared: true });
  assert.equal(await first.inherit(() => locks.hold('inherited', { shared: true }, () => 'shared')), 'shared');

  const events = [];
  const second = first.inherit(() => locks.hold('inherited', () => events.push('second')));
  await assert.rejects(locks.hold('inherited', { wait: 100 }, assert.fail), HeldError);
  events.push('first');
  await Promise.all([first.end(), second]);
  assert.deepEqual(events, ['first', 'second']);
});

test('a call that seems nested keeps its own wait and signal, and the first "held" is logged', async (t) => {
  const warn = t.mock.fn();
  const client = new Locks({ urls: url, logger: { warn } });
  await client.hold('own-wait', async () => {
    await assert.rejects(client.hold('own-wait', { wait: 0 }, assert.fail), HeldError);
    await assert.rejects(client.hold('own-wait', { wait: 50 }, assert.fail), HeldError);
    const signal = AbortSignal.timeout(50);
    await assert.rejects(client.hold('own-wait', { signal }, assert.fail), { name: 'TimeoutError' });
  });
  const hints = warn.mock.calls.filter(({ arguments: [message] }) => message.includes('not reentrant'));
  assert.equal(hints.length, 1);
});
