import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasReceivers, isOfFailedRun, unknownParameterOf } from '../static/js/codes.js';

test('a code decides, whatever its text says', () => {
  assert.equal(hasReceivers({ notifies: 'any words', has_receivers: false }), false);
  assert.equal(unknownParameterOf({ message: 'any words', unknown_parameter: 'now' }), 'now');
  assert.equal(isOfFailedRun({ title: 'Any words', code: 'failed_run' }), true);
  assert.equal(isOfFailedRun({ title: 'Job failed', code: 'job_late' }), false);
});

test('the sentences of version 0.10.0 keep their meaning', () => {
  assert.equal(hasReceivers({ notifies: 'nobody: no receiver is set; no heartbeat' }), false);
  assert.equal(hasReceivers({ notifies: 'nobody: your namespaces have no receiver' }), false);
  assert.equal(hasReceivers({ notifies: 'nobody-reads-this (slack); no heartbeat' }), true);
  assert.equal(unknownParameterOf({ message: 'unknown parameter: "now"' }), 'now');
  assert.equal(unknownParameterOf({ message: 'invalid query string' }), undefined);
  assert.equal(isOfFailedRun({ title: 'Job failed' }), true);
  assert.equal(isOfFailedRun({ title: 'Runs missed' }), false);
});
