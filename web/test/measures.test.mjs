import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeOf, measures } from '../static/js/contention/measures.js';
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
  return verdicts.filter((v) => v.isUnusual).map(({ id, comparison }) => `${id} ${comparison}`);
}

test('a steady program has no highlight, even if its tries often fail', () => {
  assert.deepEqual(highlights(row({ failed_tries: 200 }, { failed_tries: 100 })), []);
  assert.deepEqual(highlights(row({ failed_tries: 200 }, { requests: 0 })), []);
});

test('tries, timeouts and rejections each have a column of their own', () => {
  const counted = figures({ requests: 100, failed_tries: 50, timeouts: 20, rejected: 10 });
  const shareOf = (heading) => measures.find(({ name }) => name === heading).of(counted);
  assert.deepEqual(['Failed tries', 'Timed out', 'Rejected'].map(shareOf), [0.5, 0.2, 0.1]);
});

test('holds and rates are highlighted in both directions', () => {
  assert.deepEqual(highlights(row({ hold: 500 })), ['hold was 50 ms']);
  assert.deepEqual(highlights(row({ hold: 2 })), ['hold was 50 ms']);
  assert.deepEqual(highlights(row({ requests: 0 })), ['requests was 10/s']);
});

test('slow commits are highlighted although nobody waited', () => {
  assert.deepEqual(highlights(row({ commit: 120 })), ['commit was 4.0 ms']);
});

test('without anything to compare with, no figure is highlighted', () => {
  assert.deepEqual(highlights(row({ timeouts: 55, expired: 1, wait: 2000 }, { requests: 0 })), []);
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
