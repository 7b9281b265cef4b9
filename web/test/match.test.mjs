import test from 'node:test';
import assert from 'node:assert/strict';
import { matches, searchText, spelledAsIn } from '../static/js/parts/match.js';

test('a filter matches any part in any case, and only a star is special', () => {
  for (const q of ['', 'ORDER', 'shop/*:42', '*']) assert.ok(matches(q, undefined, 'shop/Order:42'), q);
  for (const q of ['42*shop', 'shop.order', '(']) assert.ok(!matches(q, 'shop/Order:42'), q);
});

test('a search takes its case from the keys that it found', () => {
  assert.equal(spelledAsIn(['Manifest:TRL-4433'], 'manifest:*trl*'), 'Manifest:*TRL*');
  assert.equal(spelledAsIn(['TRL-1', 'trl-2'], 'trl'), 'trl');
  assert.equal(spelledAsIn([], 'trl'), 'trl');
});

test('a key is found by the name that key_for got, or as a message quotes it', () => {
  assert.ok(matches('nightly import', 'Nightly_Import~0a1b'));
  const pasted = ['"a:1"', " 'a:1' ", '`a:1`', '“a:1”', 'key="a:1"', `can't get the lock "a:1": timed out`, ' a:1'];
  for (const text of pasted) assert.equal(searchText(text), 'a:1', text);
  assert.equal(searchText(String.raw`"a\"b\\c"`), 'a"b\\c');
  for (const text of ["o'neil's", '{"id":1}', '"']) assert.equal(searchText(text), text);
  assert.equal(searchText('€'.repeat(50)), '€'.repeat(42));
});
