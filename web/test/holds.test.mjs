import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  breaksOf,
  firstParts,
  isRecorded,
  keptToOneKey,
  longHolds,
  peakClient,
  settingText,
  settingsOf,
} from '../static/js/holds/unusual.js';

const minutes = (from, to) => ({ from_ms: from * 60000, to_ms: to * 60000 });
const hour = minutes(0, 60);

function breaks(holds, longest, second, summary = hour) {
  const row = { holds: { ...holds, count: 100 }, longest_break: longest, second_break_ms: second * 60000 };
  return Object.entries(breaksOf(row, summary)).flatMap(([name, applies]) => (applies ? name : []));
}

test('a pattern stands out if it began, paused or stopped', () => {
  assert.deepEqual(breaks(minutes(20, 24), minutes(21, 21.1), 0.1), ['began', 'stopped']);
  assert.deepEqual(breaks(hour, minutes(20, 24), 0.1), ['paused']);
});

test('regular breaks and missing records do not stand out', () => {
  assert.deepEqual(breaks(minutes(8, 53), minutes(9, 19), 10), []);
  assert.deepEqual(breaks(minutes(20, 60), minutes(21, 21.1), 0.1, { ...hour, gaps: [minutes(0, 20)] }), []);
});

test('a setting is shared only if one value is known for all requests', () => {
  const setting = (name, value) => ({ name, value, seen: hour });
  const settings = [setting('slots', 0), setting('slots', 20), setting('lease', 1)];
  assert.deepEqual(settingsOf({ settings }).differing.map(settingText), ['exclusive', '20 slots']);
  assert.deepEqual(settingsOf({ settings: [setting('wait', 0)] }).common, []);
});

test('a long hold stands out only among short ones', () => {
  const row = { holds: { count: 100 }, longest: [minutes(1, 4)] };
  assert.equal(longHolds({ ...row, held_ms: 4 * 60000 }).length, 1);
  assert.equal(longHolds({ ...row, held_ms: 100 * 60000 }).length, 0);
});

test('several long holds do not hide each other', () => {
  const long = [minutes(0, 4), minutes(1, 5), minutes(2, 5), minutes(3, 6)];
  assert.deepEqual(longHolds({ holds: { count: 24 }, held_ms: 15 * 60000, longest: [...long, minutes(7, 7.1)] }), long);
});

test('a leader before a restart loop is not a long hold', () => {
  const row = { holds: { ...minutes(0, 24), count: 13 }, held_ms: 23 * 60000, longest: [minutes(0, 20)] };
  assert.deepEqual(longHolds(row), []);
});

function pod(from, to, pause = minutes(from, from + 0.1)) {
  return {
    holds: { ...minutes(from, to), count: 100 },
    longest_break: pause,
    second_break_ms: 5000,
  };
}

test('clients and keys that paused or stopped are shown before busier ones', () => {
  const parts = [pod(0, 60), pod(0, 60), pod(0, 20), pod(0, 60, minutes(20, 23))].map((part, i) => ({
    ...part,
    held_ms: 9 - i,
  }));
  assert.deepEqual(firstParts(parts, hour, 3), [parts[2], parts[3], parts[0]]);
});

test('a rarely used key does not stand out for a break', () => {
  const rare = { ...pod(0, 60, minutes(20, 40)), holds: { ...hour, count: 20 } };
  assert.ok(!breaksOf(rare, hour).paused);
  assert.ok(breaksOf({ ...rare, pattern: 'zone:*' }, hour).paused);
});

test('a time is fully recorded only without gaps, and with the current holds', () => {
  const summary = { now_ms: 1, gaps: [minutes(20, 23)] };
  assert.ok(isRecorded(minutes(10, 20), summary));
  assert.ok(!isRecorded(minutes(10, 21), summary));
  assert.ok(!isRecorded(minutes(10, 20), {}));
});

test('keeping to one key is listed only for a program that has others', () => {
  const sole = { ...minutes(20, 23), count: 140 };
  assert.ok(keptToOneKey({ keys: 6, sole_key: sole }));
  assert.ok(!keptToOneKey({ keys: 1, sole_key: sole }));
});

test('simultaneous holds are listed only if they lasted', () => {
  const lasting = { most_at_once: 6, peak: minutes(1, 3) };
  assert.equal(peakClient({ by_client: [{ most_at_once: 9, peak: minutes(1, 1.01) }, lasting] }), lasting);
});
