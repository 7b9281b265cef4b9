import test from 'node:test';
import assert from 'node:assert/strict';
import { parseTyped, typedText } from '../static/js/parts/range-input.js';

process.env.TZ = 'Europe/Berlin';
const now = Date.parse('2031-05-20T21:30:00+02:00');
const at = (time) => String(Date.parse(`2031-05-${time}+02:00`));

test('a range is read as people write it, in the zone in effect unless it names one', () => {
  for (const [text, from, to] of [
    ['21:00 to 21:03', '20T21:00', '20T21:03'],
    [' 21:00-21:03:30 ', '20T21:00', '20T21:03:30'],
    ['9:00 PM – 9:03 pm', '20T21:00', '20T21:03'],
    ['9:00 to 9:03 pm', '20T21:00', '20T21:03'],
    ['11:00 to 1:00 pm', '20T11:00', '20T13:00'],
    ['23:50 to 0:10', '19T23:50', '20T00:10'],
    ['yesterday 9:30 to 10:00', '19T09:30', '19T10:00'],
    ['19:00 to 19:03 UTC', '20T21:00', '20T21:03'],
    ['2031-05-18T10:00:00-05:00 to now', '18T17:00', '20T21:30'],
    ['2031-05-18 10:00:05 UTC', '18T11:55:05', '18T12:05:05'],
    ['last 2 hours', '20T19:30', '20T21:30'],
  ]) {
    const got = parseTyped(text, now);
    assert.deepEqual([got?.from, got?.to], [at(from), at(to)], text);
    const again = parseTyped(typedText({ from: Number(got.from), to: Number(got.to) }), now);
    assert.deepEqual(again, { from: got.from, to: got.to }, text);
  }
  assert.deepEqual(parseTyped('1d', now), { since: '24h' });
});

test('a text that names no past range is rejected', () => {
  const texts = [
    '',
    'soon',
    '25:00',
    '21:00 to',
    '21:00 to 21:00',
    '0m',
    'today 23:00',
    '2031-13-01 1:00',
    '1:00+99:00',
  ];
  for (const text of texts) assert.equal(parseTyped(text, now), undefined, text);
});
