import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  firstParts,
  isRecorded,
  keptToOneKey,
  peakClient,
  settingText,
  settingsOf,
} from '../static/js/holds/unusual.js';

const minutes = (from, to) => ({ from_ms: from * 60000, to_ms: to * 60000 });
const hour = minutes(0, 60);

test('a setting is shared only if one value is known for all requests', () => {
  const setting = (name, value) => ({ name, value, seen: hour });
  const settings = [setting('slots', 0), setting('slots', 20), setting('lease', 1)];
  assert.deepEqual(settingsOf({ settings }).differing.map(settingText), ['exclusive', '20 slots']);
  assert.deepEqual(settingsOf({ settings: [setting('wait', 0)] }).common, []);
});

test('the clients and keys that were held longest are shown first', () => {
  assert.deepEqual(firstParts([{ held_ms: 1 }, { held_ms: 9 }, { held_ms: 5 }], 2), [{ held_ms: 9 }, { held_ms: 5 }]);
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
