import assert from 'node:assert/strict';
import { test } from 'node:test';
import { axisTop, chartRange, harmBars, timelineKeys } from '../static/js/problems/evidence.js';

const minute = 60000;
const minutes = (from, to) => ({ from: from * minute, to: to * minute });

test('the chart has the last repeats with ordinary time around them, but not those of another day', () => {
  const range = chartRange([minutes(100, 101), minutes(2000, 2001), minutes(2020, 2030)]);
  assert.ok(range.from < 2000 * minute && range.from > 1900 * minute);
  assert.ok(range.to > 2030 * minute && range.to < 2100 * minute);
});

test('the range of a lasting problem stays the same from one answer to the next', () => {
  assert.deepEqual(chartRange([minutes(100, 110)]), chartRange([minutes(100, 111)]));
});

test('the harm of several patterns is added up by minute, and a long wait counts where it ends', () => {
  const counts = [
    { ...minutes(10.25, 10.5), n: 2 },
    { ...minutes(10.5, 10.75), n: 3 },
    { ...minutes(8, 12.5), n: 1 },
    minutes(13, 13.5),
  ];
  assert.deepEqual(harmBars(counts), [
    { ...minutes(10.25, 10.75), value: 5 },
    { ...minutes(12, 12.5), value: 1 },
  ]);
});

test('a chain of waits has a timeline for each of its keys, but none for a pattern', () => {
  const chain = [{ waits_for: 'zone:*' }, { waits_for: 'stock' }];
  const page = { row: {}, symptom: 'timeout', keys: ['bin:1', 'bin:2'], culprit: { key: 'stock' } };
  assert.deepEqual(timelineKeys({ ...page, chain }), ['bin:1', 'stock']);
  assert.deepEqual(timelineKeys({ ...page, culprit: {} }), []);
  assert.deepEqual(timelineKeys({ ...page, culprit: {}, symptom: 'overlap' }), ['bin:1']);
});

test('a value axis ends at a round number', () => {
  assert.deepEqual([0, 1, 3, 49, 1500, 8100].map(axisTop), [1, 1, 4, 60, 2000, 10000]);
});
