// A client gets through to a slow node, and still leaves a frozen one. The connections and the time are fake.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { LockLostError, Locks, UnavailableError } from 'ticketing-locks';
import { Pool } from '../dist/pool.js';

const FROZEN = 1e9;
const STEP = 50;
const FIRST_POLL = 250;
const THREE_PAUSES = 150; // between four attempts

const sleep = (time) => new Promise((resolve) => setTimeout(resolve, time));

function assertAbout(time, expected) {
  assert.ok(Math.abs(time - expected) <= 4 * STEP, `got ${time} ms, want ${expected} ms`);
}

class Network {
  clock = 0;
  /** Each attempt of an operation gets the next delay, and the last delay repeats. */
  delays = { acquire: [0], renew: [0], release: [0], cancel: [0], ready: [0] };
  /** When each single request, and each entry of a batch, was sent. */
  sent = { acquire: [], renew: [], release: [], cancel: [], ready: [] };
  requests = [];
  open = new Set();
  mostOpen = 0;
  rejectsExpect = false;
  locks = new Locks({ urls: 'http://locks.invalid', logger: { warn() {} } });

  constructor(t) {
    this.timers = t.mock.timers;
    this.timers.enable({ apis: ['setTimeout'] });
    t.mock.method(performance, 'now', () => this.clock);
    t.mock.method(Math, 'random', () => 0); // the shortest pauses
    t.mock.method(Date, 'now', () => this.clock);
    t.mock.method(Pool.prototype, 'takeIdle', () => this.#connect());
  }

  #connect() {
    let onResult;
    const close = (result) => {
      const wasOpen = this.open.delete(onResult);
      if (wasOpen) onResult(result);
    };
    const send = (request, callback) => {
      const [, operation] = /v1\/(\w+)/.exec(request);
      const fields = JSON.parse(request.split('\r\n\r\n')[1] || '{}');
      const resultOf = ({ lease }) => ({ token: '1', valid_ms: parseInt(lease), released: true, ready: true });
      const text = JSON.stringify(fields.locks ? { results: fields.locks.map(resultOf) } : resultOf(fields));
      onResult = callback;
      this.open.add(onResult);
      this.mostOpen = Math.max(this.mostOpen, this.open.size);
      this.sent[operation].push(...(fields.locks ?? [fields]).map(() => this.clock));
      this.requests.push(request);
      const delays = this.delays[operation];
      const expects = request.includes('Expect: 100-continue');
      if (expects && this.rejectsExpect) return close({ status: 417, headers: new Map(), text: '' });
      connection.hasInput = expects && delays[0] !== FROZEN;
      setTimeout(() => close({ status: 200, headers: new Map(), text }), delays[0]);
      if (delays.length > 1) delays.shift();
    };
    const connection = { send, close, hasInput: false };
    return connection;
  }

  /** Lets time pass until a promise has settled. */
  async run(promise) {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    for (await nextTurn(); !isSettled; await nextTurn()) {
      assert.ok(this.clock < 300_000, 'the call never ends');
      this.clock += STEP;
      this.timers.tick(STEP);
    }
    return promise;
  }

  /** Makes calls for different keys at once, and returns how each has ended. */
  burst(count, options) {
    const call = (_, i) => this.locks.hold(`k${i}`, options, () => 'ok').catch(String);
    return this.run(Promise.all(Array.from({ length: count }, call)));
  }

  timeToAcquire(delays, options = {}) {
    const began = this.clock;
    this.delays.acquire = delays;
    return this.run(this.locks.hold('k', options, () => this.clock - began));
  }
}

test('acquires adapt to a slow node, and have one attempt open', async (t) => {
  const network = new Network(t);
  assertAbout(await network.timeToAcquire([3000], { wait: 5000 }), 2 * FIRST_POLL + 1000 + 2000 + 3000);
  assertAbout(await network.timeToAcquire([5000]), FIRST_POLL + 1000 + 5000);
  assert.equal(network.mostOpen, 1);
});

test('an acquire leaves a frozen node after a second although its disk was slow, and forgets that later', async (t) => {
  const network = new Network(t);
  await network.timeToAcquire([4000]);
  assertAbout(await network.timeToAcquire([FROZEN, FROZEN, FROZEN, 0]), 3 * (FIRST_POLL + 1000) + THREE_PAUSES);
  await network.run(sleep(10_000));
  assertAbout(await network.timeToAcquire([5000, 5000, 0]), 2 * FIRST_POLL + 1000 + 2000);
});

test('an acquire gets through a proxy that rejects the Expect header', async (t) => {
  const network = new Network(t);
  network.rejectsExpect = true;
  assert.ok((await network.timeToAcquire([1500])) < 7000);
});

test('on a slow network, the second lock takes one round trip', async (t) => {
  const network = new Network(t);
  network.delays.release = [1500];
  await network.timeToAcquire([1500]);
  assertAbout(await network.timeToAcquire([1500]), 1500);
});

test('a renewal leaves a frozen node after a second although acquires have adapted', async (t) => {
  const network = new Network(t);
  network.delays.acquire = [4000];
  network.delays.renew = [FROZEN, 0];
  await network.run(network.locks.hold('k', () => sleep(5000)));
  const [first, second] = network.sent.renew;
  assertAbout(second - first, 1000);
});

for (const answered of [0, 1]) {
  test(`the late answer to renewal attempt ${answered + 1} counts from its own sending`, async (t) => {
    const network = new Network(t);
    network.delays.renew = [FROZEN, FROZEN, FROZEN].with(answered, 18_000);
    let lostAt;
    const work = async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      lostAt = network.clock;
      await sleep(1000);
    };
    await assert.rejects(network.run(network.locks.hold('k', { lease: 30_000 }, work)), LockLostError);
    assertAbout(lostAt - network.sent.renew[answered], 30_000 * 0.95);
    assert.deepEqual([network.mostOpen, network.open.size], [8, 0]);
  });
}

test('short waits are sent 64 at a time, and those that get no turn fail unsent', async (t) => {
  const network = new Network(t);
  network.delays.acquire = [1000];
  const endings = await network.burst(200, { wait: 200 });
  assert.deepEqual(endings.slice(0, 128), Array(128).fill('ok'));
  for (const ending of endings.slice(128)) assert.match(ending, /^UnavailableError: .* not sent/);
  assert.deepEqual([network.sent.acquire.length, network.sent.cancel.length], [128, 0]);
});

test('a burst of tries takes turns too', async (t) => {
  const network = new Network(t);
  network.delays.acquire = [500];
  assert.deepEqual(await network.burst(100, { wait: 0 }), Array(100).fill('ok'));
  assert.equal(network.sent.acquire.filter((time) => time < 500).length, 64);
});

test("a try and a job keep their time limits behind other calls' endless waits", async (t) => {
  const network = new Network(t);
  network.delays.acquire = [FROZEN];
  const others = Array.from({ length: 64 }, () => network.locks.hold('other', () => {}));
  assert.match(String(await network.burst(1, { wait: 0 })), /^UnavailableError: .* not sent/);
  assertAbout(network.clock, 30_000);
  assert.match(String(await network.burst(1, { oncePer: 'minute', zone: 'UTC' })), /^PeriodOverError: .* not sent/);
  assertAbout(network.clock, 59_000);

  network.delays.acquire = [0];
  await network.run(Promise.all(others));
});

test("a handle's try gives up after 3 s, and cancels its claim", async (t) => {
  const network = new Network(t);
  network.delays.acquire = [FROZEN];
  await assert.rejects(network.run(network.locks.acquire('k', { wait: 0, maximum: Infinity })), UnavailableError);
  assertAbout(network.clock, 3000);
  assert.equal(network.sent.cancel.length, 1);
});

test('a handle sends nothing from its maximum until its first release, from which it counts as idle', async (t) => {
  const network = new Network(t);
  const handle = await network.run(network.locks.acquire('k', { maximum: 6000 }));
  await network.run(sleep(14_000));
  assert.deepEqual([network.sent.renew.length, network.sent.release.length], [1, 0]);

  network.delays.release = [FROZEN, 0];
  const second = sleep(500).then(() => handle.release());
  await network.run(Promise.all([assert.rejects(handle.release(), /maximum/), second, sleep(2000)]));
  const [, idle] = /Gave-Up: true\r\nTicketing-Idle-Ms: (\d+)/.exec(network.requests.at(-1));
  assertAbout(Number(idle), 1000);
  assert.equal(network.sent.release.length, 2);
});

test("extend lets the renewals go on, but doesn't prolong the lease", async (t) => {
  const network = new Network(t);
  const handle = await network.run(network.locks.acquire('k', { maximum: 1000 }));
  handle.extend(60_000);
  await network.run(sleep(20_000));
  const { remaining } = handle;
  assert.deepEqual([handle.extend(60_000), handle.remaining], [true, remaining]);

  network.delays.renew = [FROZEN];
  await network.run(sleep(remaining));
  assert.equal(handle.extend(60_000), false);
  await network.run(assert.rejects(handle.release(), /not renewed in time/));
});

test('in a burst, a job that has its first key keeps its turn for the others', async (t) => {
  const network = new Network(t);
  network.delays.acquire = [350];
  const call = (_, i) => network.locks.hold([`a${i}`, `b${i}`], { wait: 200, job: true }, () => 'ok').catch(String);
  const endings = await network.run(Promise.all(Array.from({ length: 400 }, call)));
  assert.equal(endings.filter((ending) => ending === 'ok').length, 192);
  assert.deepEqual([network.sent.acquire.length, network.sent.cancel.length], [2 * 192, 0]);
});
