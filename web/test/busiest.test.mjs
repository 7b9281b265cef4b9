import assert from 'node:assert/strict';
import { test } from 'node:test';
import { busiestKeys } from '../static/js/contention/busiest.js';

test('a key has at least as many requests as holds, and failures come first', () => {
  const held = (key, count) => ({ holds: { key, count } });
  const row = (key, requests, failed = 0) => ({ key, requests, failed, failed_tries: 0, expired: 0, wait_ms: 0 });
  const summary = { rows: [{ by_key: [held('a', 20), held('b', 30), held('c', 1)] }, { by_key: [held('b', 7)] }] };
  assert.deepEqual(busiestKeys([row('a', 4), row('c', 3, 2)], summary), [row('c', 3, 2), row('b', 37), row('a', 20)]);
  assert.deepEqual(busiestKeys([row('a', 4)], null), [row('a', 4)]);
});
