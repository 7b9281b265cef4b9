import test from 'node:test';
import assert from 'node:assert/strict';
import { Feed, retryMax, retryMin, frameTimeout } from '../static/js/feed.js';

// A browser with a clock that the test controls.
function world() {
  const w = { time: 1000, sockets: [], timers: [], told: [] };
  w.feed = new Feed(
    {
      open: () => {
        const s = {
          sent: [],
          closed: false,
          send: (text) => s.sent.push(JSON.parse(text)),
          close: () => {
            s.closed = true;
          },
        };
        w.sockets.push(s);
        return s;
      },
      now: () => w.time,
      random: () => 1,
      after: (ms, f) => {
        const t = { at: w.time + ms, f };
        w.timers.push(t);
        return t;
      },
      cancel: (t) => {
        w.timers = w.timers.filter((other) => other !== t);
      },
    },
    {
      changed: () => w.told.push(w.feed?.state),
      rows: (t) => w.told.push(`rows ${[...t.rows.keys()]}`),
      event: (e) => w.told.push(`event ${e.kind}`),
      dropped: (n) => w.told.push(`dropped ${n}`),
      stats: () => {},
      ended: (reason) => w.told.push(`ended ${reason}`),
    },
  );
  w.pass = (ms) => {
    const until = w.time + ms;
    for (;;) {
      const due = w.timers.filter((t) => t.at <= until).sort((a, b) => a.at - b.at)[0];
      if (!due) break;
      w.timers = w.timers.filter((t) => t !== due);
      w.time = due.at;
      due.f();
    }
    w.time = until;
  };
  w.last = () => w.sockets[w.sockets.length - 1];
  w.say = (frame) => w.last().onmessage({ data: JSON.stringify(frame) });
  w.lose = () => w.last().onclose();
  return w;
}

const query = {
  q: '',
  match: 'substring',
  held: false,
  contended: false,
  expiring_ms: 0,
  sort: 'key',
  order: 'asc',
  offset: 0,
  limit: 10,
};
const row = (key) => ({ key, held: false, held_for_ms: 0, expires_in_ms: 0, oldest_wait_ms: 0 });
const begin = (w) => {
  w.feed.subscribe({ query, events: false, event_key: '' });
  w.feed.start();
  w.last().onopen();
  w.say({ type: 'hello', epoch: 'E', seq: 0, node: 'n1', leader: 'n1', now: 400 });
  w.say({ type: 'snapshot', seq: 1, part: 1, parts: 1, now: 400, rows: [row('a')], total: 1, matched: 1 });
};

test('it subscribes and reports rows and events', () => {
  const w = world();
  begin(w);
  assert.deepEqual(
    w.last().sent.map((f) => f.type),
    ['subscribe'],
  );
  w.say({ type: 'delta', seq: 2, now: 500, upserts: [row('b')], deletes: [], total: 2, matched: 2 });
  w.say({ type: 'event', event: { kind: 'granted' } });
  w.say({ type: 'dropped', dropped: 3 });
  assert.deepEqual(w.told.slice(-4), ['rows a', 'rows a,b', 'event granted', 'dropped 3']);
  assert.equal(w.feed.state, 'open');
});

test('the clock offset comes from the fastest frame', () => {
  const w = world();
  begin(w);
  assert.equal(w.feed.offset, 600);
  w.time += 100;
  w.say({ type: 'stats', now: 450, stats: {} }); // 50 ms late
  assert.equal(w.feed.offset, 600);
  w.say({ type: 'stats', now: 520, stats: {} });
  assert.equal(w.feed.offset, 580);
});

test('after a missing delta, it requests a new snapshot', () => {
  const w = world();
  begin(w);
  w.say({ type: 'delta', seq: 3, now: 500, upserts: [row('x')], deletes: [], total: 2, matched: 2 });
  assert.equal(w.last().sent.at(-1).type, 'subscribe');
  // The server has already sent this one.
  w.say({ type: 'delta', seq: 4, now: 500, upserts: [row('y')], deletes: [], total: 2, matched: 2 });
  assert.deepEqual([...w.feed.table.rows.keys()], ['a']);
  w.say({ type: 'snapshot', seq: 5, part: 1, parts: 1, now: 500, rows: [row('x'), row('y')], total: 2, matched: 2 });
  w.say({ type: 'delta', seq: 6, now: 500, upserts: [], deletes: ['x'], total: 1, matched: 1 });
  assert.deepEqual([...w.feed.table.rows.keys()], ['y']);
});

test('frames of the previous subscription are ignored', () => {
  const w = world();
  begin(w);
  w.feed.subscribe({ query: { ...query, q: 'z' }, events: false, event_key: '' });
  w.say({ type: 'delta', seq: 2, now: 500, upserts: [row('b')], deletes: [], total: 2, matched: 2 });
  assert.deepEqual([...w.feed.table.rows.keys()], ['a']);
  w.say({ type: 'snapshot', seq: 3, part: 1, parts: 1, now: 500, rows: [row('z')], total: 2, matched: 1 });
  w.say({ type: 'delta', seq: 4, now: 500, upserts: [row('zz')], deletes: [], total: 3, matched: 2 });
  assert.deepEqual([...w.feed.table.rows.keys()], ['z', 'zz']);
});

test('a subscription before the hello is sent', () => {
  const w = world();
  w.feed.start();
  w.last().onopen();
  w.feed.subscribe({ query, events: false, event_key: '' });
  assert.deepEqual(
    w.last().sent.map((f) => f.query?.sort),
    [undefined, 'key'],
  );
  w.say({ type: 'hello', epoch: 'E', seq: 0, node: 'n1', leader: 'n1', now: 400 });
  w.say({ type: 'snapshot', seq: 1, part: 1, parts: 1, now: 400, rows: [row('a')], total: 1, matched: 1 });
  w.say({ type: 'delta', seq: 2, now: 500, upserts: [row('b')], deletes: [], total: 2, matched: 2 });
  assert.deepEqual([...w.feed.table.rows.keys()], ['a', 'b']);
});

test('a subscription while disconnected is sent after reconnecting', () => {
  const w = world();
  begin(w);
  w.lose();
  w.feed.subscribe({ query: { ...query, q: 'z' }, events: false, event_key: '' });
  w.pass(retryMin);
  w.last().onopen();
  assert.deepEqual([w.last().sent[0].type, w.last().sent[0].query.q], ['subscribe', 'z']);
});

test('a reconnected feed resumes at the last frame', () => {
  const w = world();
  begin(w);
  w.lose();
  assert.equal(w.feed.state, 'lost');
  w.pass(retryMin);
  assert.equal(w.sockets.length, 2);
  w.last().onopen();
  assert.deepEqual(
    { type: w.last().sent[0].type, epoch: w.last().sent[0].epoch, seq: w.last().sent[0].seq },
    { type: 'resume', epoch: 'E', seq: 1 },
  );
  w.say({ type: 'hello', epoch: 'E', seq: 2, node: 'n1', leader: 'n1', now: 900 });
  w.say({ type: 'delta', seq: 2, now: 900, upserts: [row('b')], deletes: [], total: 2, matched: 2 });
  assert.deepEqual([...w.feed.table.rows.keys()], ['a', 'b']);
});

test('a new epoch clears all rows', () => {
  const w = world();
  begin(w);
  w.lose();
  w.pass(retryMin);
  w.last().onopen();
  w.say({ type: 'hello', epoch: 'F', seq: 0, node: 'n2', leader: 'n2', now: 5 });
  w.say({ type: 'snapshot', seq: 1, part: 1, parts: 1, now: 5, rows: [row('q')], total: 1, matched: 1 });
  assert.deepEqual([...w.feed.table.rows.keys()], ['q']);
});

test('the retry delay doubles up to a maximum, and is reset after a connection', () => {
  const w = world();
  begin(w);
  const pauses = [];
  for (let i = 0; i < 8; i++) {
    w.lose();
    const from = w.time,
      n = w.sockets.length;
    while (w.sockets.length === n) w.pass(retryMin / 2);
    pauses.push(w.time - from);
  }
  assert.deepEqual(pauses, [500, 1000, 2000, 4000, 8000, retryMax, retryMax, retryMax]);
  w.last().onopen();
  w.say({ type: 'hello', epoch: 'F', seq: 0, node: 'n2', leader: 'n2', now: 5 });
  w.lose();
  w.pass(retryMin);
  assert.equal(w.sockets.length, 10);
});

test('it reconnects if no frame arrives', () => {
  const w = world();
  begin(w);
  w.pass(frameTimeout);
  assert.equal(w.feed.state, 'open');
  w.pass(2000);
  assert.equal(w.feed.state, 'lost');
  assert.ok(w.sockets[0].closed);
});

test('it reports why the server closed the feed', () => {
  const w = world();
  begin(w);
  w.say({ type: 'bye', reason: 'session_ended' });
  w.lose();
  assert.ok(w.told.includes('ended session_ended'));
});

test('countdowns stay correct for days although clocks drift', () => {
  for (const drift of [0.9999, 1.0001]) {
    // browser's seconds per second of the server
    const w = world();
    begin(w);
    for (let second = 1; second <= 3 * 86400; second++) {
      w.time = 1000 + second * 1000 * drift;
      w.feed.receive({ type: 'stats', now: 400 + second * 1000, stats: {} });
    }
    const off = w.time - w.feed.offset - (400 + 3 * 86400000);
    assert.ok(Math.abs(off) < 50, `${off} ms off`);
  }
});
