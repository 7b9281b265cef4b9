import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meanwhileText } from '../static/js/lanes/meanwhile.js';

const hold = { client: 'app[1]', acquire: { key: 'a' }, decided: 1000, until: 9000 };
const granted = (key, at) => ({ kind: 'granted', client: 'app[1]', key, token: String(at), at_ms: at });
const released = (key, at) => ({ ...granted(key, at), kind: 'released', at_ms: at + 500, held_for_ms: 500 });

test('each other hold of the holder counts once', () => {
  const events = [granted('b', 2000), released('b', 2000), released('c', 3000)];
  assert.match(meanwhileText(hold, events), /at least 2 times, most recently c at/);
  assert.match(meanwhileText(hold, events.slice(0, 2)), /acquired b at/);
});

test('other processes, other times, timeouts and the same key do not count', () => {
  const sibling = { ...released('b', 2000), client: 'app[2]' };
  const timeout = { ...granted('b', 3000), kind: 'timeout' };
  assert.equal(
    meanwhileText(hold, [sibling, timeout, released('b', 900), released('b', 9100), released('a', 4000)]),
    '',
  );
});
