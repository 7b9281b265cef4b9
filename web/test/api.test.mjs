import test from 'node:test';
import assert from 'node:assert/strict';
import { download, get, pathOf, post, Problem } from '../static/js/api.js';

// Pages continue polling only after a Problem.
test('an incomplete response is reported like a missing one', async () => {
  const broken = () =>
    Promise.resolve(new Response(new ReadableStream({ start: (c) => c.error(new TypeError('network error')) })));
  for (const fetched of [
    broken,
    () => Promise.resolve(new Response('{"cut')),
    () => Promise.reject(new TypeError('refused')),
  ]) {
    globalThis.fetch = fetched;
    await assert.rejects(get('/overview'), (err) => err instanceof Problem && err.status === 0);
  }
});

test('an action without a response is not reported as failed', async () => {
  globalThis.fetch = () => Promise.reject(new TypeError('network error'));
  await assert.rejects(
    post('/actions/drain', {}),
    (err) => err instanceof Problem && /may have been carried out/.test(err.hint),
  );
});

test('a download fails only if nothing arrives', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(AbortSignal, 'timeout', (ms) => {
    // the original ignores fake time
    const timeout = new AbortController();
    setTimeout(() => timeout.abort(), ms);
    return timeout.signal;
  });
  let server;
  globalThis.fetch = async (_, { signal }) => {
    const body = new ReadableStream({
      start: (c) => {
        server = c;
      },
    });
    signal.onabort = () => server.error(signal.reason);
    return new Response(body);
  };
  const pass = async (ms) => {
    await new Promise(setImmediate);
    t.mock.timers.tick(ms);
  };

  const slow = download('/actions/snapshot', {});
  for (let i = 0; i < 10; i++) {
    await pass(139000);
    server.enqueue(new Uint8Array(3));
  }
  server.close();
  assert.equal((await slow).size, 30);

  const stalled = download('/actions/snapshot', {});
  await pass(140000);
  await assert.rejects(stalled, Problem);
});

test('a path has no empty parameters, and its ID is escaped', () => {
  assert.equal(pathOf('/jobs', { q: 'a&b', state: '', after: undefined, limit: 50 }), '/jobs?q=a%26b&limit=50');
  assert.equal(pathOf('/traces/{id}', { id: '../x', span: '' }), '/traces/..%2Fx');
  assert.equal(pathOf('/traces/{id}', { id: 'a', span: 'b' }), '/traces/a?span=b');
});

test('the own node answers if the leader is unavailable, but not if it rejects the request', async () => {
  const leaderSays = (status) => (url) =>
    Promise.resolve(Response.json({ url }, { status: url.includes('local=1') ? 200 : status }));
  globalThis.fetch = leaderSays(503);
  assert.deepEqual(await get('/activity', { group: 1 }), { url: 'api/v1/activity?group=1&local=1' });
  await assert.rejects(get('/keys'), Problem);
  globalThis.fetch = leaderSays(400);
  await assert.rejects(get('/activity', { group: 1 }), Problem);
});
