import test from 'node:test';
import assert from 'node:assert/strict';
import { shortKey, shortName } from '../static/js/shorten.js';

test('a shortened key keeps both ends', () => {
  assert.equal(shortKey('search/index/shard-05', 21), 'search/index/shard-05');
  assert.equal(shortKey('search/index/shard-05', 16), 'search/…shard-05');
  assert.equal(shortKey('🎫'.repeat(12), 6), '🎫🎫…🎫🎫🎫');
});

test('a shortened name keeps what identifies its host', () => {
  assert.equal(shortName('checkout-7d9f8b6c5d-h2x4v worker.py[1]', 28), 'checkout-7…h2x4v worker.…[1]');
  assert.equal(shortName('web-3.eu-central-1.example.com report.sh[4121]', 28), 'web-3… report.sh[4121]');
  const hosts = {
    'checkout-7d9f8b6c5d-h2x4v worker.py[1]': 'h2x4v',
    'checkout-7d9f8b6c5d-h2x4v': 'h2x4v',
    'checkout-7d9f8b6c5d-h2x4v.prod.example.com worker.py[1]': 'h2x4v',
    '10.200.30.147 a-program-with-a-long-name[4121]': '.147',
  };
  for (const [name, host] of Object.entries(hosts)) {
    assert.equal(shortName(name, name.length), name);
    for (let length = 12; length < name.length; length++) {
      const short = shortName(name, length);
      assert.ok(short.length <= length && short.includes(host), `${short} for ${length} characters`);
    }
  }
});
