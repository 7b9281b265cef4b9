// Acquires and releases that share a request. The sockets and the time are fake.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { HeldError } from 'ticketing-locks';
import { FakeLocks } from 'ticketing-locks/testing';
import { LEASE, LEASE_END, NEVER, NO_LEADER, Network, RENEWAL_DUE, RESET, STEP } from './network.mjs';

const GRANT = { token: '1', valid_ms: LEASE };
const WAITING = { code: 'waiting', message: 'waiting', stamp: 'stamp' };
const HELD = { code: 'held', message: 'held' };
const NOT_TRIED = { code: 'not_tried', message: 'not tried' };
const OFF_FOR = 60_000;
const IDENTITY = 'Ticketing-Identity: 000000000000000a-000000000000000b-1';
const OTHER_IDENTITY = 'Ticketing-Identity: 000000000000000c-000000000000000d-1';

const isAcquireBatch = ({ operation, locks }) => operation === 'acquire' && locks !== undefined;
const claimsOf = (requests) => requests.flatMap((request) => request.locks ?? [request]).map(({ claim }) => claim);
const keysOf = (requests) => requests.map(({ keys }) => keys.join(''));
const summaryOf = ({ requests }) => requests.map(({ operation, keys }) => `${operation} ${keys.join('')}`);

/** Returns a reply function that gives the first batch of acquires this reply. */
function firstBatch(network, reply) {
  return (request) => (request === network.requests.find(isAcquireBatch) ? reply : undefined);
}

const withResults = (network, ...results) => firstBatch(network, { body: { results } });

/** Returns a network whose client has idle connections, so that no request waits for a handshake. */
async function warmNetwork(t, reply) {
  const network = new Network(t);
  if (reply) network.reply = reply;
  network.answerTime = () => STEP;
  await holdEach(network, 'wxyz', { job: true });
  await nextTurn();
  network.requests = [];
  return network;
}

/** Makes a call for each letter at once. */
function holdEach(network, letters, options = {}, work = () => 'ok') {
  return network.run(Promise.all([...letters].map((key) => network.locks.hold(key, options, work))));
}

const holdAll = (network, letters, options = {}) => network.run(network.locks.hold([...letters], options, () => 'ok'));

test('the first call of a turn is sent at once, and the others share a request', async (t) => {
  const network = await warmNetwork(t);
  const calls = holdEach(network, 'abcd');
  assert.deepEqual(summaryOf(network), ['acquire a']);
  await calls;
  assert.deepEqual(keysOf(network.sent('acquire')), ['a', 'bcd']);
  assert.deepEqual(keysOf(network.sent('release')), ['abcd']);
  const [lone, batch] = network.sent('acquire');
  assert.deepEqual(
    [lone.locks, batch.name, batch.ordered, batch.locks[0].name],
    [undefined, 'test', undefined, undefined],
  );
});

test('a burst of 2,000 calls needs few requests and connections', async (t) => {
  const network = new Network(t);
  network.answerTime = () => STEP;
  await holdEach(
    network,
    Array.from({ length: 2000 }, (_, i) => `k${i}`),
  );
  assert.ok(network.requests.length < 200, `${network.requests.length} requests`);
  assert.ok(network.sockets.length <= 6, `${network.sockets.length} connections`);
  assert.deepEqual(network.warnings, []);
});

test('a call that must wait continues alone, with its claim and its stamp', async (t) => {
  const network = await warmNetwork(t);
  network.reply = withResults(network, GRANT, WAITING, GRANT);
  await holdEach(network, 'abcd');
  const [, batch, again] = network.sent('acquire');
  assert.deepEqual([again.key, again.claim, again.stamp], ['c', batch.locks[1].claim, 'stamp']);
  assert.deepEqual([again.sent, network.sent('cancel')], [batch.sent + STEP, []]);
});

test('jobs, and a second call for a key, go in the single form', async (t) => {
  const network = await warmNetwork(t);
  await holdEach(network, 'abc', { job: true });
  assert.ok(network.requests.every(({ locks }) => locks === undefined));
  network.requests = [];
  await holdEach(network, 'abcbd', { shared: true });
  assert.deepEqual(keysOf(network.sent('acquire')), ['a', 'bcd', 'b']);
  assert.deepEqual(keysOf(network.sent('release')), ['abcd', 'b']);
});

test("a grant's lease counts from before its batch was sent", async (t) => {
  const network = await warmNetwork(t);
  network.answerTime = () => 500;
  const handle = await network.run(network.locks.acquire(['a', 'b'], { maximum: Infinity }));
  assert.equal(network.clock + handle.remaining, network.requests[0].sent + LEASE_END);
});

test("each entry has its caller's trace, and says how the work ended", async (t) => {
  const network = await warmNetwork(t);
  let traceId;
  const span = { spanContext: () => ({ traceId, spanId: '1'.repeat(16), traceFlags: 1 }) };
  const api = Symbol.for('opentelemetry.js.api.1');
  globalThis[api] = { context: { active: () => ({ getValue: () => span }) } };
  t.after(() => delete globalThis[api]);
  const calls = [...'abc'].map((key) => {
    traceId = key.repeat(32);
    return network.locks.hold(key, () => assert.notEqual(key, 'c'));
  });
  await network.run(Promise.allSettled(calls));
  const [, acquire, release] = network.requests;
  assert.deepEqual(
    acquire.locks.map(({ traceparent }) => traceparent[3]),
    ['b', 'c'],
  );
  const endings = release.locks.map(({ key, traceparent, errored }) => `${key} ${traceparent[3]} ${errored}`);
  assert.deepEqual(endings.sort(), ['a a undefined', 'b b undefined', 'c c true']);
});

test('a caller that gives up cancels its claim, and leaves the batch to the others', async (t) => {
  const network = await warmNetwork(t);
  network.answerTime = (request) => (isAcquireBatch(request) ? 500 : 0);
  const [unsent, sent] = [new AbortController(), new AbortController()];
  const signals = { b: unsent.signal, c: sent.signal };
  const calls = [...'abcd'].map((key) => network.locks.hold(key, { signal: signals[key] }, () => key).catch(String));
  unsent.abort('unsent');
  await network.pass(STEP);
  sent.abort('sent');
  assert.equal(await calls[2], 'sent');
  assert.deepEqual(await network.run(Promise.all(calls)), ['a', 'unsent', 'sent', 'd']);
  const batch = network.requests.find(isAcquireBatch);
  assert.deepEqual([batch.keys, claimsOf(network.sent('cancel'))], [['c', 'd'], [batch.locks[0].claim]]);
  assert.deepEqual(keysOf(network.sent('release')), ['a', 'd']);
});

test('the last caller that gives up closes the connection', async (t) => {
  const network = await warmNetwork(t);
  network.answerTime = ({ operation }) => (operation === 'acquire' ? NEVER : 0);
  const caller = new AbortController();
  const calls = holdEach(network, 'abc', { signal: caller.signal });
  await nextTurn();
  caller.abort();
  await assert.rejects(calls, { name: 'AbortError' });
  assert.equal(network.requests.find(isAcquireBatch).socket.isClosed, true);
});

test("after a batch has timed out, its calls retry singly, and only the retry's grant counts", async (t) => {
  const network = await warmNetwork(t);
  network.reply = withResults(network, { ...GRANT, token: '7' }, { ...GRANT, token: '7' });
  network.answerTime = (request) => (isAcquireBatch(request) ? 1500 : 500);
  assert.deepEqual(await holdEach(network, 'abc', {}, ({ token }) => token), [1n, 1n, 1n]);
  const [, batch, ...retries] = network.sent('acquire');
  assert.deepEqual([keysOf(retries), claimsOf(retries)], [['b', 'c'], claimsOf([batch])]);
});

test('the late answer to a batch of releases still counts', async (t) => {
  const network = await warmNetwork(t);
  network.answerTime = ({ operation, locks }) => (locks ? 0 : NEVER) + (operation === 'release' ? 1500 : 0);
  await holdAll(network, 'ab');
  assert.deepEqual([keysOf(network.sent('release')), network.warnings], [['ab', 'a', 'b'], []]);
});

for (const [name, reply, batches] of [
  ['a node without batches', { status: 400, body: { code: 'invalid', message: 'unknown field "locks"' } }, 1],
  ['status 413', { status: 413, body: 'Too Large' }, 1],
  ['too few results', { body: { results: [] } }, 1],
  ['status 500', { status: 500, body: 'Internal Server Error' }, 2],
  ['a reset', RESET, 2],
  ['status 429', { status: 429, body: 'Too Many Requests' }, 4],
  ['an election', NO_LEADER, 4],
]) {
  test(`after ${name}, calls go singly, and ${batches} of 4 try a batch within a minute`, async (t) => {
    const network = await warmNetwork(t);
    network.reply = ({ locks }) => (locks ? reply : undefined);
    for (let round = 0; round < 2; round++) {
      assert.equal(await holdAll(network, 'ab'), 'ok');
      assert.deepEqual(await holdEach(network, 'abc'), ['ok', 'ok', 'ok']);
    }
    assert.equal(network.requests.filter(isAcquireBatch).length, batches);

    network.reply = () => undefined;
    await network.pass(OFF_FOR, 10_000);
    network.requests = [];
    await holdAll(network, 'ab');
    assert.deepEqual(summaryOf(network), ['acquire ab', 'release ab']);
  });
}

test('several keys need one ordered acquire and one release', async (t) => {
  const network = await warmNetwork(t);
  await holdAll(network, 'cab', { note: 'mine' });
  assert.deepEqual(summaryOf(network), ['acquire abc', 'release abc']);
  const [{ ordered, locks }] = network.requests;
  assert.deepEqual([ordered, locks[2].note, new Set(claimsOf(network.sent('acquire'))).size], [true, 'mine', 3]);
});

test('more keys than fit into a batch go in several, in order', async (t) => {
  const network = await warmNetwork(t);
  const keys = Array.from({ length: 300 }, (_, i) => `k${i}`);
  await holdAll(network, keys);
  const acquired = network.sent('acquire').flatMap(({ keys }) => keys);
  assert.deepEqual([acquired, network.requests.length], [keys.toSorted(), 6]);
});

test('the keys behind a held one go in another batch when it is granted', async (t) => {
  const network = await warmNetwork(t);
  network.reply = withResults(network, GRANT, WAITING, NOT_TRIED, NOT_TRIED);
  await holdAll(network, 'abcd');
  assert.deepEqual(summaryOf(network), ['acquire abcd', 'acquire b', 'acquire cd', 'release abcd']);
  assert.deepEqual(network.requests[1].holding, ['1']);
});

test('a key that waits since its batch keeps its place, although many later calls for it have begun', async (t) => {
  const network = await warmNetwork(t);
  const reply = withResults(network, GRANT, WAITING);
  const isHeld = ({ operation, key }) => operation === 'acquire' && key === 'b' && network.clock < 3000;
  network.reply = (request) => (isHeld(request) ? { status: 409, body: WAITING } : reply(request));
  const calls = [['a', 'b'], ...'b'.repeat(100)].map((keys) => network.locks.hold(keys, () => 'ok'));
  await network.run(Promise.all(calls));
  const [batch, ...singles] = network.sent('acquire');
  const again = singles.find(({ claim }) => claim === batch.locks[1].claim);
  assert.equal(again.sent, batch.sent + STEP);
});

for (const [name, reply, summary] of [
  ['behind a gap', { body: { results: [GRANT, WAITING, GRANT] } }, ['cancel c', 'acquire b', 'acquire c']],
  ['of a lost answer', RESET, ['cancel b', 'cancel c', 'acquire a', 'acquire b', 'acquire c']],
]) {
  test(`the grants ${name} are canceled before the call waits, and their claims are never reused`, async (t) => {
    const network = await warmNetwork(t);
    network.reply = firstBatch(network, reply);
    await holdAll(network, 'abc');
    assert.deepEqual(summaryOf(network), ['acquire abc', ...summary, 'release abc']);
    const [batch, ...retries] = network.sent('acquire');
    const canceled = claimsOf(network.sent('cancel'));
    assert.deepEqual(canceled, claimsOf([batch]).slice(-canceled.length));
    assert.ok(claimsOf([batch]).includes(retries[0].claim));
    assert.ok(claimsOf(retries).every((claim) => !canceled.includes(claim)));
  });
}

test("a try asks for a key again only after its old claim's cancel is answered", async (t) => {
  const network = await warmNetwork(t);
  network.reply = firstBatch(network, RESET);
  network.answerTime = ({ operation }) => (operation === 'cancel' ? 900 : 0);
  await holdAll(network, 'ab', { wait: 0 });
  assert.ok(network.sent('acquire').at(-1).sent >= network.sent('cancel')[0].sent + 900);
});

test('a try that finds a key held cancels the grants on both sides of it', async (t) => {
  const network = await warmNetwork(t);
  network.reply = withResults(network, GRANT, HELD, GRANT, NOT_TRIED);
  await assert.rejects(
    holdAll(network, 'abcd', { wait: 0 }),
    (error) => error instanceof HeldError && error.key === 'b',
  );
  const [first, , third] = claimsOf(network.sent('acquire'));
  assert.deepEqual(claimsOf(network.sent('cancel')), [third, first]);
});

test('an aborted call cancels all claims of its ordered batch', async (t) => {
  const network = await warmNetwork(t);
  network.answerTime = ({ operation }) => (operation === 'acquire' ? NEVER : 0);
  const caller = new AbortController();
  const call = holdAll(network, 'abc', { signal: caller.signal });
  caller.abort();
  await assert.rejects(call, { name: 'AbortError' });
  assert.deepEqual(claimsOf(network.sent('cancel')).sort(), claimsOf(network.sent('acquire')).sort());
});

for (const [name, hold] of Object.entries({ 'an ordered batch': holdAll, 'concurrent calls': holdEach })) {
  test(`another cluster's grants to ${name} are canceled, and never used`, async (t) => {
    const own = { header: IDENTITY, body: { ...GRANT, released: true, ready: true } };
    const network = await warmNetwork(t, () => own);
    network.reply = (request) => {
      if (request.locks && request.operation === 'release') return { status: 400, body: 'no batches' };
      if (!isAcquireBatch(request)) return own;
      return { header: OTHER_IDENTITY, body: { results: request.locks.map((_, i) => (i ? GRANT : HELD)) } };
    };
    await hold(network, 'abc');
    const foreign = claimsOf(network.requests.filter(isAcquireBatch));
    const retries = network.sent('acquire').filter(({ locks }) => !locks);
    assert.ok(foreign.length > 1 && foreign.every((claim) => claimsOf(network.sent('cancel')).includes(claim)));
    assert.deepEqual(keysOf(retries).sort(), ['a', 'b', 'c']);
    assert.ok(claimsOf(retries).every((claim) => !foreign.includes(claim)));
  });
}

test('the release of a lost lock goes alone, and says so', async (t) => {
  const network = await warmNetwork(t);
  const handle = await network.run(network.locks.acquire(['a', 'b'], { maximum: 100 }));
  await network.pass(200);
  await network.run(handle.release().catch(() => {}));
  const reports = network.sent('release').map(({ key, headers }) => `${key} ${headers['Ticketing-Loss']}`);
  assert.deepEqual(reports, ['a maximum', 'b maximum']);
});

test('a renewal never waits for a batch of acquires', async (t) => {
  const network = await warmNetwork(t);
  await network.run(network.locks.acquire('k', { maximum: Infinity }));
  await network.pass(RENEWAL_DUE - 500);
  network.answerTime = (request) => (isAcquireBatch(request) ? 1000 : 0);
  await holdAll(network, 'ab');
  assert.deepEqual(summaryOf(network), ['acquire k', 'acquire ab', 'renew k', 'release ab']);
});

test('the fake takes several keys, and concurrent calls', async () => {
  const locks = new FakeLocks();
  const free = locks.occupy('b');
  await assert.rejects(locks.hold(['a', 'b', 'c'], { wait: 0 }, assert.fail), HeldError);
  free();
  const calls = [['a', 'b', 'c'], ['c', 'b'], ['a']].map((keys) => locks.hold(keys, () => keys.length));
  assert.deepEqual(await Promise.all(calls), [3, 2, 1]);
});
