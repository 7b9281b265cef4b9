import assert from 'node:assert/strict';
import { test } from 'node:test';
import { duration } from '../static/js/format.js';
import { entryOf, pastEvent } from '../static/js/history/entry.js';
import { describe, headingOf } from '../static/js/history/words.js';

const detail = (name, fields) =>
  describe({ action: { name, ...fields, outcome: 'done', reason: 'it hangs', user: 'alice' } })[1];

test('an action names the length of its pause in words', () => {
  const stop = { target: 'pause_ms 120000, token 7', pause_ms: 120000, token: '7' };
  const pause = { target: 'for_ms 3600000', pause_ms: 3600000 };
  assert.equal(detail('stop', stop), `“it hangs” · pause of ${duration(120000)}, token 7`);
  assert.equal(detail('pause-job', pause), `“it hangs” · pause of ${duration(3600000)}`);
  assert.equal(detail('stop', { target: 'token 7' }), '“it hangs” · token 7');
});

const wait = (fields) => entryOf(pastEvent({ kind: 'granted', client: 'checkout', waited_ms: 12000, ...fields }));
const sentence = (fields) => describe(wait(fields))[0].replaceAll('\u00a0', ' ');

test('a leader change has its reason if the server knows it', () => {
  const elected = (text) => sentence({ kind: 'leader', client: 'b', text });
  const reason = ', because the disk of a was slow';
  assert.equal(elected('new leader: b'), 'b became the leader');
  assert.equal(elected(`new leader: b${reason}`), `b became the leader${reason}`);
});

test('only the server names the cause of a wait, and the standbys', () => {
  const holder = { client: 'restock' }; // the guess of 0.3.0
  const cause = { kind: 'no_leader', text: 'there was no leader' };
  assert.equal(sentence({ holder, cause }), 'checkout waited 12 s because there was no leader');
  assert.equal(sentence({ holder }), 'checkout waited 12 s (holder at that time: restock)');
  assert.equal(sentence({ cooldown_after: holder }), 'checkout waited 12 s (cooldown at that time, after restock)');
  assert.equal(sentence({}), 'checkout waited 12 s, for an unknown reason');
  assert.equal(sentence({ cause, standby: true }), 'checkout waited 12 s as a standby because there was no leader');
  assert.deepEqual(headingOf(wait({ standby: true })), ['Standby', '']);
});

test('the end of a poll is not called interrupted, but a stopped run is', () => {
  const poll = wait({ kind: 'interrupted' });
  assert.doesNotMatch([...headingOf(poll), ...describe(poll)].join(' '), /interrupted/i);
  assert.match(sentence({ kind: 'released', outcome: 'interrupted' }), /was interrupted/);
});
