import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingText, settingsOf } from '../static/js/holds/settings.js';

const minutes = (from, to) => ({ from_ms: from * 60000, to_ms: to * 60000 });
const hour = minutes(0, 60);

test('a setting is shared only if one value is known for all requests', () => {
  const setting = (name, value) => ({ name, value, seen: hour });
  const settings = [setting('slots', 0), setting('slots', 20), setting('lease', 1)];
  assert.deepEqual(settingsOf({ settings }).differing.map(settingText), ['exclusive', '20 slots']);
  assert.deepEqual(settingsOf({ settings: [setting('wait', 0)] }).common, []);
});
