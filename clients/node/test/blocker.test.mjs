// What an error says about the holder. The shared cases cover the real server.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeBlocker } from '../dist/blocker.js';
import { FakeLocks } from '../dist/testing.js';
import { Network } from './network.mjs';

test('the fake names the holder, except during a pause', async () => {
  const locks = new FakeLocks({ logger: { warn() {} } });
  locks.occupy('k');
  const error = await locks.hold(['j', 'k'], { wait: 0 }, assert.fail).catch((held) => held);
  assert.deepEqual([error.key, error.holder, error.holderCount], ['k', 'another client', 1]);
  assert.ok(error.heldFor >= 1);
  assert.match(error.message, /: "another client" has held it for \d/);

  locks.pause('k');
  const paused = await locks.hold('k', { wait: 0 }, assert.fail).catch((held) => held);
  assert.deepEqual([paused.name, paused.holder, paused.holderCount], ['PausedError', undefined, undefined]);
});

test('a wait that ends with its period names the holder, although the answer is somewhat late', async (t) => {
  const network = new Network(t);
  const waiting = { code: 'waiting', message: 'waiting', stamp: 'stamp' };
  const held = { code: 'held', message: 'held', holder: 'web-1', holder_count: 1, held_ms: 12 };
  const isLast = ({ wait, poll }) => parseInt(wait, 10) <= parseInt(poll, 10);
  network.reply = (request) => request.wait && { status: 409, body: isLast(request) ? held : waiting };
  network.answerTime = (request) =>
    request.wait && (isLast(request) ? parseInt(request.wait, 10) + 400 : parseInt(request.poll, 10));
  const call = network.locks.hold('k', { oncePer: 10_000, zone: 'UTC' }, assert.fail);
  await assert.rejects(network.run(call), { name: 'PeriodOverError', holder: 'web-1', message: /"web-1" has held/ });
});

test('a message says only what the server has said', () => {
  assert.equal(describeBlocker({}), '');
  assert.equal(describeBlocker({ holder_count: 1, held_ms: 12 }), ': a client without a name has held it for 12ms');
  assert.equal(
    describeBlocker({ holder: 'a\r\u202e', holder_count: 3, held_ms: 961_000 }),
    ': "a\\r\\u{202e}" has held it for 16m1s, and is one of 3 holders',
  );
});

test("the error has the holder's note and the end of its reservation", async (t) => {
  const network = new Network(t);
  const blocker = { holder: 'ci', holder_count: 1, held_ms: 12, holder_note: 'run\n7', reserved_ms: 7_200_000 };
  network.reply = () => ({ status: 409, body: { code: 'held', message: 'held', ...blocker } });
  const call = network.locks.hold('k', { wait: 0 }, assert.fail);
  await assert.rejects(network.run(call), { holderNote: 'run\n7', reservedFor: 7_200_000 });
  assert.match(describeBlocker(blocker), /12ms, and has reserved it for another 2h0m \(note: "run\\n7"\)$/);
});
