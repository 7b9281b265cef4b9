import test from 'node:test';
import assert from 'node:assert/strict';
import { scales } from '../static/js/parts/scale.js';

test('an axis reaches the highest value, and names round values with their unit', () => {
  for (const [kind, most, want] of [
    ['count', 0, '2, 1'],
    ['count', 1234, '2,000, 1,000'],
    ['perSecond', 0.003, '0.004/s, 0.002/s'],
    ['perSecond', 41, '60/s, 30/s'],
    ['share', 0.07, '8 %, 4 %'],
    ['share', 1, '100 %, 50 %'],
    ['duration', 0, '1 ms, 0.5 ms'],
    ['duration', 2600, '4 s, 2 s'],
    ['duration', 200000, '4 min, 2 min'],
  ]) {
    const { top, label } = scales[kind](most);
    assert.ok(top >= most);
    assert.equal(`${label(top)}, ${label(top / 2)}`.replaceAll('\u00a0', ' '), want);
  }
});
