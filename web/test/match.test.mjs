import test from 'node:test';
import assert from 'node:assert/strict';
import { matches, spelledAsIn } from '../static/js/parts/match.js';

test('a filter matches any part in any case, and only a star is special', () => {
  for (const q of ['', 'ORDER', 'shop/*:42', '*']) assert.ok(matches(q, undefined, 'shop/Order:42'), q);
  for (const q of ['42*shop', 'shop.order', '(']) assert.ok(!matches(q, 'shop/Order:42'), q);
});

test('a search takes its case from the keys that it found', () => {
  assert.equal(spelledAsIn(['Manifest:TRL-4433'], 'manifest:*trl*'), 'Manifest:*TRL*');
  assert.equal(spelledAsIn(['TRL-1', 'trl-2'], 'trl'), 'trl');
  assert.equal(spelledAsIn([], 'trl'), 'trl');
});
