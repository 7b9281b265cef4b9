import test from 'node:test';
import assert from 'node:assert/strict';
import { guessesIn, isAboutKey, looseSearches, matches, searchText, spelledAsIn } from '../static/js/parts/match.js';

test('a filter matches any part in any case, and only a star is special', () => {
  for (const q of ['', 'ORDER', 'shop/*:42', '*']) assert.ok(matches(q, undefined, 'shop/Order:42'), q);
  for (const q of ['42*shop', 'shop.order', '(']) assert.ok(!matches(q, 'shop/Order:42'), q);
});

test('a search takes its case from the keys that it found', () => {
  assert.equal(spelledAsIn(['Manifest:TRL-4433'], 'manifest:*trl*'), 'Manifest:*TRL*');
  assert.equal(spelledAsIn(['TRL-1', 'trl-2'], 'trl'), 'trl');
  assert.equal(spelledAsIn([], 'trl'), 'trl');
});

test('a key is found by the name that key_for got, or as a message quotes it', () => {
  assert.ok(matches('nightly import', 'Nightly_Import~0a1b'));
  const pasted = ['"a:1"', " 'a:1' ", '`a:1`', '“a:1”', 'key="a:1"', `can't get the lock "a:1": timed out`, ' a:1'];
  for (const text of pasted) assert.equal(searchText(text), 'a:1', text);
  assert.equal(searchText(String.raw`"a\"b\\c"`), 'a"b\\c');
  for (const text of ["o'neil's", '{"id":1}', '"']) assert.equal(searchText(text), text);
  assert.equal(searchText('€'.repeat(50)), '€'.repeat(42));
});

test('the key of a log line is searched for, in text and in JSON', () => {
  for (const line of [
    'key=order:4711',
    '"key":"order:4711",',
    'time=2027-01-04T19:55:56.731+01:00 level=WARN msg="job run failed" key=order:4711 client="vm false[26964]"',
    '{"time":"2027-01-04T18:55:56.731Z","level":"WARN","msg":"job run failed","key":"order:4711","exit_code":1}',
    'ticketing run: acquire "order:4711" (wait 0s, lease 15s) at 127.0.0.1:5225 after 240µs: timeout',
  ]) {
    assert.equal(searchText(line), 'order:4711', line);
  }
  assert.equal(searchText(String.raw`msg="job run failed" key="a=\"b\""`), 'a="b"');
});

test('the names in other lines are among the guesses, before the words of the message', () => {
  const trace = 'e5fc9e178960e8c953543d8a6e716398';
  for (const [line, ...first] of [
    ['order:4711,', 'order:4711'],
    [`level=WARN msg="export failed" trace_id=${trace}`, trace],
    [`"trace_id":"${trace}"}`, trace],
    ['"client":"web-1 shop[7]"', 'web-1', 'web-1 shop'],
    ['19:55:48.646  granted   order:4711  token 1799088948635555  vm sleep[25941] @ 127.0.0.1:56232', 'order:4711'],
    ['19:55:56  expired  deploy      vm ticketing-start[26956]', 'expired', 'deploy', 'vm', 'vm ticketing-start'],
    ['now       Job failed: backup, 1 run', 'now', 'Job', 'failed', 'backup'],
  ]) {
    assert.deepEqual(guessesIn(line).slice(0, first.length), first, line);
  }
  for (const name of ['order:4711', 'backup', '']) assert.deepEqual(guessesIn(name), []);
  assert.equal(guessesIn(Array.from({ length: 99 }, (_, i) => `k${i}`).join(' ')).length, 8);
});

test('a name as people write it is searched by its words, but a name alone or a whole line is not', () => {
  assert.deepEqual(looseSearches('#4711'), ['4711']);
  for (const text of ['order 4711', ' order #4711'])
    assert.deepEqual(looseSearches(text), ['*order?4711', '*order*4711*']);
  for (const text of ['', '#', 'order:4711', 'the job failed with exit code 1'])
    assert.deepEqual(looseSearches(text), []);
});

test('a key with a wildcard has only its own problems', () => {
  assert.equal(isAboutKey(['report'], 're*'), false);
  assert.equal(isAboutKey(['report:*'], 're*'), false);
  assert.equal(isAboutKey(['red'], 're?'), false);
  assert.equal(isAboutKey(['report', 're*'], 're*'), true);
  assert.equal(isAboutKey(['order:*'], 'order:1?'), true);
  assert.equal(isAboutKey(undefined, 're*'), true);
  assert.equal(isAboutKey(['stock'], 'report'), true); // the server knows more keys than a row names
});
