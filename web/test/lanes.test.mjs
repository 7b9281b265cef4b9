import assert from 'node:assert/strict';
import { test } from 'node:test';
import { incidentOf, pastEvent } from '../static/js/history/entry.js';
import {
  axisOf,
  barsOf,
  futureOf,
  labelsThatFit,
  lanesOf,
  mostLanes,
  spansOf,
  turnAt,
} from '../static/js/lanes/layout.js';
import { mostTurns, Recording } from '../static/js/lanes/recording.js';
import { frozen, scenesOf, stateLife } from '../static/js/lanes/scene.js';

const event = (kind, at_ms, fields = {}) => pastEvent({ kind, at_ms, key: 'k', client: 'web[1]', ...fields });
const holder = (token, held_for_ms, fields = {}) => ({
  key: 'k',
  client: 'web[1]',
  token,
  held_for_ms,
  lease_ms: 5000,
  expires_in_ms: 4000,
  ...fields,
});
const state = ({ holders = [], queue = [], grants = [] } = {}) => ({ row: {}, holders, queue, grants });

/** Returns a recording of a free key that was opened at a time. */
function opened(now) {
  const recording = new Recording('k');
  recording.startLive(now);
  recording.addState(state(), now);
  return recording;
}

const spans = (recording, now) => recording.all().map((turn) => spansOf(turn, recording.isOngoing(turn), now));
const lanes = (recording, from, to) => lanesOf(recording.all(), (turn) => recording.isOngoing(turn), from, to);

/** Returns the scene of the last minute. */
function sceneOf(recording, now, stored = null) {
  const range = { since: '1m', from: now - 60000, to: now, at: 0 };
  return scenesOf(recording)({ range, stored, outages: [] }, now);
}
const drawn = (scene) => scene.lanes.flatMap((lane) => lane.turns).map(scene.spans);

/** Returns a recording whose last state, at 102000, has a holder since 101000 and a waiter since 101500. */
function contended() {
  const recording = opened(100000);
  const queue = [{ id: 'a', client: 'web[2]', address: 'h:1', waited_ms: 500 }];
  recording.addState(state({ holders: [holder('7', 1000, { expires_in_ms: 60000 })], queue }), 102000);
  return recording;
}

test('a hold is one bar, whichever sources report it and in whatever order', () => {
  const granted = event('granted', 2000, { token: '7', waited_ms: 500 });
  const released = event('released', 3000, { token: '7', held_for_ms: 1000 });
  const steps = [
    (r) => r.addLive(granted),
    (r) => r.addLive(released),
    (r) => r.addStored([released, granted]),
    (r) => r.addState(state({ holders: [holder('7', 500)] }), 2500),
  ];
  for (const order of ['0123', '3210', '1032', '2301', '0312', '13']) {
    const recording = opened(1000);
    for (const i of order) steps[i](recording);
    const waitsFrom = order === '13' ? 2000 : 1500; // only the grant says how long it waited
    assert.deepEqual(spans(recording, 9000), [{ wait: [waitsFrom, 2000], hold: [2000, 3000] }], order);
  }
});

test('a hold that has lasted through an outage begins where the history says', () => {
  const recording = opened(80000);
  recording.addState(state({ holders: [holder('7', 15000)] }), 80000);
  recording.addStored([event('granted', 5000, { token: '7' })]);
  recording.addState(state({ holders: [holder('7', 16000)] }), 81000);
  assert.deepEqual(spans(recording, 81000)[0].hold, [5000, 81000]);
});

test('the lease reaches into the future, and jumps forward at a renewal', () => {
  const recording = opened(1000);
  recording.addState(state({ holders: [holder('7', 1000)] }), 3000);
  assert.deepEqual(spans(recording, 3500)[0].lease, [3500, 7000]);

  recording.addLive(event('renewed', 4000, { token: '7' }));
  recording.addState(state({ holders: [holder('7', 2100, { expires_in_ms: 4900 })] }), 4100);
  assert.deepEqual(spans(recording, 4200)[0], { wait: [2000, 2000], hold: [2000, 4200], lease: [4200, 9000] });
  assert.deepEqual(recording.all()[0].renewals, [4000]);
  assert.deepEqual(spans(recording, 20000)[0].hold, [2000, 9000], 'a hold never outlasts its lease');
});

test('dropped releases never show two holders of an exclusive lock', () => {
  const recording = opened(1000);
  recording.addLive(event('granted', 2000, { token: '7' }));
  recording.addLive(event('granted', 3000, { token: '8' }));
  const [first, second] = spans(recording, 4000);
  assert.deepEqual([first.hold, first.isEndUnknown, second.hold], [undefined, true, [3000, 4000]]);

  recording.addState(state({ holders: [holder('7', 500)] }), 2500); // a slow answer
  assert.equal(recording.holding.size, 1);
  recording.addState(state({ holders: [holder('12', 100)] }), 5000);
  recording.addLive(event('granted', 4000, { token: '9' })); // a late event
  assert.deepEqual(
    [...recording.holding].map((turn) => turn.token),
    ['12'],
  );
});

test('a waiter leaves the queue as soon as its grant arrives', () => {
  const recording = opened(1000);
  const waiter = (id, waited_ms) => ({ id, client: 'web[1]', address: 'h:1', waited_ms });
  recording.addState(state({ queue: [waiter('a', 900), waiter('b', 200)] }), 2000);
  recording.addLive(event('granted', 2100, { token: '7', address: 'h:1', waited_ms: 1003 }));
  assert.deepEqual(
    recording.all().map((turn) => turn.id),
    ['granted-7', 'waiting-b'],
  );
});

test('the holders of a semaphore hold it together', () => {
  const recording = opened(1000);
  recording.addLive(event('granted', 2000, { token: '7', slots: 3 }));
  recording.addLive(event('granted', 3000, { token: '8', slots: 3 }));
  assert.equal(lanes(recording, 0, 4000)[0].holding, 2);
});

test('a wait that gave up is drawn once, although the feed and the history both have it', () => {
  const recording = opened(1000);
  recording.addGap(5000, 6000);
  recording.addLive(event('timeout', 3000, { waited_ms: 700 }));
  recording.addStored([900, 3001, 5500].map((at) => event('timeout', at, { waited_ms: 700 })));
  assert.deepEqual(
    recording.all().map((turn) => turn.decided),
    [3000, 900, 5500],
  );
});

test('the past is hatched where the journal has a gap', () => {
  const stored = { now_ms: 100000, complete_since_ms: 100000, events: [] };
  const gaps = [{ from_ms: 70000, to_ms: 72000 }];
  assert.deepEqual(sceneOf(opened(100000), 101000, { ...stored, gaps }).gaps, [[70000, 72000]]);
});

test('an expiry that was seen live gets its overlap later, and a growing tally counts once', () => {
  const recording = opened(100000);
  const expired = event('expired', 101000, { token: '7', held_for_ms: 500 });
  recording.addLive(expired);
  for (const count of [5, 9]) {
    const tries = event('failed_tries', 100000 + count, { id: 'tries-1', tries: { count, from_ms: 99000 } });
    recording.addStored([tries, { ...expired, late: { at_ms: 103000, overlap: { token: '8' } } }]);
  }
  const scene = sceneOf(recording, 104000);
  assert.deepEqual(scene.overlaps, [[101000, 103000]]);
  assert.equal(scene.lanes[0].failedTries, 9);
});

test('dropped events are counted, and their time is a gap', () => {
  const recording = opened(1000);
  for (const now of [2000, 2150, 9000]) recording.addDropped(40, now - 250, now);
  assert.equal(recording.dropped, 120);
  assert.deepEqual(recording.gaps, [
    { from: 1750, to: 2150 },
    { from: 8750, to: 9000 },
  ]);
});

test('a full recording forgets its oldest turns, keeps its holders, and admits the loss', () => {
  const recording = opened(1);
  recording.addLive(event('granted', 2, { token: 'first', slots: 2 }));
  for (let i = 0; i < 2 * mostTurns; i++) {
    recording.addLive(event('released', 10 + i, { token: String(i), held_for_ms: 1, slots: 2 }));
  }
  const [held, oldest] = recording.all();
  assert.ok(recording.turns.size <= mostTurns);
  assert.equal(held.token, 'first');
  assert.equal(oldest.until, recording.completeFrom + 1);
});

test('clients share lanes only when there are too many, and the slow holder keeps its own', () => {
  const lanesFor = (clients) => {
    const recording = opened(1);
    for (const [i, client] of clients.entries()) {
      const held_for_ms = client.startsWith('z-slow') ? 900 : 5;
      recording.addLive(event('released', 1000, { token: String(i), client, held_for_ms }));
    }
    return lanes(recording, 0, 2000).map((lane) => `${lane.name}:${lane.clients}`);
  };
  const many = (name) => Array.from({ length: 30 }, (_, i) => name(i));

  assert.deepEqual(lanesFor(['web[10]', 'web[9]']), ['web[9]:1', 'web[10]:1']);
  assert.deepEqual(lanesFor([...many((i) => `web[${i}]`), 'z-slow[1]']), ['web:30', 'z-slow:1']);
  const crowded = lanesFor([...many((i) => `web-${i}[1]`), 'z-slow[1]']);
  assert.equal(crowded.length, mostLanes);
  assert.deepEqual(crowded.slice(-2), ['z-slow:1', ':22']);
});

test('the number of bars depends on the width, not on the number of holds', () => {
  const scale = { from: 0, to: 60000, width: 600 };
  const holds = Array.from({ length: 20000 }, (_, i) => [3 * i, 3 * i + 1]);
  assert.equal(barsOf(scale, holds).length, 200, 'short holds stay apart');
  const waits = holds.map(([from]) => [from, from + 5000]);
  assert.deepEqual(barsOf(scale, waits), [[0, 600]]);
  assert.deepEqual(
    barsOf(scale, [
      [30000, 30001],
      [-5000, 6000],
      [70000, 80000],
    ]),
    [
      [0, 60],
      [300, 303],
    ],
  );
});

test('a pointer hits a hold rather than a wait, and nothing that is out of reach', () => {
  const recording = opened(1);
  recording.addLive(event('released', 2000, { token: '7', held_for_ms: 1000 }));
  recording.addLive(event('timeout', 3000, { waited_ms: 2500 }));
  const at = (time) => turnAt(recording.all(), (turn) => spansOf(turn, false, 9000), time, 100)?.acquire.kind;
  assert.deepEqual([700, 1500, 3050, 3200].map(at), ['timeout', 'granted', 'timeout', undefined]);
});

test('the axis has round times, and the future has room for a lease that fits', () => {
  assert.deepEqual(axisOf({ from: 1500, to: 61500, width: 360 }), [15000, 30000, 45000, 60000]);
  assert.deepEqual(
    [[], [20], [250], [250, 30]].map((leases) => futureOf(60000, leases)),
    [12000, 22000, 12000, 33000],
  );
});

test('nothing grows while the feed is down, not even in a paused picture', () => {
  const recording = contended();
  assert.deepEqual(drawn(sceneOf(recording, 103000))[1].wait, [101500, 103000]);
  recording.stopLive(102500);
  const scene = sceneOf(recording, 104000);
  for (const [held, waiting] of [drawn(scene), drawn(frozen(scene))]) {
    assert.deepEqual([held.hold[1], waiting.wait[1]], [102000, 102000]);
  }
});

test('without news of the key, nobody is said to hold it or to wait, although the feed is up', () => {
  const recording = contended();
  const range = { since: '1m', from: 0, to: 60000, at: 0 };
  const sceneAt = scenesOf(recording);
  const counts = (scene) => scene.lanes.map((lane) => lane.holding + lane.waiting);
  assert.deepEqual(counts(sceneAt({ range, stored: null, outages: [] }, 102000 + stateLife)), [1, 1]);

  const scene = sceneAt({ range, stored: null, outages: [] }, 120000);
  assert.deepEqual(counts(scene), [0, 0]);
  assert.deepEqual(drawn(scene), [
    { wait: [101000, 101000], hold: [101000, 102000], isEndUnknown: true },
    { wait: [101500, 102000] },
  ]);
  assert.deepEqual(scene.gaps, [[102000, 120000]]);
});

test('a time without the feed is a gap from its start, although the state still arrives', () => {
  const recording = opened(100000);
  recording.stopLive(101000);
  recording.addState(state(), 110000);
  recording.addStored([event('timeout', 105000, { waited_ms: 700 })]);
  assert.deepEqual(sceneOf(recording, 110500).gaps, [[101000, 110500]]);
  assert.equal(recording.all().length, 1, 'the history supplies what the feed has missed');
  recording.startLive(111000);
  assert.deepEqual(sceneOf(recording, 112000).gaps, [[101000, 111000]]);

  const neverLive = new Recording('k');
  neverLive.addState(state(), 100000);
  assert.deepEqual(sceneOf(neverLive, 101000).gaps, [[100000, 101000]]);
});

test('stored events that are not loaded leave a gap, even if the key had few holders', () => {
  const stored = {
    now_ms: 100000,
    complete_since_ms: 100000,
    next: '1',
    events: [event('timeout', 90000)],
  };
  assert.deepEqual(sceneOf(opened(100000), 101000, stored).gaps, [[0, 90000]]);
  assert.deepEqual(sceneOf(opened(100000), 101000, { ...stored, next: '' }).gaps, []);
});

test('a server that restarts without its history does not cut off what the page has seen', () => {
  const recording = opened(100000);
  recording.addBeginning({ nothing_lost: true, now_ms: 100000, complete_since_ms: 20000 });
  recording.addBeginning({ nothing_lost: true, now_ms: 130000, complete_since_ms: 1000 });
  assert.equal(sceneOf(recording, 130000).from, 80000);
});

test('a new leader whose clock is behind still replaces the holder', () => {
  const recording = contended();
  recording.addState(state({ holders: [holder('8', 100)] }), 90000);
  assert.deepEqual(
    [...recording.holding].map((turn) => turn.token),
    ['8'],
  );
});

test('an exclusive grant replaces shared holders whose releases were dropped, and the other way round', () => {
  const recording = opened(1000);
  const holdersAfter = (at, token, slots) => {
    recording.addLive(event('granted', at, { token, slots }));
    return [...recording.holding].map((turn) => turn.token);
  };
  assert.deepEqual(holdersAfter(2000, '7', 3), ['7']);
  assert.deepEqual(holdersAfter(3000, '8'), ['8']);
  assert.deepEqual(holdersAfter(4000, '9', 3), ['9']);
});

test('a range has the lanes of the clients that still hold or wait, and not of those that were done before', () => {
  const recording = contended();
  recording.addLive(event('released', 100500, { token: '6', client: 'done[3]', held_for_ms: 100 }));
  assert.deepEqual(
    lanes(recording, 102500, 103000).map((lane) => lane.name),
    ['web[1]', 'web[2]'],
  );
});

test('the picture zooms to the holds of a free key, and follows the present while the key is in use', () => {
  const recording = new Recording('k');
  const events = [event('released', 5009000, { token: '1', held_for_ms: 500 })];
  recording.addRange(events);
  const shown = (now, fits) => {
    const range = { since: '1h', from: now - 3600000, to: now, at: 0 };
    const { from, to } = scenesOf(recording)({ range, stored: { events, next: '' }, outages: [], fits }, now);
    return [from, to];
  };
  assert.deepEqual(shown(5250000, true), [5007500, 5010000]);
  assert.deepEqual(shown(5010000, true), [5000000, 5012000]);
  assert.equal(shown(5250000, false)[0], 1650000);
});

test('live events never push out the stored events of the range', () => {
  const recording = new Recording('k');
  recording.addRange([event('expired', 1000, { token: '1' })]);
  for (let i = 2; i < mostTurns + 10; i++) recording.addLive(event('released', 1000 + i, { token: String(i) }));
  assert.ok(recording.turns.has('granted-1') && !recording.turns.has('granted-2'));
});

test('an incident is the wait or the hold of its event, and a pile-up is only its waits', () => {
  assert.deepEqual(incidentOf(event('timeout', 9000, { waited_ms: 1000 })), [8000, 9000]);
  assert.deepEqual(incidentOf(event('expired', 9000, { held_for_ms: 2000, late: { at_ms: 9500 } })), [7000, 9500]);
  assert.deepEqual(incidentOf(event('pile_up', 9000, { held_for_ms: 8000, pile_up: { from_ms: 6000 } })), [6000, 9000]);
});

test('a label gives way only to an earlier one that is shown', () => {
  assert.deepEqual(labelsThatFit([300, 240, 180], 100), [true, false, true]);
});
