// How a client opens, keeps and shares its connections.

import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as http from 'node:http';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Locks } from 'ticketing-locks';
import { Cluster } from '../dist/cluster.js';
import { Endpoint } from '../dist/endpoint.js';
import { Pool } from '../dist/pool.js';
import { Settings } from '../dist/settings.js';
import { keepAlive } from '../dist/time.js';
import { listen, logger, scripted, succeed, times, until } from './servers.mjs';

const ready = (timeout) => ({ operation: 'ready', fields: {}, timeout });

function endpointOf(options) {
  const { newest } = new Settings(options);
  return new Endpoint(newest.urls[0], newest);
}

const readClientFile = () => JSON.parse(readFileSync(process.env.TEST_CLIENT_FILE, 'utf8'));

/** Returns an endpoint for a changed copy of the real server's client file. */
function secureEndpoint(t, changes) {
  const dir = mkdtempSync(join(tmpdir(), 'ticketing-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const clientFile = join(dir, 'client.json');
  writeFileSync(clientFile, JSON.stringify({ ...readClientFile(), ...changes }), { mode: 0o600 });
  return endpointOf({ clientFile });
}

test("the certificate must have the URL's host, or the server_name in its place", async (t) => {
  const { hostname, port } = new URL(readClientFile().urls[0]);
  const { lookup } = dns;
  t.mock.method(dns, 'lookup', (_, options, callback) => lookup(hostname, options, callback));
  const cases = [
    ['other.invalid', '', 'certificate'],
    ['other.invalid', hostname, 'ok'],
    [hostname, 'other.invalid', 'certificate'],
    [hostname, '192.0.2.1', 'certificate'],
  ];
  for (const [host, name, want] of cases) {
    const endpoint = secureEndpoint(t, { urls: [`https://${host}:${port}`], server_name: name });
    const { code } = await keepAlive(endpoint.send(ready(60_000)));
    assert.equal(code, want, `${host} as ${name}`);
  }
});

test('200 simultaneous requests of a warm client open no connection', async (t) => {
  const answers = [];
  const { urls, sockets } = await scripted(t, () => new Promise((resolve) => answers.push(resolve)));
  const endpoint = endpointOf({ urls });
  for (let round = 0; round < 3; round++) {
    const replies = times(200, () => endpoint.send(ready(60_000)));
    await until(() => answers.length === 200);
    for (const answer of answers.splice(0)) answer({ ready: true });
    assert.ok((await replies).every(({ code }) => code === 'ok'));
  }
  assert.equal(sockets.length, 200);
});

test('concurrent requests leave together, but the first one or a renewal leaves at once', async (t) => {
  const sent = [];
  const connection = { send: (request) => sent.push(/v1\/(\w+)/.exec(request)[1]) };
  t.mock.method(Pool.prototype, 'takeIdle', () => connection);
  const cluster = new Cluster(new Settings({ urls: 'http://127.0.0.1' }), logger.warn);
  const send = (operation, signal) => void cluster.send({ operation, fields: {}, timeout: Infinity, signal });
  const caller = new AbortController();
  for (const operation of ['acquire', 'release', 'cancel', 'renew']) send(operation);
  send('acquire', caller.signal);
  assert.deepEqual(sent.splice(0), ['acquire', 'renew']);

  caller.abort();
  await nextTurn();
  assert.deepEqual(sent, ['release', 'cancel']);
});

test('a handshake that outlasts its request serves a later one', async (t) => {
  const { hostname, port: serverPort } = new URL(readClientFile().urls[0]);
  const { port, sockets } = await listen(t, net.createServer());
  const endpoint = secureEndpoint(t, { urls: [`https://${hostname}:${port}`] });

  const caller = new AbortController();
  const first = endpoint.send({ ...ready(60_000), signal: caller.signal });
  await until(() => sockets[0]?.readableLength > 0);
  caller.abort();
  assert.equal((await first).code, 'unreachable');

  // Only the first connection ever reaches the server.
  const upstream = net.connect(serverPort, hostname).on('error', () => {});
  t.after(() => upstream.destroy());
  sockets[0].pipe(upstream).pipe(sockets[0]);
  assert.equal((await endpoint.send(ready(60_000))).code, 'ok');
});

test('a connection that was idle for 30 s is closed', async (t) => {
  const { urls, sockets } = await scripted(t, succeed);
  const timers = t.mock.method(globalThis, 'setTimeout');
  await endpointOf({ urls }).send(ready(60_000));
  const sweep = timers.mock.calls.find(({ arguments: [, time] }) => time > 20_000 && time <= 30_000);
  assert.equal(sweep.result.hasRef(), false);

  const later = performance.now() + 30_000;
  const laterDate = Date.now() + 30_000;
  t.mock.method(performance, 'now', () => later);
  t.mock.method(Date, 'now', () => laterDate);
  sweep.arguments[0]();
  await once(sockets[0], 'close');
});

test('a second response to one request never answers the next', async (t) => {
  const respond = (body) => `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const server = net.createServer((socket) => {
    socket.once('data', () => socket.write(respond('{"ready":true}') + respond('{"ready":false}')));
  });
  const { port, sockets } = await listen(t, server);
  const endpoint = endpointOf({ urls: `http://127.0.0.1:${port}` });
  await endpoint.send(ready(60_000));
  const { body } = await endpoint.send(ready(60_000));
  assert.deepEqual([body, sockets.length], [{ ready: true }, 2]);
});

test('a connection is closed if a response arrives while it is idle', { timeout: 20_000 }, async (t) => {
  const { urls, sockets } = await scripted(t, succeed);
  await endpointOf({ urls }).send(ready(60_000));
  sockets[0].write('HTTP/1.1 200 OK\r\nContent-Length: 15\r\n\r\n');
  await once(sockets[0], 'close');
});

test('only the warning of a stalled try says how to limit it', async (t) => {
  const { urls } = await scripted(t, () => ({ code: 'no_leader' }));
  const firstWarning = async (wait) => {
    const caller = new AbortController();
    const locks = new Locks({ urls, logger: { warn: (message) => caller.abort(message) } });
    return locks.hold('k', { wait, signal: caller.signal }, assert.fail).catch(String);
  };
  const [ofTry, ofWait] = await Promise.all([0, 60_000].map(firstWarning));
  assert.match(ofTry, /still trying: .* 30 seconds; to fail sooner, use a short positive wait/);
  assert.match(ofWait, /still trying: /);
  assert.doesNotMatch(ofWait, /to fail sooner/);
});

test("a retry goes to the host name's next address if the first has no leader", async (t) => {
  if (process.platform !== 'linux') return t.skip('needs Linux');
  const { port } = new URL((await scripted(t, succeed)).urls);
  const stranded = http.createServer((_, response) => response.writeHead(503).end('{"code": "no_leader"}'));
  await once(stranded.listen({ port, host: '127.0.0.2' }), 'listening');
  t.after(() => stranded.close());
  const addresses = ['127.0.0.2', '127.0.0.1'].map((address) => ({ address, family: 4 }));
  t.mock.method(dns, 'lookup', (_host, _options, callback) => setImmediate(callback, null, addresses));

  const locks = new Locks({ urls: `http://locks.invalid:${port}`, logger });
  assert.equal(await locks.hold('k', { wait: 60_000 }, () => 'held'), 'held');
});

test('calls that end without an answer make room for later ones', async (t) => {
  const isAnswered = ({ key, operation }) => key === 'free' || operation !== 'acquire';
  const { locks, requests } = await scripted(t, (request) => isAnswered(request) && succeed(request));
  const aborter = new AbortController();
  const aborted = times(64, (i) => assert.rejects(locks.hold(`k-${i}`, { signal: aborter.signal }, () => {})));
  await until(() => requests.length > 0);
  aborter.abort();
  await aborted;
  assert.equal(await locks.hold('free', { signal: AbortSignal.timeout(60_000) }, () => 'held'), 'held');
});
