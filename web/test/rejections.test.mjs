import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countedReasons } from '../static/js/rejections.js';

test('a rejection during the grace period counts once', () => {
  assert.deepEqual(countedReasons({ grace_period: 175, quiet: 175, level: 0 }), ['grace_period']);
});
