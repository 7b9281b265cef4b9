import assert from 'node:assert/strict';
import { test } from 'node:test';
import { breaksOf, hasLongHold, settingText, settingsOf } from '../static/js/holds/unusual.js';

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
  const row = { holds: { count: 100 }, longest: minutes(1, 4) };
  assert.ok(hasLongHold({ ...row, held_ms: 4 * 60000 }));
  assert.ok(!hasLongHold({ ...row, held_ms: 100 * 60000 }));
});
