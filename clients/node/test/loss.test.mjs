// What the release of a lost lock says about the work, and about the loss.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Locks, SERVERS } from '../dist/locks.js';
import { now } from '../dist/time.js';
import { LEASE, LEASE_END, NEVER, NOT_CURRENT, NO_LEADER, Network, RENEWAL_DUE } from './network.mjs';

/** Loses a lock, ends its work with a function, and reports whether the release says that the work has returned. */
async function countsAsReturned(end) {
  let headers;
  async function send({ operation, freshHeaders }) {
    if (operation === 'release') headers = freshHeaders();
    const code = operation === 'acquire' ? 'ok' : 'not_current';
    return { code, message: '', body: { token: '1', valid_ms: 9000 }, sent: now() }; // a renewal is due at once
  }
  const locks = new Locks({ [SERVERS]: { urls: ['fake'], send }, logger: { warn() {} } });
  const held = locks.hold('k', (lock) => once(lock.signal, 'abort').then(() => end(lock)));
  await assert.rejects(held, { code: 'lost' });
  assert.equal(headers['Ticketing-Gave-Up'], 'true');
  return 'Ticketing-Idle-Ms' in headers;
}

function wrap(cause) {
  throw new Error('the export failed', { cause });
}

test('work that a signal has cut off may still be running', async () => {
  const ends = [
    ({ signal }) => fetch('data:,', { signal }),
    ({ signal }) => sleep(1, null, { signal }),
    ({ signal }) => sleep(1, null, { signal }).catch(wrap),
    () => wrap(new DOMException('too slow', 'TimeoutError')),
  ];
  for (const end of ends) assert.equal(await countsAsReturned(end), false, String(end));
});

test('work that has stopped by itself has returned', async () => {
  const ends = [() => {}, (lock) => lock.check(), () => wrap('the disk is full')];
  for (const end of ends) assert.equal(await countsAsReturned(end), true, String(end));
});

/** Acquires a handle, lets a function lose it, and returns the reason and the time in both attempts of its release. */
async function reportedLoss(t, lose, options) {
  const network = new Network(t);
  const [handle] = await network.acquire(1, options);
  await lose(network);
  network.answerTime = () => 0;
  network.reply = (request) => (request === network.sent('release')[0] ? NO_LEADER : undefined);
  await assert.rejects(network.run(handle.release()), { code: 'lost' });
  await network.pass(2000);
  const reportOf = ({ headers }) => [headers['Ticketing-Loss'], Number(headers['Ticketing-Loss-Ms'] ?? 0)];
  const [first, second] = network.sent('release').map(reportOf);
  assert.deepEqual(second, first);
  return first;
}

function replyForLong(reply) {
  return (network) => {
    network.reply = () => reply;
    return network.pass(2 * LEASE);
  };
}

const block = (time) => (network) => void (network.clock += time);
const FIRST_TICK = 1000; // a standstill is measured from then
const NO_REASON = [undefined, 0];

for (const [situation, lose, expected, options] of [
  ['the maximum', (network) => network.pass(LEASE), ['maximum', 6000], { maximum: 6000 }],
  ['a standstill that began before the maximum', block(20_000), ['maximum', 6000], { maximum: 6000 }],
  ['a standstill', block(20_000), ['stalled', 20_000 - FIRST_TICK]],
  ['a standstill, and then the maximum', block(20_000), ['stalled', 20_000 - FIRST_TICK], { maximum: 18_000 }],
  ['no leader', replyForLong(NO_LEADER), ['no_answer', LEASE_END - RENEWAL_DUE]],
  ['a forced release', replyForLong({ status: 410, body: NOT_CURRENT }), NO_REASON],
  ['a rejected client token', replyForLong({ status: 401, body: { code: 'unauthorized' } }), ['refused', 0]],
]) {
  test(`the release after ${situation} reports ${expected[0] ?? 'no reason'}`, async (t) => {
    assert.deepEqual(await reportedLoss(t, lose, options), expected);
  });
}

for (const [standstill, reason] of [
  [3000, 'no_answer'],
  [7000, 'stalled'],
]) {
  test(`silence with a standstill of ${standstill} ms counts as ${reason}`, async (t) => {
    const [reported] = await reportedLoss(t, async (network) => {
      network.answerTime = () => NEVER;
      await network.pass(RENEWAL_DUE + 1000);
      network.clock += standstill;
      await network.pass(LEASE);
    });
    assert.equal(reported, reason);
  });
}

test('the release of each key that the server has refused says so', async (t) => {
  const network = new Network(t);
  const resultOf = ({ key }) => (key === 'c' ? { valid_ms: LEASE } : NOT_CURRENT);
  network.reply = ({ operation, locks }) =>
    operation === 'renew' ? { body: { results: locks.map(resultOf) } } : undefined;
  const work = ({ signal }) => sleep(NEVER, null, { signal });
  await assert.rejects(network.run(network.locks.hold(['a', 'b', 'c'], work)), { code: 'lost' });
  const givenUp = network.sent('release').filter(({ headers }) => headers['Ticketing-Gave-Up']);
  assert.deepEqual(givenUp.map(({ key }) => key).sort(), ['a', 'b']);
});

test("a loss by a grace period has the server's reason, and the job hasn't ended in time", async (t) => {
  const network = new Network(t);
  const body = { code: 'not_current', grace_period: true, message: 'the server began a grace period after a crash' };
  network.reply = ({ operation }) => (operation === 'renew' ? { status: 410, body } : undefined);
  const hold = network.locks.hold('k', { job: true }, ({ signal }) => once(signal, 'abort'));
  await assert.rejects(network.run(hold), { message: /^lock "k": lost: renew at \S+ the server began .* crash$/ });
  const [{ headers }] = network.sent('release');
  assert.deepEqual(['Ticketing-Idle-Ms' in headers, 'Ticketing-In-Time' in headers], [true, false]);
});

for (const lostKey of [undefined, 'a']) {
  test(`the maximum ends the renewals of work that hangs${lostKey ? ', also after a loss' : ''}`, async (t) => {
    const network = new Network(t);
    const resultOf = ({ key }) => (key === lostKey ? NOT_CURRENT : { valid_ms: LEASE });
    network.reply = ({ operation, locks }) =>
      operation === 'renew' && locks ? { body: { results: locks.map(resultOf) } } : undefined;
    const work = () => new Promise((resolve) => setTimeout(resolve, 30_000));
    await assert.rejects(network.run(network.locks.hold(['a', 'b'], { maximum: 10_000 }, work)), { code: 'lost' });
    assert.equal(network.renewals.length, 2);
    assert.ok(network.sent('release').every(({ sent }) => sent >= 30_000));
  });
}
