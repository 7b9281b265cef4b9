import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  grouped,
  adviceOf,
  chartRange,
  figuresOf,
  hasBeforeAndAfter,
  linksOf,
  shadedTimes,
  timelineKeys,
} from '../static/js/problems/evidence.js';

const minute = 60000;
const minutes = (from, to) => ({ from: from * minute, to: to * minute });

test('the chart has ordinary time on both sides of the problem', () => {
  const range = chartRange(minutes(2020, 2030));
  assert.ok(range.from < 2018 * minute && range.from > 2000 * minute);
  assert.ok(range.to > 2030 * minute && range.to < 2050 * minute);
});

test('the range of a lasting problem stays the same from one answer to the next', () => {
  assert.deepEqual(chartRange(minutes(100, 110)), chartRange(minutes(100, 111)));
});

test('only a cause that the request counts can show has a chart', () => {
  const page = { row: {}, symptom: 'timeout', pattern: 'bin:*', culprit: { program: 'web' } };
  assert.equal(figuresOf(page), null);
  assert.equal(figuresOf({ ...page, measure: 'hold', row: { kind: 'job' } }), null);
  assert.equal(figuresOf({ ...page, measure: 'rate' }).field, 'requests');
  const { pattern, program } = figuresOf({ ...page, measure: 'hold', chain: [{ waits_for: 'stock' }] });
  assert.deepEqual([pattern, program], ['stock', 'web']);
});

test('a chart needs a before and an after', () => {
  const series = (...holds) => holds.map((ms) => ({ counted_ms: minute, hold_ms: ms }));
  const shows = (field, ...holds) =>
    hasBeforeAndAfter({ series: series(...holds), from: 0, step_ms: minute }, field, 1.5 * minute);
  assert.equal(shows('hold_ms', 50, 900, 900), true);
  assert.equal(shows('hold_ms', 0, 900, 900), false);
  assert.equal(shows('hold_ms', 50, 0, 0), false);
  assert.equal(shows('requests', 0, 900, 900), true);
  assert.equal(hasBeforeAndAfter({ series: series(1, 1), from: minute, step_ms: minute }, 'requests', 0), false);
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
  assert.deepEqual(timelineKeys({ ...page, culprit: {}, measure: 'hold' }), []);
  assert.deepEqual(timelineKeys({ ...page, culprit: {}, symptom: 'overlap' }), ['bin:1']);
});

test('a renamed key is drawn beside the old one, and a deadlock has the keys of its cycle', () => {
  const renamed = { row: {}, symptom: 'unprotected', keys: ['old'], culprit: { key: 'new' } };
  assert.deepEqual(timelineKeys(renamed), ['old', 'new']);
  assert.deepEqual(timelineKeys({ row: { kind: 'deadlock' }, keys: ['a', 'b'], culprit: {} }), ['a', 'b']);
});

test('a page says only once which limit to raise', () => {
  const hints = (page) => adviceOf(page).map(({ hint }) => hint);
  const concern = { lines: [{ hint: 'Raise it.' }, { hint: 'Raise it.' }, {}] };
  assert.deepEqual(hints({ row: { kind: 'rejected', concern }, advice: 'Ask less.' }), ['Ask less.']);
  assert.deepEqual(hints({ row: { kind: 'rejected', concern } }), ['Raise it.']);
  assert.deepEqual(hints({ row: { kind: 'job', concern }, advice: 'Ask less.' }), ['Raise it.', 'Ask less.']);
});

test('a problem of jobs has no timeline of locks', () => {
  const page = { symptom: 'failed_run', keys: ['sync@web-1'], culprit: {} };
  for (const kind of ['job', 'line', 'machine', 'machines'])
    assert.deepEqual(timelineKeys({ ...page, row: { kind } }), []);
  assert.deepEqual(timelineKeys({ ...page, row: { kind: 'lost' } }), ['sync@web-1']);
});

test('a page offers one run, and the job if it has only one', () => {
  const pages = (kind, keys, ...own) =>
    linksOf({ row: { kind, links: own.map((page) => ({ page })) }, keys }).map(({ page }) => page);
  assert.deepEqual(pages('line', ['a@1', 'a@2'], 'jobs?line=a', 'run?token=1', 'run?token=2'), [
    'jobs?line=a',
    'run?token=1',
  ]);
  assert.deepEqual(pages('job', ['a&b'], 'run?token=1'), ['run?token=1', 'job?key=a%26b']);
  assert.deepEqual(pages('job', ['a'], 'job?key=a'), ['job?key=a']);
});

test('only many equal problems of single jobs form a group, in the place of the first', () => {
  const job = (/** @type {string} */ key, title = 'Job failed') => ({ kind: 'job', title, keys: [key] });
  const stuck = ['w', 'x', 'y', 'z'].map((key) => ({ ...job(key, 'Stuck lock'), kind: 'queue' }));
  const shape = (/** @type {ReturnType<typeof job>[]} */ rows) =>
    grouped(rows).map((item) => item.flatMap((row) => row.keys).join(''));
  assert.deepEqual(shape([job('a'), job('b'), job('c')]), ['a', 'b', 'c']);
  const rows = [job('a'), job('l', 'Job late'), job('b'), { ...job('m'), keys: ['m', 'n'] }, job('c'), job('d')];
  assert.deepEqual(shape([...rows, ...stuck]), ['abcd', 'l', 'mn', 'w', 'x', 'y', 'z']);
});
