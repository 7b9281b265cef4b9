import test from 'node:test';
import assert from 'node:assert/strict';
import { isManaged, isPartlyManaged } from '../static/js/namespace.js';

test('a key belongs only to its longest namespace', () => {
  const team = { manages: ['billing/', 'billing/eu/vip/'], others: ['', 'billing/eu/'] };
  const keys = ['billing/a', 'billing/eu/a', 'billing/eu/vip/a', 'billing', 'shop/a'];
  assert.deepEqual(
    keys.filter((key) => isManaged(team, key)),
    ['billing/a', 'billing/eu/vip/a'],
  );
  assert.ok(isPartlyManaged(team, 'billing/eu/'));
  assert.ok(!isPartlyManaged(team, 'billing/eu/a/'));
});

test('the namespace of all other keys lacks the lock for restarts', () => {
  const team = { manages: [''], others: ['billing/'] };
  assert.ok(isManaged(team, 'shop/a'));
  assert.ok(!isManaged(team, 'billing/a'));
  assert.ok(!isManaged(team, 'ticketing-restart'));
  assert.ok(!isManaged({ manages: [], others: [] }, 'shop/a'));
});
