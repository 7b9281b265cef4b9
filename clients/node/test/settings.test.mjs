import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Locks } from 'ticketing-locks';

test('the local server is the default only if nothing names another one', () => {
  process.env = {};
  assert.match(new Locks().client.servers.urls.join(), /^http:\/\/127.0.0.1:5227\/?$/);
  const unset = [{ urls: [] }, { urls: undefined }, { clientFile: undefined }, { clientFile: '' }];
  for (const options of [...unset, '', new URL('https://locks.invalid'), Promise.resolve({})]) {
    assert.throws(() => new Locks(options), /no server/);
  }
  process.env.TICKETING_ADDR = 'locks.invalid:5225';
  assert.throws(() => new Locks(), /TICKETING_URL/);
});
