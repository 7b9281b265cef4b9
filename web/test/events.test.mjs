import test from 'node:test';
import assert from 'node:assert/strict';
import { keptPerKind, newest, wordsOf } from '../static/js/events.js';

test('frequent events do not displace rare ones', () => {
  let events = [];
  for (let second = 0; second < 60; second++) {
    const batch = [...Array(300).fill({ event: { kind: 'granted' } }), { event: { kind: 'timeout' }, second }];
    events = newest(batch.reverse().concat(events));
  }
  assert.equal(events.filter((e) => e.event.kind === 'timeout').length, 60);
  assert.equal(events[0].second, 59);
  assert.equal(events.length, keptPerKind + 60);
});

test('an event of an older leader has only its kind', () => {
  assert.deepEqual(wordsOf({ kind: 'node_down', client: 'b' }), { title: 'node down', text: '' });
});
