import test from 'node:test';
import assert from 'node:assert/strict';
import {
  bytes,
  duration,
  fine,
  keyParts,
  keyText,
  moment,
  rate,
  times,
  whoText,
  splitAtCode,
  splitAtQuantities,
} from '../static/js/format.js';

test('durations', () => {
  const cases = [
    [-5, '0 s'],
    [0, '0 ms'],
    [999, '999 ms'],
    [1000, '1.0 s'],
    [9949, '9.9 s'],
    [17499, '17 s'],
    [17500, '18 s'],
    [59000, '59 s'],
    [119499, '119 s'],
    [119999, '2 min 00 s'],
    [179600, '3 min 00 s'],
    [120000, '2 min 00 s'],
    [3599000, '59 min 59 s'],
    [7200000, '2 h 00 min'],
    [200000000, '2 d 7 h'],
  ];
  for (const [ms, want] of cases) assert.equal(duration(ms), want);
  assert.equal(fine(0.05), '50 µs');
  assert.equal(fine(12.3456), '12.35 ms');
  assert.equal(fine(2500), '2.5 s');
});

test('numbers', () => {
  assert.equal(rate(0), '0');
  assert.equal(rate(0.25), '0.3');
  assert.equal(rate(12345.6), '12,346');
  assert.equal(bytes(1023), '1023 B');
  assert.equal(bytes(1536), '1.5 KiB');
  assert.equal(bytes(5 * 1024 ** 3), '5.0 GiB');
});

test('invisible and direction-changing characters in keys are escaped', () => {
  const cases = [
    ['order-42', 'order-42'],
    ['<script>alert(1)</script>', '<script>alert(1)</script>'],
    ['a\rb', 'a\\rb'],
    ['\u202egnp', '\\u{202e}gnp'],
    ['e\u0301', 'e\\u{301}'],
    ['\u0000\u007f', '\\x00\\x7f'],
    ['🎫', '🎫'],
    ['a\u200bb', 'a\\u{200b}b'],
    ['👩‍🚒', '👩\\u{200d}🚒'],
    ['日本', '日本'],
    ['\u00a0', '\\xa0'],
    ['a\u2800b', 'a\\u{2800}b'],
    ['a\u3164b', 'a\\u{3164}b'],
    ['ร้านค้า', 'ร้านค้า'],
    ['हिन्दी', 'हिन्दी'],
  ];
  for (const [key, want] of cases) assert.equal(keyText(key), want);
  assert.deepEqual(keyParts('a\r\rb'), [
    { text: 'a', escape: false },
    { text: '\\r\\r', escape: true },
    { text: 'b', escape: false },
  ]);
  const long = '\u202e'.repeat(42);
  assert.equal(keyText(long), '\\u{202e}'.repeat(42));
});

test('clients', () => {
  assert.equal(whoText({ client: 'web', address: 'h:1' }), 'web @ h:1');
  assert.equal(whoText({ address: 'h:1' }), 'h:1');
  assert.equal(whoText({}), 'unknown');
  assert.equal(
    whoText({ client: 'web-3 report.sh[4121]\u202e', address: 'h:1' }),
    'web-3 report.sh[4121]\\u{202e} @ h:1',
  );
});

test('a time has its date if it is not today, and its year if it is not this year', () => {
  const now = new Date(2031, 4, 20, 12, 0, 0);
  assert.equal(moment(new Date(2031, 4, 20, 3, 4, 5), now), '03:04:05');
  assert.equal(moment(new Date(2031, 1, 3, 3, 4, 5), now), '3 Feb, 03:04');
  assert.equal(moment(new Date(2030, 11, 31, 23, 4, 5), now), '31 Dec 2030, 23:04');
});

test('number of times', () => {
  assert.deepEqual([0, 1, 1592000].map(times), ['never', 'once', '1,592,000 times']);
});

test('a number stays with its unit', () => {
  assert.deepEqual(splitAtQuantities('3 slots for 1.5 s.'), ['3 slots for ', '1.5 s', '.']);
  assert.deepEqual(splitAtQuantities(`db-2 ${'long-'.repeat(5)}`), ['', 'db-2', ` ${'long-'.repeat(5)}`]);
});

test('advice is split at its commands and settings, and a key keeps its last character', () => {
  const code = (/** @type {string} */ text) => splitAtCode(text).filter((_, i) => i % 2);
  assert.deepEqual(code('Raise max_waiters, or find the key: ticketing locks list --contended'), [
    'max_waiters',
    'ticketing locks list --contended',
  ]);
  assert.deepEqual(code('Restore it: ticketing snapshot restore FILE. That ends all locks.'), [
    'ticketing snapshot restore FILE',
  ]);
  assert.deepEqual(code("Stop it: ticketing locks stop --reason 'a. B, c' end."), [
    "ticketing locks stop --reason 'a. B, c' end.",
  ]);
  assert.deepEqual(code('Run ticketing apply again, or ticketing generate pull BUNDLE --prefer NODE, and wait.'), [
    'ticketing apply',
    'ticketing generate pull BUNDLE --prefer NODE',
  ]);
  assert.deepEqual(code('Ticketing is down.'), []);
});
