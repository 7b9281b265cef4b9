// One request renews all of a client's locks. The sockets and the time are fake.

import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FakeLocks } from 'ticketing-locks/testing';
import { LEASE, LEASE_END, NEVER, NOT_CURRENT, NO_LEADER, Network, RENEWAL_DUE } from './network.mjs';
import { RESET, STEP, confirm } from './network.mjs';

const HALVED_FOR = 60_000;
const TOO_LARGE = { status: 413, body: 'Too Large' };
const SERVER_ERROR = { status: 500, body: 'Internal Server Error' };
const IDENTITY = 'Ticketing-Identity: 000000000000000a-000000000000000b-1';
const OTHER_IDENTITY = 'Ticketing-Identity: 000000000000000c-000000000000000d-1';

const keysOf = (requests) => new Set(requests.flatMap(({ keys }) => keys));
const isBatch = ({ locks }) => locks !== undefined;
const isSingle = (request) => !isBatch(request);
const sizeOf = ({ keys }) => keys.length;
const above = (size, reply) => (request) => (sizeOf(request) > size ? reply : undefined);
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

test('1,000 locks keep a third of their lease when each answer suddenly takes 2 s', async (t) => {
  const network = new Network(t);
  const handles = await network.acquire(1000, { pause: STEP });
  network.answerTime = () => 2000;
  while (network.clock < 20_000) {
    await network.pass(500);
    const least = Math.min(...handles.map(({ remaining }) => remaining));
    assert.ok(least > LEASE / 3, `${least} ms left at ${network.clock}`);
  }
  assert.ok(network.renewals.every(isBatch));
});

test('a server that needs 6 s for each answer costs no lock, and gets three copies of a batch at most', async (t) => {
  const network = new Network(t);
  await network.acquire(100);
  const counts = [];
  network.answerTime = (request) => {
    const isOpen = ({ socket, sent }) => !socket.isClosed && sent + 6000 > network.clock;
    if (isBatch(request)) counts.push(network.renewals.filter(isBatch).filter(isOpen).length);
    return 6000;
  };
  await network.pass(2 * LEASE);
  assert.deepEqual([network.errors, Math.max(...counts)], [[], 3]);
  assert.ok(network.renewals.filter(isSingle).length < 20);
});

test('100 locks survive synchronous steps of a second', async (t) => {
  const network = new Network(t);
  await network.acquire(100);
  network.answerTime = () => 1; // so each takes a step
  network.handshakeTime = () => 1001; // two steps
  await network.pass(2 * LEASE, 1000);
  assert.deepEqual(network.errors, []);
});

test('a batch that is too large is halved, with one warning, and a full one is tried after a minute', async (t) => {
  const network = new Network(t);
  await network.acquire(100);
  network.reply = above(30, TOO_LARGE);
  await network.pass(2 * RENEWAL_DUE + STEP);
  assert.deepEqual(network.renewals.map(sizeOf), [100, 50, 50, ...Array(8).fill(25)]);
  await network.pass(HALVED_FOR, 250);
  assert.equal(network.renewals.filter((request) => sizeOf(request) === 100).length, 2);
  assert.deepEqual([network.errors, network.warnings.length], [[], 1]);
  assert.match(network.warnings[0], /smaller requests.*status 413/);
});

test('halved batches use at most 64 connections, and the locks behind them say why they are lost', async (t) => {
  const network = new Network(t);
  await network.acquire(300);
  network.reply = above(1, TOO_LARGE);
  network.answerTime = (request) => (isBatch(request) ? 0 : NEVER);
  await network.pass(LEASE);
  assert.equal(keysOf(network.renewals.filter(isSingle)).size, 64);
  assert.equal(network.errors.filter((text) => text.includes('had to wait')).length, 300 - 64);
});

for (const [name, reply, time] of [
  ['resets', RESET, STEP],
  ['answers 500 to', SERVER_ERROR, STEP],
  ['answers 403 to', { status: 403, body: 'Forbidden' }, STEP],
  ['cuts the results of', { body: { results: [{ valid_ms: LEASE }] } }, STEP],
  ['swallows', undefined, NEVER],
]) {
  for (const limit of [1, 20]) {
    test(`a proxy that ${name} requests with over ${limit} entries costs no lock, and one warning`, async (t) => {
      const network = new Network(t);
      await network.acquire(200);
      network.reply = above(limit, reply);
      network.answerTime = (request) => (sizeOf(request) > limit ? time : STEP);
      await network.pass(LEASE + RENEWAL_DUE);
      assert.deepEqual([network.errors, network.warnings.length], [[], 1]);
      assert.match(network.warnings[0], /smaller requests/);
    });
  }
}

test('small requests begin with the most urgent lock, and grow until one fails', async (t) => {
  const network = new Network(t);
  await network.acquire(300);
  await network.acquire(1, { prefix: 'urgent', lease: LEASE - 300 });
  network.reply = above(20, SERVER_ERROR);
  network.answerTime = () => STEP;
  await network.pass(RENEWAL_DUE + 1500);
  assert.deepEqual(network.renewals.slice(0, 2).map(sizeOf), [301, 301]);
  assert.deepEqual(network.renewals[2].keys, ['urgent0']);
  const sizes = network.renewals.map(sizeOf).filter((size) => size <= 20);
  assert.deepEqual([sizes.slice(0, 3), Math.max(...sizes)], [[1, 4, 4], 16]);
  assert.equal(keysOf(network.renewals.filter((request) => sizeOf(request) <= 20)).size, 301);
});

for (const [name, lease] of Object.entries({ most: LEASE - 10, least: LEASE + 10 })) {
  test(`a proxy that rejects the ${name} urgent key lets the others be renewed`, async (t) => {
    const network = new Network(t);
    await network.acquire(30);
    await network.acquire(1, { prefix: 'bad', lease });
    network.reply = ({ keys }) => (keys.includes('bad0') ? SERVER_ERROR : undefined);
    await network.pass(RENEWAL_DUE + 1000);
    assert.equal(keysOf(network.renewals.filter(({ keys }) => !keys.includes('bad0'))).size, 30);
  });
}

for (const [name, laterAnswerTime] of [
  ['rejects', STEP],
  ['drops', NEVER],
]) {
  test(`a lock that was rejected alone once takes turns with a key whose requests a proxy ${name}`, async (t) => {
    const network = new Network(t);
    await network.acquire(1, { prefix: 'bad' });
    await network.pass(STEP); // so that key is more urgent
    await network.acquire(1);
    const triesAlone = () => network.renewals.filter(({ key }) => key === 'k0').length;
    const isRejected = ({ keys }) => keys.includes('bad0') || triesAlone() === 1;
    network.reply = (request) => (isRejected(request) ? SERVER_ERROR : undefined);
    network.answerTime = ({ keys }) => (keys.includes('bad0') && triesAlone() > 0 ? laterAnswerTime : STEP);
    await network.pass(LEASE);
    assert.equal(network.errors.length, 1, `${network.errors}`);
    assert.match(network.errors[0], /bad0/);
  });
}

test('a key whose connections a proxy breaks goes behind the other locks', async (t) => {
  const network = new Network(t);
  await network.acquire(1, { prefix: 'bad' });
  await network.pass(STEP); // so that key is more urgent
  await network.acquire(1);
  network.reply = ({ keys }) => (keys.includes('bad0') ? RESET : undefined);
  network.answerTime = () => STEP;
  await network.pass(LEASE);
  assert.equal(network.errors.length, 1, `${network.errors}`);
  assert.match(network.errors[0], /bad0/);
});

test("a key that was rejected alone doesn't join the small requests of other locks", async (t) => {
  const network = new Network(t);
  await network.acquire(1, { prefix: 'bad' });
  await network.acquire(3);
  network.reply = ({ keys }) => (keys.includes('bad0') ? SERVER_ERROR : undefined);
  network.answerTime = () => STEP;
  await network.pass(RENEWAL_DUE + 2000);
  const small = network.renewals.filter((request) => sizeOf(request) < 4).map(({ keys }) => keys);
  assert.deepEqual(small.slice(0, 3), [['bad0'], ['k0'], ['k1', 'k2']]);
});

test('small requests also get through if the server behind the proxy needs 2 s', async (t) => {
  const network = new Network(t);
  await network.acquire(10);
  network.reply = above(5, SERVER_ERROR);
  network.answerTime = (request) => (sizeOf(request) > 5 ? 0 : 2000);
  await network.pass(2 * LEASE);
  assert.deepEqual(network.errors, []);
});

test('the warning returns only after a full batch has succeeded at once', async (t) => {
  const network = new Network(t);
  await network.acquire(10);
  for (const limit of [1, 1, 10, 1]) {
    network.reply = above(limit, SERVER_ERROR);
    await network.pass(RENEWAL_DUE + 500);
  }
  assert.equal(network.warnings.length, 2);
});

for (const status of [429, 503]) {
  test(`two answers with status ${status} don't turn batches off`, async (t) => {
    const network = new Network(t);
    await network.acquire(300);
    network.reply = () => (network.renewals.length <= 2 ? { status, body: 'Try again' } : undefined);
    network.answerTime = () => STEP;
    await network.pass(RENEWAL_DUE + 1000);
    assert.ok(network.renewals.length < 20, `${network.renewals.length} requests`);
    const before = network.renewals.length;
    await network.pass(RENEWAL_DUE);
    assert.deepEqual([network.errors, network.renewals.slice(before).map(sizeOf)], [[], [300]]);
  });
}

test('small requests keep growing under a rate limit that rejects every batch', async (t) => {
  const network = new Network(t);
  await network.acquire(60);
  let small = 0;
  const isLimited = (request) => sizeOf(request) > 16 || ++small % 3 !== 1;
  network.reply = (request) => (isLimited(request) ? { status: 429, body: 'Too Many Requests' } : undefined);
  network.answerTime = () => STEP;
  await network.pass(RENEWAL_DUE + 3000);
  assert.ok(network.renewals.map(sizeOf).includes(16), `sizes: ${network.renewals.map(sizeOf)}`);
});

test('neither an election nor a rejected client token brings small requests', async (t) => {
  const network = new Network(t);
  await network.acquire(100);
  network.answerTime = () => (network.renewals.length === 1 ? NEVER : 0);
  network.reply = () => NO_LEADER;
  await network.pass(RENEWAL_DUE + 3500);
  network.reply = () => ({ status: 401, body: { code: 'unauthorized', message: 'wrong token' } });
  await network.pass(2500);
  network.reply = () => undefined;
  await network.pass(LEASE);
  assert.deepEqual([network.errors, network.warnings, network.renewals.filter(isSingle)], [[], [], []]);
});

test('a silent server gets only one single renewal at a time beside the batch', async (t) => {
  const network = new Network(t);
  await network.acquire(100);
  network.answerTime = () => NEVER;
  await network.pass(LEASE);
  const small = network.renewals.filter((request) => sizeOf(request) < 100);
  assert.ok(small.every(isSingle) && small.length <= 10, `${small.length} small requests`);
  assert.equal(small[0].sent - network.renewals[0].sent, LEASE / 5);
});

test("a renewal isn't repeated while the node is still answering earlier ones", async (t) => {
  const network = new Network(t);
  await network.acquire(40);
  network.reply = above(1, TOO_LARGE);
  network.answerTime = (request) => (isBatch(request) ? 0 : network.renewals.filter(isSingle).length * STEP);
  await network.pass(RENEWAL_DUE + 3000);
  assert.equal(network.renewals.filter(isSingle).length, 40);
});

test('a renewal is repeated after a second if later ones are answered, as behind a balancer', async (t) => {
  const network = new Network(t);
  network.reply = above(1, TOO_LARGE);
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
