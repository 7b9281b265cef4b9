import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chartRange, harmBars, shadedTimes, timelineKeys } from '../static/js/problems/evidence.js';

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

test('harm in every minute is drawn without gaps', () => {
  const counts = [10, 11, 12].map((start) => ({ ...minutes(start + 0.25, start + 0.5), n: 2 }));
  const spans = harmBars(counts).map(({ from, to }) => ({ from, to }));
  assert.deepEqual(spans, [minutes(10.25, 11), minutes(11, 12), minutes(12, 12.5)]);
});

test('a problem is shaded until now only while it is still happening', () => {
  const page = { times: [minutes(1, 2), minutes(5, 6)], now_ms: 7 * minute };
  assert.deepEqual(shadedTimes({ ...page, row: { current: true } }), [minutes(1, 2), minutes(5, 7)]);
  assert.deepEqual(shadedTimes({ ...page, row: {} }), page.times);
});

test('a chain of waits has a timeline for each of its keys, but none for a pattern', () => {
  const chain = [{ waits_for: 'zone:*' }, { waits_for: 'stock' }];
  const page = { row: {}, symptom: 'timeout', keys: ['bin:1', 'bin:2'], culprit: { key: 'stock' } };
  assert.deepEqual(timelineKeys({ ...page, chain }), ['bin:1', 'stock']);
  assert.deepEqual(timelineKeys({ ...page, culprit: {} }), []);
  assert.deepEqual(timelineKeys({ ...page, culprit: {}, symptom: 'overlap' }), ['bin:1']);
});

test('a renamed key is drawn beside the old one, and a deadlock has the keys of its cycle', () => {
  const renamed = { row: {}, symptom: 'unprotected', keys: ['old'], culprit: { key: 'new' } };
  assert.deepEqual(timelineKeys(renamed), ['old', 'new']);
  assert.deepEqual(timelineKeys({ row: { kind: 'deadlock' }, keys: ['a', 'b'], culprit: {} }), ['a', 'b']);
});

test('the harm of several minutes is not drawn as that of one', () => {
  const values = (n) => harmBars([{ ...minutes(10.5, 13.5), n }]).map((bar) => bar.value);
  assert.deepEqual(values(3), [1, 1, 1]);
  assert.deepEqual(values(60), [20, 20, 20]);
});
