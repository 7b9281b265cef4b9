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
  const holder = { client: 'restock' }; // a guess, as in a wait that was stored without a cause
  const cause = { kind: 'no_leader', text: 'there was no leader' };
  assert.equal(sentence({ holder, cause }), 'checkout waited 12 s because there was no leader');
  assert.equal(sentence({ holder }), 'checkout waited 12 s (holder at that time: restock)');
  assert.equal(sentence({ cooldown_after: holder }), 'checkout waited 12 s (cooldown at that time, after restock)');
  assert.equal(sentence({}), 'checkout waited 12 s (the cause isn’t recorded)');
  assert.equal(sentence({ cause, standby: true }), 'checkout waited 12 s as a standby because there was no leader');
  assert.deepEqual(headingOf(wait({ standby: true })), ['Standby', '']);
});

test('the end of a poll is not called interrupted, but a stopped run is', () => {
  const poll = wait({ kind: 'interrupted' });
  assert.doesNotMatch([...headingOf(poll), ...describe(poll)].join(' '), /interrupted/i);
  assert.match(sentence({ kind: 'released', outcome: 'interrupted' }), /was interrupted/);
});

test('a result that has replaced the loss of a run is no stale token', () => {
  const release = { kind: 'not_current', text: 'release' };
  const success = { ...release, outcome: 'succeeded' };
  assert.deepEqual(headingOf(wait(release)), ['Stale token', 'warn']);
  assert.deepEqual(headingOf(wait(success)), ['Late result', 'ok']);
  assert.equal(sentence(success), 'checkout succeeded, and its result arrived after the lock had expired');
  assert.deepEqual(headingOf(wait({ ...release, outcome: 'timed_out' })), ['Late result', 'bad']);
});

test('a lock that was given up is lost, although its release succeeded', () => {
  const lost = { kind: 'released', gave_up: true, held_for_ms: 12000 };
  assert.deepEqual(headingOf(wait(lost)), ['Lock lost', 'bad']);
  assert.equal(sentence(lost), 'checkout lost the lock, and released it after 12 s');
});

test('the reason for a lost lock replaces the guess', () => {
  const why = 'The holder reached its maximum hold time after 20 s.';
  assert.equal(describe(wait({ kind: 'released', gave_up: true, why_lost: why }))[1], why);
  assert.equal(describe(wait({ kind: 'expired', why_lost: why }))[1], why);
});

test('a timeout names its limit, and an expiry the last sign of its holder', () => {
  const heard = 'Its holder was last heard from when it acquired the lock, 15 s before the expiry.';
  assert.equal(describe(wait({ kind: 'expired', last_heard: heard }))[1], heard);
  assert.equal(describe(wait({ kind: 'timeout', wait_limit_ms: 5 }))[1], 'Its wait limit was 5\u00a0ms.');
});

test('an action in a timeline names its admin', () => {
  const operator = { user: 'ann', action: 'force-release', outcome: 'done', reason: 'stuck' };
  assert.deepEqual(describe(entryOf(pastEvent({ kind: 'action', operator }))), [
    'ann released the lock by force',
    '“stuck”',
  ]);
});

test('a queue is a pile-up only if a wait was long or timed out', () => {
  const heading = (timeouts, longest) =>
    headingOf(wait({ kind: 'pile_up', cause: { kind: 'queue' }, pile_up: { timeouts, longest_wait_ms: longest } }));
  assert.deepEqual(heading(0, 3000), ['Queue', '']);
  assert.deepEqual(heading(1, 3000), ['Pile-up', 'warn']);
  assert.deepEqual(heading(0, 10000), ['Pile-up', 'warn']);
});
