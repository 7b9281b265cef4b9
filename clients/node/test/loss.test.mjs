// What the release of a lost lock says about the work.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Locks, SERVERS } from '../dist/locks.js';
import { now } from '../dist/time.js';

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
