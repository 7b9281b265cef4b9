import assert from 'node:assert/strict';
import { test } from 'node:test';
import { duration } from '../static/js/format.js';
import { describe } from '../static/js/history/words.js';

const detail = (name, target) =>
  describe({ action: { name, target, outcome: 'done', reason: 'it hangs', user: 'alice' } })[1];

test('an action names the length of its pause in words', () => {
  assert.equal(detail('stop', 'pause_ms 120000, token 7'), `“it hangs” · pause of ${duration(120000)}, token 7`);
  assert.equal(detail('pause-job', 'for_ms 3600000'), `“it hangs” · pause of ${duration(3600000)}`);
  assert.equal(detail('stop', 'token 7'), '“it hangs” · token 7');
});
