import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeOf, measures, othersText, waitingMatters } from '../static/js/contention/measures.js';
import { topWithoutOutliers } from '../static/js/contention/scale.js';
import { percent, perSecond } from '../static/js/format.js';

const report = { counted_ms: 60000, previous: { counted_ms: 30000 } };

function figures({ requests = 600, hold = 50, wait = 0, commit = 4, ...outcomes }) {
  const times = (ms) => ({ count: requests, p50_ms: ms, p99_ms: ms, max_ms: 5000 });
  const none = { failed_tries: 0, timeouts: 0, rejected: 0, cancelled: 0, expired: 0 };
  return { requests, ...none, ...outcomes, hold: times(hold), wait: times(wait), commit: times(commit) };
}

const row = (now, before) => ({
  program: 'web-*',
  current: figures(now),
  previous: figures({ requests: 300, ...before }),
});

function highlights(of, clients) {
  const verdicts = measures.map((measure) => ({ id: measure.id, ...judgeOf(measure, report, clients)(of) }));
  return verdicts.filter((v) => v.isUnusual).map(({ id, comparison = 'is high' }) => `${id} ${comparison}`);
}

test('a steady program has no highlight, even if its tries often fail', () => {
  assert.deepEqual(highlights(row({ failed_tries: 200 }, { failed_tries: 100 })), []);
  assert.deepEqual(highlights(row({ failed_tries: 200 }, { requests: 0 })), []);
});

test('holds and rates are highlighted in both directions', () => {
  assert.deepEqual(highlights(row({ hold: 500 })), ['hold was 50 ms']);
  assert.deepEqual(highlights(row({ hold: 2 })), ['hold was 50 ms']);
  assert.deepEqual(highlights(row({ requests: 0 })), ['requests was 10/s']);
});

test('slow commits are highlighted although nobody waited', () => {
  assert.deepEqual(highlights(row({ commit: 120 })), ['commit was 4.0 ms']);
});

test('timeouts, expiries and long waits need no earlier period', () => {
  const bad = row({ timeouts: 55, expired: 1, wait: 2000 }, { requests: 0 });
  assert.deepEqual(highlights(bad), ['failed is high', 'expired is high', 'wait is high']);
});

test('one slow pod stands out among 200 new ones', () => {
  const pods = Array.from({ length: 200 }, (_, i) =>
    row({ hold: i === 7 ? 350 : 50, requests: 10 + i }, { requests: 0 }),
  );
  assert.deepEqual(
    pods.flatMap((pod) => highlights(pod, pods)),
    ['hold others 50 ms'],
  );
});

test('new pods are compared with the old ones, even if they are the majority', () => {
  const pods = [row({}), ...[1, 2, 3].map(() => row({ hold: 2 }, { requests: 0 }))];
  assert.deepEqual(highlights(pods[0], pods), []);
  assert.deepEqual(highlights(pods[1], pods), ['hold usually 50 ms']);
});

test('a slow holder is not marked for a wait that is shorter than its holds', () => {
  assert.deepEqual(highlights(row({ hold: 14000, wait: 1900 }, { requests: 0 })), []);
});

test('a small share is not rounded up to one percent', () => {
  const shown = [0, 0.0004, 0.0051, 0.0099, 0.53].map((part) => percent(part).replace('\u00a0%', ''));
  assert.deepEqual(shown, ['0', '<0.1', '0.5', '1', '53']);
});

test('one long hold does not set the scale, but a lasting rise does', () => {
  const steady = Array(40).fill(200);
  assert.equal(topWithoutOutliers([...steady, 5600]), 600);
  assert.equal(topWithoutOutliers([...steady, ...Array(6).fill(5600)]), 5600);
  assert.equal(topWithoutOutliers([0, 0]), 0);
});

test('all rates are per second', () => {
  assert.deepEqual([0, 0.001, 0.045, 1.94, 1200].map(perSecond), ['0/s', '<0.01/s', '0.04/s', '1.9/s', '1,200/s']);
});

test('requests that ended without their lock are named even if they did not fail', () => {
  assert.equal(othersText({ skipped: 0, cancelled: 0 }), '');
  assert.equal(
    othersText({ skipped: 8, cancelled: 1 }),
    '8 skipped job starts or standbys that left the queue and 1 cancelled',
  );
});

test('nobody is blamed for a little waiting', () => {
  const matters = (ms, waits, longest, timeouts = 0) => {
    const profile = { from: 0, known_since: 0, to: 600000, waiting: { wait_ms: ms, waits } };
    return waitingMatters(ms, profile, { requests: 5000, timeouts, wait: { max_ms: longest } });
  };
  assert.ok(!matters(612, 2, 410));
  assert.ok(!matters(30000, 100, 550));
  assert.ok(matters(30000, 100, 550, 3), 'timeouts');
  assert.ok(matters(30000, 100, 9000), 'a long wait');
  assert.ok(matters(30000, 0, 0), 'a wait that goes on');
  assert.ok(matters(900000, 4000, 550), 'a constant queue');
});
