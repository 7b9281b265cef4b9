import test from 'node:test';
import assert from 'node:assert/strict';
import { axisLabels, moment } from '../static/js/format.js';
import { ticks } from '../static/js/past.js';
import { resolve } from '../static/js/parts/time-resolve.js';
import { readTime } from '../static/js/parts/time-text.js';
import { showUTC, wallTime, zoneName } from '../static/js/zone.js';

process.env.TZ = 'Asia/Kathmandu'; // 5:45 ahead of UTC

const evening = new Date('2030-12-31T20:00:00Z');
const later = new Date('2031-01-01T01:00:00Z');

test('the switch changes the time, the day and the year', () => {
  showUTC(false);
  assert.equal(moment(evening, later), '01:45:00');
  showUTC(true);
  assert.equal(moment(evening, later), '31 Dec 2030, 20:00');
  assert.equal(zoneName(), 'UTC');
});

test('an axis has round times in both zones', () => {
  const labels = () => axisLabels(ticks(evening.getTime(), later.getTime(), 3));
  showUTC(false);
  assert.deepEqual(labels(), ['02:00', '04:00', '06:00']);
  showUTC(true);
  assert.deepEqual(labels(), ['20:00', '22:00', '1 Jan']);
});

test('a typed time is read in the zone in which it is shown', () => {
  for (const on of [false, true]) {
    showUTC(on);
    assert.equal(resolve(readTime(wallTime(evening)), later.getTime()), evening.getTime());
  }
});
