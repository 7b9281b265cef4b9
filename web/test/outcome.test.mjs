import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resultOf } from '../static/js/outcome.js';

test('a lock is called lost only if its holder says so', () => {
  assert.equal(resultOf({ kind: 'expired', outcome: 'lost' }).name, 'expired');
  assert.equal(resultOf({ kind: 'expired' }).name, 'expired');
  assert.equal(resultOf({ kind: 'released', gave_up: true }).name, 'lost');
  assert.equal(resultOf({ kind: 'released' }).name, 'released');
});
