import assert from 'node:assert/strict';
import { test } from 'node:test';
import { duration } from '../static/js/format.js';
import { describe } from '../static/js/history/words.js';

const detail = (name, fields) =>
  describe({ action: { name, ...fields, outcome: 'done', reason: 'it hangs', user: 'alice' } })[1];

test('an action names the length of its pause in words', () => {
  const stop = { target: 'pause_ms 120000, token 7', pause_ms: 120000, token: '7' };
  const pause = { target: 'for_ms 3600000', pause_ms: 3600000 };
  assert.equal(detail('stop', stop), `“it hangs” · pause of ${duration(120000)}, token 7`);
  assert.equal(detail('pause-job', pause), `“it hangs” · pause of ${duration(3600000)}`);
  assert.equal(detail('stop', { target: 'token 7' }), '“it hangs” · token 7');
});
