import test from 'node:test';
import assert from 'node:assert/strict';
import { actions } from '../static/js/audit-actions.js';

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
