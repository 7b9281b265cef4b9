import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterGap, findingsOf, gapsOf, repeatOf, runsOf, startsOf } from '../static/js/job/findings.js';

const minute = 60000;
const always = { from: 0, to: Infinity };
const event = (kind, at, more) => ({ kind, at_ms: at, waited_ms: 0, client: 'b1 sync[7]', ...more });
const run = (n, length = 4000, more = {}) =>
  event('released', n * minute + length, { token: `${n}`, held_for_ms: length, outcome: 'succeeded', ...more });
const tried = (n) => event('failed_tries', n * minute + 300, { tries: { count: 1 } });
const ordinary = [1, 2, 3, 4, 5].map((n) => run(n));
const found = (events, range = always) =>
  findingsOf(runsOf([], events), range).map(({ kind, runs }) => `${kind} ${runs.length}: ${runs[0].text}`);

test('a host that loses the race for a run has not skipped one', () => {
  assert.deepEqual(found([...ordinary, tried(1), tried(2)]), []);
});

test('the runs that a hung run kept from starting are found, however many hosts tried', () => {
  assert.deepEqual(found([...ordinary, run(6, 150000), tried(6), tried(7), tried(7), tried(8)]), [
    'skipped 2: skipped: b1 sync[7] still held the lock',
  ]);
});

test('only the failed runs of the range are found', () => {
  const failure = { outcome: 'failed', exit_code: 255 };
  const events = [...ordinary, run(6, 10, failure), run(7, 10, failure), run(8, 10)];
  assert.deepEqual(found(events), ['failed 2: failed with exit code 255']);
  assert.deepEqual(found(events, { from: 0, to: 5.5 * minute }), []);
});

test('a run in both the record and the history is listed once', () => {
  assert.equal(runsOf(runsOf([], [run(5)]), ordinary).length, 5);
  const series = { start: new Date(minute).toJSON(), period_end: new Date(3 * minute).toJSON(), periods: 2 };
  assert.deepEqual(runsOf([series], [event('paused', minute), event('paused', 2 * minute)]), [series]);
});

test('another command under the same key is found with the starts that it displaced', () => {
  const other = run(6, 4000, { client: 'b2 linen[3]' });
  const skips = [5, 6].map((n) => event('skipped', n * minute + 5000));
  assert.deepEqual(found([...ordinary, other, ...skips]), [
    'other 1: succeeded',
    'skipped 1: skipped: b2 linen ran instead of b1 sync',
  ]);
});

test('every skipped start is listed, and hosts that were skipped together share an entry', () => {
  const skips = ['b2', 'b3'].map((host) => event('skipped', minute + 5000, { client: `${host} sync[1]` }));
  const events = [run(1), ...skips, run(2), tried(2), event('skipped', 3 * minute)];
  assert.deepEqual(found(events), []);
  assert.deepEqual(
    startsOf(runsOf([], events), events).map(({ text, clients }) => `${clients}: ${text}`),
    [
      'b1 sync[7]: succeeded',
      'b2 sync[1],b3 sync[1]: skipped: already done',
      'b1 sync[7]: succeeded',
      'b1 sync[7]: skipped: b1 sync[7] still held the lock',
      'b1 sync[7]: skipped: already done',
    ],
  );
});

test('before its record, a job without a lock may lack runs', () => {
  const runs = runsOf([], [...ordinary, run(9)]);
  const job = { runs_since: runs.at(-1).start };
  const gaps = [{ from_ms: 0, to_ms: 9 * minute }];
  assert.deepEqual(gapsOf({ ...job, watched: true }, runs, {}), gaps);
  assert.deepEqual(gapsOf(job, runs, { gaps: [{ from_ms: 0, to_ms: 20 * minute }] }), gaps);
  assert.deepEqual(gapsOf(job, runs, {}), []);
  assert.deepEqual(gapsOf({ watched: true }, runs, {}), []);
});

test('a success with an exit code stands out only if others have none', () => {
  const plain = { ...runsOf([], [run(1)])[0], event: undefined };
  const withCode = { ...plain, code: 24 };
  assert.deepEqual(findingsOf([plain, withCode], always)[0].runs, [withCode]);
  assert.deepEqual(findingsOf([withCode, withCode], always), []);
});

test('a run that was cut short or interrupted is not called failed', () => {
  for (const outcome of ['cut_short', 'interrupted']) assert.match(found([run(1, 4000, { outcome })])[0], /^stopped 1/);
});

test('a repeat follows at once or within the same period, unlike the next scheduled run', () => {
  const [failed, prompt, later, scheduled] = runsOf([], [run(1, 15000), run(1.25), run(1.5), run(2)]);
  failed.period_end = scheduled.start;
  assert.deepEqual(repeatOf(failed, [failed, prompt]), { run: prompt, delay: 0 });
  assert.deepEqual(repeatOf(failed, [failed, later]), { run: later, delay: 15000 });
  assert.equal(repeatOf(failed, [failed, scheduled]), undefined);
});

test('a run is called slow only if it exceeds the limit of its job', () => {
  const runs = runsOf([], [...ordinary, run(6, 2 * minute)]);
  assert.deepEqual(findingsOf(runs, always, 3 * minute), []);
  assert.equal(findingsOf(runs, always, minute)[0].kind, 'slow');
});

test('a late run has the start that it displaced, but not a lost race or a skip in another period', () => {
  const gap = { start: new Date(minute).toJSON() };
  const [late] = runsOf([], [run(2.1)]);
  late.period_end = new Date(3 * minute).toJSON();
  const [race, displaced, later] = [2.2, 2.75, 3.5].map((n) => event('skipped', n * minute));
  assert.equal(afterGap(gap, [gap, late], [later, displaced, race]).skip.event, displaced);
  assert.deepEqual(afterGap(gap, [gap, late], [later, race]), { run: late, skip: undefined });
  assert.equal(afterGap(gap, [gap], []), undefined);
});
