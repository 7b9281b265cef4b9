import test from 'node:test';
import assert from 'node:assert/strict';
import { chosenRange, parseRange, rangeParams, shifted } from '../static/js/parts/range.js';

const now = Date.UTC(2031, 4, 20, 12);
const hour = 3600000;
const parse = (text) => parseRange(new URLSearchParams(text), now);

test('an address names a range by its ends, by a time in it, or by its length', () => {
  assert.deepEqual(parse('from=1000&to=5000&since=7d'), { since: '', from: 1000, to: 5000, at: 0 });
  assert.deepEqual(parse(`at=${hour}`), { since: '', from: 0.75 * hour, to: 1.25 * hour, at: hour });
  assert.deepEqual(parse('since=24h'), { since: '24h', from: now - 24 * hour, to: now, at: 0 });
});

test('an invalid range is the default one', () => {
  for (const text of ['', 'since=constructor', 'from=5&to=5', 'from=x&to=9', 'at=-1', 'at=1e99', 'to=7']) {
    assert.deepEqual(rangeParams(parse(text)), { since: '1h' }, text);
  }
});

test('a range moves by its length, and follows the present again when it gets there', () => {
  const earlier = shifted(parse('since=1h'), -1, now);
  assert.deepEqual(earlier, { from: String(now - 2 * hour), to: String(now - hour) });
  assert.deepEqual(shifted(parse(earlier), 1, now + 5000), { since: '1h' });
  assert.deepEqual(shifted(parse({ from: now - 7000, to: now - 2000 }), 1, now), {
    from: String(now - 5000),
    to: String(now),
  });
});

test('links keep a range only if the user chose it', () => {
  const kept = (text) => chosenRange(new URLSearchParams(text));
  assert.deepEqual(kept('since=1h&q=x'), { since: '1h' });
  assert.deepEqual(kept('from=1000&to=5000&at=2000'), { from: '1000', to: '5000' });
  assert.deepEqual(kept(`at=${hour}`), { from: String(0.75 * hour), to: String(1.25 * hour) });
  assert.deepEqual([kept(''), kept('since=never')], [{}, {}]);
});
