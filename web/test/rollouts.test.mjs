import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rolloutGroups } from '../static/js/parts/rollouts.js';

function labels(...times) {
  const rollouts = times.map((at) => ({ at, program: 'web-*' }));
  return rolloutGroups(rollouts, { from: 0, to: 1000 }, 100, () => 100).map(({ label, start, end }) => [
    label,
    start,
    end,
  ]);
}

test('close rollouts share a label, which names each program once', () => {
  assert.deepEqual(labels(680, 200, 600, 760), [
    ['rollout: web-*', 0, 600],
    ['3 rollouts: web-*', 600, 1000],
  ]);
});

test('a label at the end of the chart still has room', () => {
  assert.deepEqual(labels(200, 995)[1], ['rollout: web-*', 900, 1000]);
  assert.deepEqual(labels(850, 995), [['2 rollouts: web-*', 0, 1000]]);
});

test('rollouts outside the chart are left out', () => {
  assert.deepEqual(labels(-1, 1001), []);
});

test('a label leaves out names that would be cut off', () => {
  const rollouts = [200, 900].map((at) => ({ at, program: 'web-*' }));
  const [wide, narrow] = rolloutGroups(rollouts, { from: 0, to: 1000 }, 100, () => 101);
  assert.deepEqual([wide.label, narrow.label], ['rollout: web-*', 'rollout']);
});
