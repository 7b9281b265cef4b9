import assert from 'node:assert/strict';
import test from 'node:test';
import { automaticSpan, maxAutomatic, maySignInAutomatically } from '../static/js/signin/automatic.js';

const now = 10 * automaticSpan;
const trip = { page: '', unfinished: false, automatic: [] };
const may = (facts) => maySignInAutomatically({ choice: 'on', invited: false, trip, now, ...facts });

test('only a user of the provider is sent there without a click', () => {
  assert.equal(may({}), true);
  assert.equal(may({ choice: '' }), false);
  assert.equal(may({ choice: '', invited: true }), true);
});

test('nothing undoes a sign-out', () => {
  assert.equal(may({ choice: 'off' }), false);
  assert.equal(may({ choice: 'off', invited: true }), false);
});

test('a failed sign-in is not repeated, nor one that the tab could not remember', () => {
  assert.equal(may({ trip: { ...trip, unfinished: true } }), false);
  assert.equal(may({ trip: null }), false);
});

test('sessions that end at once cause no loop', () => {
  const after = (times, age) => ({ trip: { ...trip, automatic: Array(times).fill(now - age) } });
  assert.equal(may(after(maxAutomatic - 1, 1000)), true);
  assert.equal(may(after(maxAutomatic, 1000)), false);
  assert.equal(may(after(maxAutomatic, automaticSpan)), true);
});
