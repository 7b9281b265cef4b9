// Elections, with the fake and with fake sockets. clients/cases/holds.toml has the rules that all libraries share.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LockLostError, UnavailableError } from 'ticketing-locks';
import { FakeLocks } from 'ticketing-locks/testing';
import { NOT_CURRENT, Network } from './network.mjs';

test('elect takes one key, and only its own options', async () => {
  const fake = new FakeLocks();
  await assert.rejects(fake.elect(['a', 'b'], assert.fail), TypeError);
  await assert.rejects(fake.elect('k', { wait: 0 }, assert.fail), /unknown option wait: elect accepts/);
  assert.equal(await fake.elect('k', () => 'resigned'), 'resigned');
});

test("another lock's error is the function's own, and ends the election", async () => {
  const fake = new FakeLocks();
  for (const type of [LockLostError, UnavailableError]) {
    const error = new type('other', 'code', 'of an inner hold');
    const election = fake.elect('k', () => Promise.reject(error));
    await assert.rejects(election, error);
  }
  assert.deepEqual(fake.outcomes('k'), ['failed', 'failed']);
});

test('a stop, a loss and the maximum each lead to a new campaign after a second', async (t) => {
  const network = new Network(t); // for its clock
  const warnings = [];
  const fake = new FakeLocks({ logger: { warn: (text) => warnings.push(text) } });
  const terms = [
    (lock) => (fake.stop('k'), lock.check()),
    () => (fake.lose('k'), assert.fail('the cleanup failed')),
    () => void (network.clock += 5000),
    () => 'resigned',
  ];
  const starts = [];
  const election = fake.elect('k', { stoppable: true, maximum: 5000 }, (lock) => {
    starts.push(network.clock);
    return terms.shift()(lock);
  });
  assert.equal(await network.run(election), 'resigned');
  assert.deepEqual(starts, [0, 1000, 2000, 8000]);
  assert.deepEqual(fake.outcomes('k'), ['succeeded', 'failed', 'failed', 'succeeded']);
  assert.match(warnings.join('\n'), /stopped by.*\n.*took it away\n.*the cleanup failed[^]*its maximum/);
});

test('a shutdown is a success without an error mark, however the function ends', async (t) => {
  const network = new Network(t);
  for (const end of [() => {}, (lock) => lock.check(), () => assert.fail('the cleanup failed')]) {
    const shutdown = new AbortController();
    const election = network.locks.elect('k', { signal: shutdown.signal }, (lock) => (shutdown.abort(), end(lock)));
    await assert.rejects(network.run(election), { name: 'AbortError' });
    const { outcome, headers } = network.sent('release').at(-1);
    assert.deepEqual([outcome, headers['Ticketing-Errored']], ['succeeded', undefined]);
  }
  const acquires = network.sent('acquire').map(({ job, warn_after }) => [job, warn_after]);
  assert.deepEqual(acquires, Array(3).fill([true, '31536000000ms']));
  assert.equal(network.warnings.length, 1);
});

test('a loss that only the release reveals is logged, and a shutdown ends the pause', async (t) => {
  const network = new Network(t);
  network.reply = ({ operation }) => (operation === 'release' ? { status: 410, body: NOT_CURRENT } : undefined);
  const shutdown = new AbortController();
  setTimeout(() => shutdown.abort(), 1500);
  await assert.rejects(network.run(network.locks.elect('k', { signal: shutdown.signal }, () => {})), /abort/);
  assert.deepEqual([network.clock, network.sent('acquire').length], [1500, 2]);
  assert.match(network.warnings[0], /lost: /);
});
