import test from 'node:test';
import assert from 'node:assert/strict';
import { matches } from '../static/js/parts/match.js';

test('a filter matches any part in any case, and only a star is special', () => {
  for (const q of ['', 'ORDER', 'shop/*:42', '*']) assert.ok(matches(q, undefined, 'shop/Order:42'), q);
  for (const q of ['42*shop', 'shop.order', '(']) assert.ok(!matches(q, 'shop/Order:42'), q);
});
