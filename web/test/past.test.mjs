import test from 'node:test';
import assert from 'node:assert/strict';
import { cooldowns, entries, gaps, lanes, nearest, rangeOf, ticks } from '../static/js/past.js';
import { axisLabels } from '../static/js/format.js';
import { obstacle, unlimited } from '../static/js/outcome.js';

process.env.TZ = 'Europe/Berlin';

const event = (id, kind, ago_ms, more = {}) => ({
  id,
  kind,
  ago_ms,
  key: 'k',
  client: 'web',
  address: 'h:1',
  token: '',
  waited_ms: 0,
  held_for_ms: 0,
  renewals: 0,
  holder: null,
  text: '',
  ...more,
});
const report = { client: 'report', address: 'h:2', token: '6' };
const now = 1e6;

test('a grant and its end are merged, in any order', () => {
  const events = [
    event('3', 'timeout', 1000, { waited_ms: 2000, holder: report }),
    event('2', 'released', 5000, { token: '7', held_for_ms: 4000 }),
    event('1', 'granted', 9000, { token: '7', waited_ms: 3000, holder: report }),
  ];
  for (const list of [events, [...events].reverse()]) {
    assert.deepEqual(
      entries(list, now).map((e) => [e.kind, now - e.at, e.waited, e.until && now - e.until, e.holder?.client]),
      [
        ['timeout', 1000, 2000, null, 'report'],
        ['released', 9000, 3000, 5000, 'report'],
      ],
    );
  }
});

test('the current grant has its wait', () => {
  const held = { ...entries([event('x', 'granted', 9100, { token: '7' })], now)[0], kind: 'held' };
  const [one, ...others] = entries(
    [event('1', 'granted', 9000, { token: '7', waited_ms: 3000, holder: report })],
    now,
    [held],
  );
  assert.deepEqual([one.kind, one.waited, one.holder.client, others.length], ['held', 3000, 'report', 0]);
});

test('the time in a link selects the nearest long wait', () => {
  const list = entries(
    [
      event('1', 'granted', 9000, { token: '7' }),
      event('2', 'timeout', 9800, { waited_ms: 4000 }),
      event('3', 'granted', 60000, { token: '5', waited_ms: 2000 }),
    ],
    now,
  );
  assert.equal(nearest(list, now - 9100)?.id, '2');
  assert.equal(nearest(list, now - 59000)?.id, '3');
  assert.equal(nearest(list, now - 30000), null);
  assert.deepEqual([0, 9e5, 4e6].map(rangeOf), ['15m', '1h', '24h']);
});

test('overlapping waits get different lanes, and the rest is counted', () => {
  const wait = (id, from, to) => event(id, 'timeout', to, { waited_ms: from - to });
  const of = entries([wait('a', 9000, 5000), wait('b', 8000, 7000), wait('c', 6500, 1000), wait('d', 6000, 2000)], now);
  const { placed, hidden, count } = lanes(of, 2);
  assert.deepEqual(
    placed.map((p) => [p.entry.id, p.lane]),
    [
      ['a', 0],
      ['b', 1],
      ['c', 1],
    ],
  );
  assert.deepEqual([hidden, count], [1, 2]);
});

test('missing data is shown as a gap', () => {
  const minute = 60000,
    counts = (...ago) => ago.map((m) => ({ ago_ms: m * minute }));
  assert.deepEqual(gaps({ from_ms: 10 * minute, complete_since_ms: 10 * minute, minutes: counts(0.5, 1.5, 2.5) }), []);
  assert.deepEqual(gaps({ from_ms: 10 * minute, complete_since_ms: 6 * minute, minutes: counts(0.5, 1.5, 4.5, 5.5) }), [
    { from: 10 * minute, to: 6 * minute },
    { from: 3.5 * minute, to: 1.5 * minute },
  ]);
});

test('the ticks of an axis are round times', () => {
  const from = new Date(2031, 4, 20, 12, 3, 20).getTime();
  assert.deepEqual(
    ticks(from, from + 3600e3, 6).map((t) => new Date(t).toTimeString().slice(0, 8)),
    ['12:10:00', '12:20:00', '12:30:00', '12:40:00', '12:50:00', '13:00:00'],
  );
});

test('an operator or the next grant ends a cooldown early', () => {
  const released = { kind: 'released', token: '1', at: 10, until: 20, cooldown: 100 };
  const ends = (...later) => cooldowns([...later, released]).map((c) => c.to);
  assert.deepEqual(ends({ kind: 'timeout', at: 30 }), [120]);
  assert.deepEqual(ends({ kind: 'cooldown_ended', token: '1', at: 40 }), [40]);
  assert.deepEqual(ends({ kind: 'held', token: '2', at: 50 }), [50]);
});

test('an axis has labels for any range, and dates at midnight, also when the clocks change', () => {
  const from = new Date(2031, 2, 29, 13, 0, 10).getTime();
  const labels = (ms) => axisLabels(ticks(from, from + ms, 4));
  assert.deepEqual(labels(90e3), ['13:00:30', '13:01:00', '13:01:30']);
  assert.deepEqual(labels(86400e3), ['18:00', '30 Mar', '06:00', '12:00']);
  assert.deepEqual(labels(7 * 86400e3), ['31 Mar', '2 Apr', '4 Apr']);
});

test('a waiter of a shared key is told what is in its way', () => {
  const why = (slots, limit) => obstacle({ position: 2, slots }, { holders: 3, slots: limit });
  assert.deepEqual(
    [why(undefined, 5), why(5, 3), why(2, 5), why(unlimited, 5)],
    [
      'all holders must release first',
      'all 3 slots are taken',
      'it needs fewer than 2 holders',
      'it would fit, but can’t overtake',
    ],
  );
});
