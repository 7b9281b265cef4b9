import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memberStepsOf, stepsOf } from '../static/js/settings/commands.js';
import { partsOf } from '../static/js/settings/words.js';

/** @param {Parameters<typeof stepsOf>} args */
const commands = (...args) => stepsOf(...args).map((step) => step.text);

test('a cluster that refuses apply gets neither a pull nor --apply', () => {
  const remove = 'ticketing generate remove-client BUNDLE web';
  assert.deepEqual(commands('apply', 'remove-client', 'web'), ['ticketing generate pull BUNDLE', `${remove} --apply`]);
  assert.deepEqual(commands('install', 'remove-client', 'web'), [remove]);
  assert.deepEqual(
    memberStepsOf('install').map((step) => step.text),
    ['ticketing generate add-node BUNDLE --id NEW --host HOST'],
  );
});

test('the end of a rotation leaves time to hand out the new token', () => {
  assert.equal(
    commands('apply', 'finish-rotation', 'web').at(-1),
    'ticketing generate rotate-token BUNDLE web --finish',
  );
});

test('a command that may sign a certificate says when it needs the CA keys', () => {
  assert.match(stepsOf('apply', 'add-client', 'web')[1].says, /--ca-keys/);
  assert.match(stepsOf('install', 'renew', '')[0].says, /--ca-keys/);
});

test('a name stays one word in a shell', () => {
  assert.equal(
    commands('files', 'remove-user', "o'neil$")[0],
    "ticketing admin credential remove 'o'\\''neil$' --file FILE",
  );
});

test('a preview puts tables into words, and keeps what it cannot read', () => {
  const words = (/** @type {string} */ line) => Object.values(partsOf(line)).join('|');
  assert.equal(
    words('change   settings.namespace "a/" = {"clients":[],"prefix":"a/"}'),
    'change|namespace "a/"|clients: none',
  );
  assert.equal(words('REVOKE   client token web'), 'revoke|client token web|');
  assert.equal(words('change   x = {cut}'), 'change|x = {cut}|');
});
