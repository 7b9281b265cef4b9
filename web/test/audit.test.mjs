import test from 'node:test';
import assert from 'node:assert/strict';
import { actions, loggedAt, withAudit } from '../static/js/history/audit.js';

const line = (seq, outcome, log = 'n1') => ({ seq, outcome, log, user: 'ann', action: 'stop', reason: 'hung' });
const shown = (...lines) => actions(lines).map(({ seq }) => seq);

test('an action has one row, with its result', () => {
  assert.deepEqual(shown(line(4, 'done'), line(3, 'rejected'), line(2, 'requested'), line(1, 'requested')), [4, 3]);
});

test('a request without a result stays, also if its repetition has one', () => {
  assert.deepEqual(shown(line(3, 'requested'), line(2, 'done'), line(1, 'requested')), [3, 2]);
  assert.deepEqual(shown(line(3, 'done'), line(2, 'requested'), line(1, 'requested')), [3, 1]);
  assert.deepEqual(shown(line(9, 'done', 'n2'), line(1, 'requested')), [9, 1]);
});

const at = (ms, ...args) => ({ ...line(...args), at: new Date(ms).toJSON(), target: { key: 'k' } });
const stored = (ms) => ({ at_ms: ms, event: { key: 'k' }, action: { name: 'stop', outcome: 'done', reason: 'hung' } });

test('an action that the history has is listed once, and one that it lacks is added', () => {
  const lines = [at(9001, 4, 'done'), at(8900, 3, 'requested'), at(2001, 2, 'done'), at(1900, 1, 'requested')];
  const merged = withAudit([stored(2000)], lines);
  assert.equal(merged.stored[0].audit.seq, 2);
  assert.deepEqual(
    merged.logged.map(({ event, action }) => [loggedAt(event.id), event.key, action.user]),
    [[9001, 'k', 'ann']],
  );
});

test('an action is listed once while the log lacks its result', () => {
  assert.deepEqual(withAudit([stored(2000)], [at(1900, 1, 'requested')]).logged, []);
  assert.equal(withAudit([], [at(1900, 1, 'requested')]).logged[0].action.outcome, 'requested');
});
