// A client with many locks bounds the work of its renewals, and keeps the locks. The sockets and the time are fake.

import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Locks } from 'ticketing-locks';

const NEVER = 1e9;
const STEP = 50;
const LEASE = 15_000;
const LONG_LEASE = 240_000;
const RENEWAL_DUE = 4250; // after the grant

class Network {
  #timers = new Set();
  clock = 0;
  sockets = [];
  requests = [];
  errors = [];
  /** Returns how long a new connection needs. */
  handshakeTime = () => 0;
  /** Returns how long the answer to a request needs. */
  answerTime = () => 0;

  constructor(t, urls = 'http://a.invalid') {
    // Node's own mocks are too slow for this many timers and calls.
    for (const [object, name, fake] of [
      [performance, 'now', () => this.clock],
      [Date, 'now', () => this.clock],
      [globalThis, 'setTimeout', (callback, time) => this.#setTimeout(callback, time)],
      [globalThis, 'clearTimeout', (timer) => this.#timers.delete(timer)],
      [net, 'connect', (options) => this.#connect(options)],
    ]) {
      const real = object[name];
      object[name] = fake;
      t.after(() => (object[name] = real));
    }
    this.locks = new Locks({ urls, logger: { warn() {}, error: (text) => this.errors.push(text) } });
  }

  get renewals() {
    return this.requests.filter(({ operation }) => operation === 'renew');
  }

  #setTimeout(callback, time) {
    const timer = { due: this.clock + time, callback, unref: () => timer };
    this.#timers.add(timer);
    return timer;
  }

  #connect({ host }) {
    const later = (time, callback) => (time > 0 ? setTimeout(callback, time) : queueMicrotask(callback));
    const socket = Object.assign(new EventEmitter(), { unref() {}, setNoDelay() {}, destroy() {} });
    socket.write = (text) => {
      const { key, lease } = JSON.parse(text.split('\r\n\r\n')[1] || '{}');
      const request = { operation: /v1\/(\w+)/.exec(text)[1], key, host, sent: this.clock };
      this.requests.push(request);
      const body = JSON.stringify({ token: '1', valid_ms: parseInt(lease, 10), released: true, ready: true });
      const response = Buffer.from(`HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
      later(this.answerTime(request), () => socket.emit('data', response));
    };
    this.sockets.push(socket);
    later(this.handshakeTime(), () => socket.emit('connect'));
    return socket;
  }

  /** Acquires handles one after the other, with a pause after each tenth. Without one, all are due together. */
  async acquire(count, pause = 0) {
    const handles = [];
    while (handles.length < count) {
      handles.push(await this.locks.acquire(`k${handles.length}`, { maximum: Infinity }));
      if (handles.length % 10 === 0) await this.pass(pause);
    }
    return handles;
  }

  /** Starts holds for free keys. They keep the process alive until `finish` has let them succeed. */
  burst(count) {
    let left = count;
    for (let i = 0; i < count; i++) void this.locks.hold(`other${i}`, () => {}).then(() => left--);
    const finish = async () => {
      this.handshakeTime = this.answerTime = () => 0;
      while (left > 0) await this.pass(STEP);
    };
    return { finish };
  }

  async pass(time) {
    for (const end = this.clock + time; this.clock < end;) {
      this.clock += STEP;
      for (const timer of this.#timers) {
        if (timer.due > this.clock) continue;
        this.#timers.delete(timer);
        timer.callback();
      }
      await nextTurn();
      await nextTurn();
    }
  }
}

const keysOf = (requests) => new Set(requests.map(({ key }) => key));

test('the renewals of 1,000 locks take turns on 64 connections', async (t) => {
  const network = new Network(t);
  await network.acquire(1000);
  network.answerTime = () => STEP;
  await network.pass(RENEWAL_DUE + 1500);
  assert.deepEqual([network.renewals.length, keysOf(network.renewals).size], [1000, 1000]);
  assert.ok(network.sockets.length <= 64, `${network.sockets.length} connections`);
});

test('a silent server gets the renewals of only 64 locks, and the others say why they are lost', async (t) => {
  const network = new Network(t);
  await network.acquire(300);
  network.answerTime = () => NEVER;
  await network.pass(LEASE);
  assert.equal(keysOf(network.renewals).size, 64);
  assert.equal(network.errors.length, 300);
  assert.equal(network.errors.filter((text) => text.includes('had to wait')).length, 300 - 64);
});

test('one timeout moves all renewals away from a frozen node', async (t) => {
  const network = new Network(t, ['http://a.invalid', 'http://b.invalid']);
  await network.acquire(300);
  const frozen = network.requests.at(-1).host;
  network.answerTime = ({ host }) => (host === frozen ? NEVER : 0);
  await network.pass(RENEWAL_DUE + 1000 + 4 * STEP);
  assert.equal(keysOf(network.renewals.filter(({ host }) => host !== frozen)).size, 300);
});

test('1,000 locks keep a third of their lease when each answer suddenly takes 2 s', async (t) => {
  const network = new Network(t);
  const handles = await network.acquire(1000, STEP);
  network.answerTime = () => 2000;
  while (network.clock < 20_000) {
    await network.pass(500);
    const least = Math.min(...handles.map(({ remaining }) => remaining));
    assert.ok(least > LEASE / 3, `${least} ms left at ${network.clock}`);
  }
});

test("a short lease doesn't wait behind many long ones", async (t) => {
  const network = new Network(t);
  for (let i = 0; i < 400; i++) await network.locks.acquire(`long${i}`, { lease: LONG_LEASE, maximum: Infinity });
  network.clock += LONG_LEASE / 3; // so all are due before the short one
  const [short] = await network.acquire(1);
  network.answerTime = () => 1000;
  const due = network.clock + RENEWAL_DUE;
  await network.pass(RENEWAL_DUE + 2 * STEP);
  const renewal = network.renewals.find(({ key }) => key === short.key);
  assert.ok(renewal?.sent <= due + 2 * STEP);
  assert.ok(keysOf(network.renewals).size < 400, 'the long leases must still be waiting');
});

test("a late renewal isn't repeated while the node is still answering earlier ones", async (t) => {
  const network = new Network(t);
  await network.acquire(40);
  network.answerTime = () => network.renewals.length * STEP;
  await network.pass(RENEWAL_DUE + 3000);
  assert.equal(network.renewals.length, 40);
});

test('a renewal is repeated after a second if later ones are answered, as behind a load balancer', async (t) => {
  const network = new Network(t);
  network.answerTime = ({ operation, key }) => (operation === 'renew' && key === 'k0' ? NEVER : 0);
  await network.acquire(400, STEP);
  await network.pass(RENEWAL_DUE);
  const [first, second] = network.renewals.filter(({ key }) => key === 'k0');
  assert.ok(second.sent - first.sent <= 1000 + 2 * STEP);
});

test("a renewal gets its own connection while the acquires' handshakes hang", async (t) => {
  const network = new Network(t);
  await network.acquire(1);
  await network.pass(RENEWAL_DUE - 800);
  network.answerTime = ({ operation }) => (operation === 'acquire' ? NEVER : 0);
  network.handshakeTime = () => NEVER;
  const burst = network.burst(64);
  await network.pass(700);

  network.handshakeTime = () => 0;
  await network.pass(100 + STEP);
  assert.equal(network.renewals.length, 1);
  await burst.finish();
});

test('a burst starts two handshakes at once, and then one in each turn of the event loop', async (t) => {
  const network = new Network(t);
  network.handshakeTime = () => NEVER;
  const burst = network.burst(64);
  for (let turn = 1; turn <= 64; turn++) {
    await nextTurn();
    assert.ok(network.sockets.length <= 2 + turn, `${network.sockets.length} handshakes in turn ${turn}`);
  }
  assert.equal(network.sockets.length, 64);
  await burst.finish();
});
