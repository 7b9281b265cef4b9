import test from 'node:test';
import assert from 'node:assert/strict';
import { Table, compareKeys, compareNumbers, ordering, renewalNote, timed } from '../static/js/feed-rows.js';

const row = (key, more = {}) => ({
  key,
  held: true,
  token: '1',
  owner: '1',
  client: '',
  address: '',
  held_for_ms: 0,
  lease_ms: 1000,
  expires_in_ms: 1000,
  renewals: 0,
  waiters: 0,
  oldest_wait_ms: 0,
  in_progress: false,
  ...more,
});

test('keys are compared by their UTF-8 bytes', () => {
  const keys = ['', 'B', 'a', 'a\u0301', 'aa', 'é', '\uffee', '🎫', '🔑'];
  for (const a of keys) {
    for (const b of keys) {
      assert.equal(
        Math.sign(compareKeys(a, b)),
        Math.sign(Buffer.compare(Buffer.from(a), Buffer.from(b))),
        `${a} ${b}`,
      );
    }
  }
});

test('tokens above 2^53 are compared exactly', () => {
  assert.ok(compareNumbers('9007199254740993', '9007199254740992') > 0);
  assert.ok(compareNumbers('18446744073709551615', '9') > 0);
  assert.equal(compareNumbers('7', '7'), 0);
});

test('keys without a grant are last in both directions', () => {
  const rows = [
    row('free', { held: false, token: '' }),
    row('b', { token: '5' }),
    row('a', { token: '5' }),
    row('c', { token: '12' }),
  ].map((r) => timed(r, 0));
  const keys = (order) =>
    [...rows]
      .sort(ordering({ sort: 'token', order }))
      .map((r) => r.key)
      .join(' ');
  assert.equal(keys('asc'), 'a b c free');
  assert.equal(keys('desc'), 'c a b free');
});

test("rows of different frames are sorted by the server's clock", () => {
  const early = timed(row('early', { expires_in_ms: 500, held_for_ms: 100 }), 1000);
  const late = timed(row('late', { expires_in_ms: 300, held_for_ms: 900 }), 1400);
  assert.equal(early.deadline, 1500);
  assert.equal(late.deadline, 1700);
  assert.ok(ordering({ sort: 'expires_in', order: 'asc' })(early, late) < 0);
  assert.ok(ordering({ sort: 'held_for', order: 'desc' })(early, late) > 0); // late was granted earlier, at 500
});

test('a snapshot is applied after its last part', () => {
  const t = new Table();
  assert.equal(t.snapshot({ seq: 1, part: 1, parts: 2, now: 0, rows: [row('a')], total: 2, matched: 2 }), false);
  assert.equal(t.rows.size, 0);
  assert.equal(t.snapshot({ seq: 1, part: 2, parts: 2, now: 0, rows: [row('b')], total: 2, matched: 2 }), true);
  assert.deepEqual([...t.rows.keys()], ['a', 'b']);
  assert.equal(t.snapshot({ seq: 1, part: 2, parts: 2, now: 0, rows: [row('c')], total: 2, matched: 2 }), false);
});

test('a delta after a gap is rejected', () => {
  const t = new Table();
  t.snapshot({ seq: 4, part: 1, parts: 1, now: 0, rows: [row('a'), row('b')], total: 2, matched: 2 });
  assert.equal(t.delta({ seq: 6, now: 0, upserts: [], deletes: ['a'], total: 1, matched: 1 }), false);
  assert.equal(t.rows.size, 2);
  assert.equal(t.delta({ seq: 5, now: 0, upserts: [row('c')], deletes: ['a'], total: 9, matched: 2 }), true);
  assert.deepEqual([...t.rows.keys()], ['b', 'c']);
  assert.equal(t.total, 9);
});

test('half a lease without a renewal is pointed out, also before the first renewal', () => {
  for (const renewals of [0, 3]) {
    const lock = { renewals, lease_ms: 15000 };
    assert.equal(renewalNote(lock, 9900), '');
    assert.equal(renewalNote(lock, 7400), 'No renewal in the last 7.6 s');
  }
});
