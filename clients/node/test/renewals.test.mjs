// One request renews all of a client's locks. The sockets and the time are fake.

import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FakeLocks } from 'ticketing-locks/testing';
import { LEASE, LEASE_END, NEVER, NOT_CURRENT, Network, RENEWAL_DUE, RESET, STEP, confirm } from './network.mjs';

const LONG_LEASE = 240_000;
const SINGLY_FOR = 60_000;
const OLD_NODE = { status: 400, body: { code: 'invalid', message: 'unknown field "locks"' } };
const IDENTITY = 'Ticketing-Identity: 000000000000000a-000000000000000b-1';
const OTHER_IDENTITY = 'Ticketing-Identity: 000000000000000c-000000000000000d-1';

const keysOf = (requests) => new Set(requests.flatMap(({ keys }) => keys));
const isBatch = ({ locks }) => locks !== undefined;
const isSingle = (request) => !isBatch(request);
const forBatches = (reply) => (request) => (isBatch(request) ? reply : undefined);
const eachEntry = (result) => (request) => request.locks && { body: { results: request.locks.map(result) } };

test('1,000 locks need as few requests as 10, and one connection', async (t) => {
  for (const count of [10, 1000]) {
    await t.test(`${count} locks`, async (t) => {
      const network = new Network(t);
      await network.acquire(count);
      await network.pass(3 * RENEWAL_DUE + STEP);
      const sizes = network.renewals.map(({ locks }) => locks.length);
      assert.deepEqual([sizes, network.sockets.length], [[count, count, count], 1]);
    });
  }
});

test('locks that were acquired at different times fall into step', async (t) => {
  const network = new Network(t);
  await network.acquire(200, { pause: 250 });
  await network.pass(2 * RENEWAL_DUE);
  network.requests = [];
  await network.pass(RENEWAL_DUE);
  assert.deepEqual([network.renewals.length, keysOf(network.renewals).size], [1, 200]);
});

test('a batch stays within 1,000 entries and 512 KiB', async (t) => {
  const network = new Network(t);
  await network.acquire(1001);
  await network.pass(RENEWAL_DUE - 2000);
  await network.acquire(999, { prefix: '\x01'.repeat(120) }); // JSON needs six bytes for each
  await network.pass(2 * RENEWAL_DUE);
  assert.equal(keysOf(network.renewals).size, 2000);
  for (const { keys, headers } of network.renewals) {
    assert.ok(keys.length <= 1000 && headers['Content-Length'] <= 512 * 1024);
  }
});

test('a lone renewal has its source in a header, and a batch in each entry', async (t) => {
  const network = new Network(t);
  await network.acquire(1);
  await network.pass(RENEWAL_DUE);
  await network.acquire(1, { prefix: 'second', lease: 16_000 });
  await network.pass(RENEWAL_DUE);
  const [lone, batch] = network.renewals;
  assert.deepEqual([lone.key, lone.name, lone.token, lone.lease], ['k0', 'test', '1', '15000ms']);
  assert.equal(batch.name, 'test');
  const source = decodeURIComponent(lone.headers['Ticketing-Source']);
  assert.match(source, /^network\.mjs:\d+/);
  assert.deepEqual(batch.locks[0], { key: 'k0', token: '1', lease: '15000ms', source });
  assert.equal(batch.locks[1].lease, '16000ms');
});

test('each lock gets its own result, and only a failed one is sent again', async (t) => {
  const network = new Network(t);
  const [kept, lost, stopped, retried] = await network.acquire(4);
  const results = { k1: NOT_CURRENT, k2: { valid_ms: LEASE, stop: true }, k3: { code: 'unknown', message: '?' } };
  network.reply = eachEntry((entry) => results[entry.key] ?? confirm(entry));
  await network.pass(RENEWAL_DUE + 2 * STEP);
  assert.deepEqual(network.renewals.at(-1).keys, ['k3']);
  assert.deepEqual([lost.remaining, lost.signal.reason.code, stopped.signal.reason.code], [0, 'lost', 'stopped']);
  for (const handle of [kept, stopped, retried]) assert.ok(handle.remaining >= LEASE_END - 2 * STEP);
});

test("a listener runs in its lock's own context, after the other locks are extended", async (t) => {
  const network = new Network(t);
  const context = new AsyncLocalStorage();
  t.after(() => context.disable());
  await context.run('first', () => network.acquire(1, { prefix: 'first' }));
  const [lost, kept] = await context.run('second', () => network.acquire(2));
  let seen;
  lost.signal.addEventListener('abort', () => (seen = [context.getStore(), kept.remaining]));
  network.reply = eachEntry((entry) => (entry.key === 'k0' ? NOT_CURRENT : confirm(entry)));
  await network.pass(RENEWAL_DUE);
  assert.deepEqual(seen, ['second', LEASE_END]);
});

test("an overdue batch is resent without its ended locks, and the first one's answer still counts", async (t) => {
  const network = new Network(t);
  const [released, kept] = await network.acquire(3);
  const delays = [1500];
  network.answerTime = ({ operation }) => (operation === 'renew' ? (delays.shift() ?? NEVER) : 0);
  await network.pass(RENEWAL_DUE + STEP);
  await released.release();
  await network.pass(1500);
  const [first, second] = network.renewals;
  assert.deepEqual([first.keys.length, second.keys], [3, ['k1', 'k2']]);
  assert.notEqual(first.socket, second.socket);
  assert.deepEqual([released.remaining, kept.remaining], [0, first.sent + LEASE_END - network.clock]);
});

test("a batch's shortest lease sets its timeout, which counts from the write", async (t) => {
  const network = new Network(t);
  await network.acquire(1);
  await network.pass(RENEWAL_DUE - 1000);
  await network.acquire(1, { prefix: 'short', lease: 3000 });
  network.sockets[0].emit('close');
  network.handshakeTime = () => (network.sockets.length === 2 ? 400 : 0);
  network.answerTime = () => NEVER;
  await network.pass(2000);
  const [first, second] = network.renewals;
  assert.deepEqual(first.keys, ['short0', 'k0']);
  assert.ok(second.sent - first.sent >= 500 && second.sent - first.sent <= 500 + STEP);
});

test('one timeout moves all renewals away from a frozen node', async (t) => {
  const network = new Network(t, ['http://a.invalid', 'http://b.invalid']);
  await network.acquire(300);
  const frozen = network.requests.at(-1).host;
  network.answerTime = ({ host }) => (host === frozen ? NEVER : 0);
  await network.pass(RENEWAL_DUE + 1000 + 2 * STEP);
  assert.equal(keysOf(network.renewals.filter(({ host }) => host !== frozen)).size, 300);
});

test("another cluster's answer to a batch extends no lock", async (t) => {
  const network = new Network(t);
  network.reply = () => ({ header: IDENTITY, body: { token: '1', valid_ms: LEASE } });
  await network.acquire(2);
  network.reply = (request) => ({ header: OTHER_IDENTITY, ...eachEntry(confirm)(request) });
  await network.pass(LEASE_END);
  assert.equal(network.errors.length, 2);
  assert.match(network.errors[0], /but this client follows/);
});

test('answers that the process reads late bring no more connections', async (t) => {
  const network = new Network(t);
  await network.acquire(500);
  network.reply = forBatches(OLD_NODE);
  network.answerTime = () => 1; // so each takes a step
  await network.pass(LEASE, 500);
  assert.deepEqual([network.errors, network.sockets.length], [[], 64]);
});

for (const [server, reply] of [['a new server'], ['an old server', OLD_NODE]]) {
  test(`1,000 locks keep a third of their lease when each answer of ${server} suddenly takes 2 s`, async (t) => {
    const network = new Network(t);
    network.reply = forBatches(reply);
    const handles = await network.acquire(1000, { pause: STEP });
    network.answerTime = () => 2000;
    while (network.clock < 20_000) {
      await network.pass(500);
      const least = Math.min(...handles.map(({ remaining }) => remaining));
      assert.ok(least > LEASE / 3, `${least} ms left at ${network.clock}`);
    }
  });

  test(`100 locks survive synchronous steps of a second with ${server}`, async (t) => {
    const network = new Network(t);
    await network.acquire(100);
    network.reply = forBatches(reply);
    network.answerTime = () => 1; // so each takes a step
    network.handshakeTime = () => 1001; // two steps
    await network.pass(2 * LEASE, 1000);
    assert.deepEqual(network.errors, []);
  });
}

for (const [name, reply] of Object.entries({
  'an old node': OLD_NODE,
  "a proxy's page": { status: 403, body: 'Forbidden' },
  'too few results': { body: { results: [{ valid_ms: LEASE }] } },
})) {
  test(`after ${name}, the locks go singly at once over 64 connections`, async (t) => {
    const network = new Network(t);
    await network.acquire(300);
    network.reply = forBatches(reply);
    network.answerTime = () => STEP;
    await network.pass(RENEWAL_DUE + 7 * STEP);
    const singles = network.renewals.filter(isSingle);
    assert.deepEqual([singles.length, keysOf(singles).size, network.sockets.length], [300, 300, 64]);
  });
}

test('a minute after a refusal, the client tries a batch again', async (t) => {
  const network = new Network(t);
  await network.acquire(3);
  network.reply = forBatches(OLD_NODE);
  await network.pass(RENEWAL_DUE);
  network.reply = () => undefined;
  network.requests = [];
  await network.pass(SINGLY_FOR - 250, 250);
  assert.ok(network.renewals.every(isSingle));
  network.requests = [];
  await network.pass(2 * RENEWAL_DUE, 250);
  assert.deepEqual(network.renewals.map(isBatch), [true, true]);
});

for (const [name, reply, time] of [
  ['resets', RESET, 0],
  ['answers 502 to', { status: 502, body: 'Bad Gateway' }, 0],
  ['swallows', undefined, NEVER],
]) {
  test(`a proxy that ${name} batches costs no lock`, async (t) => {
    const network = new Network(t);
    await network.acquire(100);
    network.reply = forBatches(reply);
    network.answerTime = (request) => (isBatch(request) ? time : 0);
    await network.pass(2 * LEASE);
    assert.deepEqual(network.errors, []);
  });
}

test('neither silence nor a rejected client makes the locks go singly', async (t) => {
  const network = new Network(t);
  await network.acquire(100);
  network.answerTime = () => NEVER;
  await network.pass(RENEWAL_DUE + 3500);
  network.answerTime = () => 0;
  network.reply = () => ({ status: 401, body: { code: 'unauthorized', message: 'wrong token' } });
  await network.pass(2500);
  network.reply = () => undefined;
  await network.pass(LEASE);
  assert.deepEqual([network.errors, keysOf(network.renewals.filter(isSingle)).size], [[], 1]);
});

test('a silent old server gets the renewals of only 64 locks, and the others say why they are lost', async (t) => {
  const network = new Network(t);
  await network.acquire(300);
  network.reply = forBatches(OLD_NODE);
  network.answerTime = (request) => (isBatch(request) ? 0 : NEVER);
  await network.pass(LEASE);
  assert.equal(keysOf(network.renewals.filter(isSingle)).size, 64);
  assert.equal(network.errors.length, 300);
  assert.equal(network.errors.filter((text) => text.includes('had to wait')).length, 300 - 64);
});

test("if an old server is too slow for all locks, it doesn't cost them all", async (t) => {
  const network = new Network(t);
  network.reply = forBatches(OLD_NODE);
  await network.acquire(600, { pause: STEP, lease: 4000 });
  network.answerTime = () => 500;
  await network.pass(LEASE);
  assert.ok(network.errors.length < 400, `${network.errors.length} locks were lost`);
});

test("with an old server, a short lease doesn't wait behind many long ones", async (t) => {
  const network = new Network(t);
  await network.acquire(600, { prefix: 'long', lease: LONG_LEASE });
  network.reply = forBatches(OLD_NODE);
  network.clock += LONG_LEASE / 3; // so all are due before the short one
  await network.acquire(1);
  network.answerTime = () => 900;
  await network.pass(RENEWAL_DUE + 900);
  const singles = keysOf(network.renewals.filter(isSingle));
  assert.ok(singles.has('k0'));
  assert.ok(singles.size < 600, 'the long leases must still be waiting');
});

test("a single renewal isn't repeated while the node is still answering earlier ones", async (t) => {
  const network = new Network(t);
  await network.acquire(40);
  network.reply = forBatches(OLD_NODE);
  network.answerTime = () => network.renewals.length * STEP;
  await network.pass(RENEWAL_DUE + 3000);
  assert.equal(network.renewals.filter(isSingle).length, 40);
});

test('a single renewal is repeated after a second if later ones are answered, as behind a balancer', async (t) => {
  const network = new Network(t);
  network.reply = forBatches(OLD_NODE);
  network.answerTime = ({ operation, key }) => (operation === 'renew' && key === 'k0' ? NEVER : 0);
  await network.acquire(400, { pause: STEP });
  await network.pass(RENEWAL_DUE);
  const [first, second] = network.renewals.filter(({ key }) => key === 'k0');
  assert.ok(second.sent - first.sent <= 1000 + 2 * STEP);
});

test('the fake keeps many locks, however much time passes', async (t) => {
  const network = new Network(t);
  network.locks = new FakeLocks();
  const handles = await network.acquire(10);
  await network.pass(4 * LEASE, 1000);
  assert.ok(handles.every(({ remaining }) => remaining > 0));
  await Promise.all(handles.map((handle) => handle.release()));
});

test("the last lock's release uses the renewer's connection", async (t) => {
  const network = new Network(t);
  const [handle] = await network.acquire(1);
  await network.pass(RENEWAL_DUE);
  await handle.release();
  assert.deepEqual([network.renewals.length, network.sockets.length], [1, 1]);
});

test('a distant old server gets up to one connection for each 32 locks', async (t) => {
  const network = new Network(t);
  network.reply = forBatches(OLD_NODE);
  network.answerTime = () => 100;
  const acquire = (_, i) => network.locks.acquire(`k${i}`, { maximum: Infinity });
  await network.run(Promise.all(Array.from({ length: 2560 }, acquire)));
  network.requests = [];
  await network.pass(RENEWAL_DUE);
  const used = new Set(network.renewals.map(({ socket }) => socket)).size;
  assert.ok(used > 64 && used <= 2560 / 32, `${used} connections`);
});

test("no acquire takes the renewer's connection", async (t) => {
  const network = new Network(t);
  await network.acquire(2);
  await network.pass(2 * RENEWAL_DUE - 500);
  network.handshakeTime = () => NEVER;
  const burst = network.burst(64);
  await network.pass(500);
  const onFirst = network.requests.filter(({ socket }) => socket === network.sockets[0]);
  const operations = onFirst.map(({ operation }) => operation);
  await burst.finish();
  assert.deepEqual(operations, ['acquire', 'acquire', 'renew', 'renew']);
});

test("a first renewal gets its own connection while the acquires' handshakes hang", async (t) => {
  const network = new Network(t);
  await network.acquire(1);
  await network.pass(RENEWAL_DUE - 800);
  network.answerTime = ({ operation }) => (operation === 'acquire' ? NEVER : 0);
  network.handshakeTime = () => NEVER;
  const burst = network.burst(64);
  await network.pass(700);

  network.handshakeTime = () => 0;
  await network.pass(100 + STEP);
  const renewals = network.renewals.length;
  await burst.finish();
  assert.equal(renewals, 1);
});

test('a burst starts two handshakes at once, and then one in each turn of the event loop', async (t) => {
  const network = new Network(t);
  network.handshakeTime = () => NEVER;
  const burst = network.burst(64);
  for (let turn = 1; turn <= 64; turn++) {
    await nextTurn();
    assert.ok(network.sockets.length <= 2 + turn, `${network.sockets.length} handshakes in turn ${turn}`);
  }
  assert.equal(network.sockets.length, 64);
  await burst.finish();
});
