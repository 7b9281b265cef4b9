// What a hold costs, and when it ends, with real sockets and the library's real timeouts.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import dns from 'node:dns';
import { once } from 'node:events';
import * as net from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Locks, UnavailableError } from 'ticketing-locks';
import { logger, scripted, succeed, times, until } from '../servers.mjs';

const GRACE = 3000;
const MARGIN = 1000;
const LONGEST_EXIT = 6000; // the limit for a late connection is 2 s, and that for any handshake is 10 s

test('a short hold makes two requests', async (t) => {
  const { locks, requests, sockets } = await scripted(t, succeed);
  await locks.hold('k', () => {});
  const operations = requests.map(({ operation }) => operation);
  assert.deepEqual([operations, sockets.length], [['acquire', 'release'], 1]);
});

test('a name lookup that outlasts its call serves the next one', async (t) => {
  const { urls } = await scripted(t, succeed);
  const { lookup } = dns;
  const lookups = t.mock.method(dns, 'lookup', () => {});
  const locks = new Locks({ urls: urls.replace('127.0.0.1', 'localhost'), logger });
  await assert.rejects(locks.hold('k', { wait: 1 }, assert.fail), UnavailableError);

  // Only the first lookup ever ends, and later than a host would have to accept the connection.
  await sleep(2500);
  const [, options, callback] = lookups.mock.calls[0].arguments;
  lookup('127.0.0.1', options, callback);
  assert.equal(await locks.hold('k', { wait: 20_000 }, () => 'held'), 'held');
});

test("a host that never accepts the connection doesn't keep the process alive for long", async (t) => {
  // The listener is frozen, and the kernel drops further connections once two of them fill its queue.
  const frozen = `
    const server = require('node:net').createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
      require('node:fs').writeSync(1, String(server.address().port));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120_000);
      process.exit();
    });`;
  const listener = execFile(process.execPath, ['-e', frozen]);
  t.after(() => listener.kill());
  const port = Number(await once(listener.stdout, 'data'));
  const fillers = [1, 2].map(() => net.connect(port, '127.0.0.1').on('error', () => {}));
  t.after(() => fillers.forEach((socket) => socket.destroy()));
  await Promise.all(fillers.map((socket) => once(socket, 'connect')));

  await times(2, async (i) => {
    const source = `
      const dns = require('node:dns');
      const { lookup } = dns;
      dns.lookup = (host, options, callback) => setTimeout(lookup, 300, '127.0.0.1', options, callback);
      const { Locks } = require('ticketing-locks');
      const locks = new Locks({ urls: 'http://${['127.0.0.1', 'localhost'][i]}:${port}' });
      locks.hold('k', { signal: AbortSignal.timeout(100) }, () => {}).catch(() => {
        const ended = performance.now();
        process.on('exit', () => console.log(performance.now() - ended));
      });`;
    const { stdout } = await promisify(execFile)(process.execPath, ['-e', source], { timeout: 60_000 });
    assert.ok(parseFloat(stdout) < LONGEST_EXIT, stdout);
  });
});

test("an idle connection to a host's second address doesn't keep the process alive", async (t) => {
  const { urls } = await scripted(t, succeed);
  const source = `
    const addresses = [{ address: '127.0.0.2', family: 4 }, { address: '127.0.0.1', family: 4 }];
    require('node:dns').lookup = (host, options, callback) => process.nextTick(callback, null, addresses);
    const { Locks } = require('ticketing-locks');
    const locks = new Locks({ urls: '${urls.replace('127.0.0.1', 'localhost')}' });
    locks.hold('k', () => {}).then(() => console.log(process.getActiveResourcesInfo()));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', source], { timeout: 60_000 });
  assert.doesNotMatch(stdout, /TCP/);
});

test('a short wait outlasts an election', async (t) => {
  let refusals = 8; // more than one for each node
  const answer = (fields) => (refusals-- > 0 ? { code: 'no_leader' } : succeed(fields));
  const { locks } = await scripted(t, answer);
  assert.equal(await locks.hold('k', { wait: 1 }, () => 'held'), 'held');
});

test("a wait that is too short for many free keys says so, and doesn't blame the server", async (t) => {
  const { locks } = await scripted(t, (fields) => sleep(40, succeed(fields)));
  const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
  const message = /: the wait was too short for 100 keys, and ended after \d+ of them: use a longer wait$/;
  await assert.rejects(locks.hold(keys, { wait: 1 }, assert.fail), { name: 'UnavailableError', message });
});

test('100 calls end on time if the server answers only probes, and their cancels share 64 connections', async (t) => {
  let wake;
  const awake = new Promise((resolve) => (wake = resolve));
  const answer = (fields) => (fields.operation === 'ready' ? succeed(fields) : awake.then(() => succeed(fields)));
  const { locks, requests } = await scripted(t, answer);
  const entriesOf = (wanted) => requests.filter((r) => r.operation === wanted).flatMap((r) => r.locks ?? [r]);
  const claimsOf = (wanted) => new Set(entriesOf(wanted).map(({ claim }) => claim));

  const began = performance.now();
  await times(100, (i) => assert.rejects(locks.hold(`k${i}`, { wait: 100 }, assert.fail), UnavailableError));
  assert.ok(performance.now() - began < 100 + GRACE + MARGIN);
  await until(() => claimsOf('cancel').size >= 64);
  await sleep(100);
  assert.equal(claimsOf('cancel').size, 64);

  wake();
  const isCancelled = (cancels) => [...claimsOf('acquire')].every((claim) => cancels.has(claim));
  await until(() => isCancelled(claimsOf('cancel')));
});

test('calls for many held keys soon make room for a free key', async (t) => {
  const answered = new Set();
  const { locks, requests } = await scripted(t, (request) => {
    if (request.operation !== 'acquire' || request.key === 'free') return succeed(request);
    if (request.stamp) answered.add(request.key);
    return request.stamp ? undefined : { status: 409, code: 'waiting', stamp: 'stamp' };
  });
  const aborter = new AbortController();
  t.after(() => aborter.abort());
  const hold = (key) => locks.hold(key, { signal: aborter.signal }, () => {}).catch(() => {});
  void times(65, (i) => hold(`held-${i}`));
  void hold('free');

  await until(() => answered.has('held-64') && requests.some(({ operation }) => operation === 'release'));
  const polls = requests.filter(({ key }) => key === 'held-64').map(({ poll }) => parseInt(poll));
  assert.equal(polls[0], 10);
  assert.ok(polls.at(-1) >= 250);
});
