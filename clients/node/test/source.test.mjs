// The line that acquired a lock.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInThisContext } from 'node:vm';
import { Locks, SERVERS } from '../dist/locks.js';
import { keepAlive, now } from '../dist/time.js';

/** Runs a call in line 2 of a file, and returns the source in its first renewal. */
async function wholeSourceOf(call, filename) {
  let onRenewal;
  const renewal = new Promise((resolve) => (onRenewal = resolve));
  async function send({ operation, headers }) {
    if (operation === 'renew') onRenewal(headers);
    const valid_ms = operation === 'acquire' ? 9000 : 60_000; // the first renewal is due at once
    return { code: 'ok', message: '', body: { token: '1', valid_ms }, sent: now() };
  }
  const locks = new Locks({ [SERVERS]: { urls: ['fake'], send } });
  await runInThisContext(`(locks, work) =>\n${call}`, { filename })(locks, () => renewal);
  return (await renewal)['Ticketing-Source'];
}

async function sourceOf(call, filename) {
  return (await wholeSourceOf(call, filename))?.split('%20from%20')[0];
}

test('each form names the line of its caller', async () => {
  const limit = Error.stackTraceLimit;
  for (const call of ['hold("k", work)', 'hold("k", {}, work)', 'scheduled("k", { everyCall: true }, work)\n()']) {
    assert.equal(await sourceOf(`locks.${call}`, '/srv/orders.js'), 'orders.js%3A2');
  }
  assert.equal(Error.stackTraceLimit, limit);
});

test('any file name fits into the header, without its directory', async () => {
  for (const [file, name] of [
    ['C:\\app\\a (1).js', 'a (1).js'],
    ['file:///srv/gr%C3%BC.mjs?v=1', 'grü.mjs'],
    ['/srv/a\r\n\ud800%.js', 'a\r\n\ufffd%.js'],
    [`/${'a'.repeat(200)}`, 'a'.repeat(94)],
  ]) {
    assert.equal(await sourceOf('locks.hold("k", work)', file), encodeURIComponent(`${name}:2`));
  }
});

test('a broken formatter of stack traces costs only the source', async (t) => {
  const original = Error.prepareStackTrace;
  t.after(() => (Error.prepareStackTrace = original));
  Error.prepareStackTrace = () => assert.fail('broken');
  assert.equal(await sourceOf('locks.hold("k", work)', '/srv/orders.js'), undefined);
});

test('a stack trace that cannot be taken costs only the source', async (t) => {
  t.mock.method(Error, 'captureStackTrace', () => {
    throw new Error('broken');
  });
  assert.equal(await sourceOf('locks.hold("k", work)', '/srv/orders.js'), undefined);
});

test('evaluated code has no source', async () => {
  assert.equal(
    await sourceOf(`eval('locks.scheduled("k", { everyCall: true }, work)')()`, '/srv/orders.js'),
    undefined,
  );
});

test('a busy process does not name the code around a framework that awaits the hold', async () => {
  const call = '(async () => { await locks.hold("k", work); })()';
  const sources = await Promise.all(Array.from({ length: 40 }, () => sourceOf(call, '/srv/node_modules/router.js')));
  const late = sources.filter((source) => source !== 'router.js%3A2');
  assert.deepEqual(new Set(late), new Set([undefined]));
});

test('a busy process names the line that awaits the hold', async () => {
  const call = '(async () => { await locks.hold("k", work); })\n()';
  const sources = await Promise.all(Array.from({ length: 40 }, () => sourceOf(call, '/srv/orders.js')));
  assert.deepEqual(new Set(sources), new Set(['orders.js%3A2']));
});

test('a handle names the line that acquired it, also in a busy process', async () => {
  const call = 'locks.acquire("k", { maximum: Infinity })\n.then((handle) => work().then(() => handle.release()))';
  const sources = await keepAlive(Promise.all(Array.from({ length: 40 }, () => sourceOf(call, '/srv/orders.js'))));
  assert.deepEqual(new Set(sources), new Set(['orders.js%3A2']));
});

test('the source reaches past a wrapper as far as it fits, also in a busy process', async (t) => {
  const wrapper = 'async (locks, work) => { await (async () => { await locks.hold("k", work); })(); }';
  globalThis.withLock = runInThisContext(wrapper, { filename: '/srv/locking.js' });
  const later = performance.now() + 1000; // the first calls take their stack traces at once again
  t.mock.method(performance, 'now', () => later);
  const call = '(async () => { await withLock(locks, work); })()';
  const sources = await Promise.all(Array.from({ length: 40 }, () => wholeSourceOf(call, '/srv/orders.js')));
  for (const source of sources) {
    assert.match(decodeURIComponent(source), /^locking.js:1 from orders.js:2 from source.test.mjs:\d+$/);
  }
  assert.equal(await wholeSourceOf(call, `/${'a'.repeat(80)}`), 'locking.js%3A1');
});
