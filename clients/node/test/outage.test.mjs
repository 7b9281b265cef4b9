// While no node serves, a client's calls share one probe. The sockets and the time are fake.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEVER, NO_LEADER, Network, ONE_URL, RENEWAL_DUE, RESET, STEP, THREE_URLS } from './network.mjs';

const WINDOW = 10_000;

const isProbe = ({ operation }) => operation === 'ready';

/** Returns a warm client's network, in which a call has just failed because no node has a leader. */
async function inOutage(t, urls) {
  const network = new Network(t, urls);
  await network.run(network.locks.hold('warm', () => {}));
  network.reply = () => NO_LEADER;
  await assert.rejects(network.run(network.locks.hold('k', { wait: 1 }, assert.fail)), { code: 'no_leader' });
  network.requests = [];
  network.sockets = [];
  return network;
}

for (const [urls, mostConnections] of [
  [ONE_URL, WINDOW / 500],
  [THREE_URLS, WINDOW / 2000],
]) {
  test(`with ${urls.length > 1 ? 'several URLs' : 'one URL'}, 200 calls cost no more than one`, async (t) => {
    const costs = [];
    for (const calls of [1, 200]) {
      await t.test(`calls: ${calls}`, async (t) => {
        const network = await inOutage(t, urls);
        const burst = network.burst(calls);
        await network.pass(WINDOW);
        const [requests, sockets] = [[...network.requests], [...network.sockets]];
        await burst.finish();
        costs.push([requests.length, sockets.length]);
        assert.ok(requests.every(isProbe));
        assert.ok(requests.length <= 25 * urls.length, `${requests.length} probes`);
        assert.ok(sockets.length <= mostConnections, `${sockets.length} connections`);
        assert.equal(new Set(sockets.map(({ host }) => host)).size, urls.length, 'each URL can be a balancer');
      });
    }
    assert.deepEqual(costs[1], costs[0]);
  });
}

test('the first lock after a failover comes within the shortest pause, on a kept connection', async (t) => {
  const network = new Network(t, THREE_URLS);
  await network.run(network.locks.hold('warm', () => {}));
  network.reply = () => (network.clock < 1500 ? NO_LEADER : undefined);
  const grantedAt = await network.run(network.locks.hold('k', () => network.clock));
  assert.ok(grantedAt <= 1500 + 100 + STEP, `granted at ${grantedAt}`);
  assert.equal(network.sockets.length, 3);
});

test('a call that was never sent fails with the reason, needs no cancel, and ends the probe', async (t) => {
  const network = await inOutage(t, THREE_URLS);
  const call = network.locks.hold('k', { wait: 200 }, assert.fail);
  await assert.rejects(network.run(call), { name: 'UnavailableError', code: 'no_leader', message: /no leader/ });
  assert.ok(network.requests.every(isProbe));
  network.requests = [];
  await network.pass(WINDOW);
  assert.deepEqual(network.requests, []);
});

test("a new call doesn't fail on what an earlier probe has found", async (t) => {
  const network = await inOutage(t, THREE_URLS);
  network.reply = ({ host }) => (host === 'c.invalid' ? undefined : NO_LEADER);
  network.answerTime = ({ host }) => (host === 'c.invalid' ? 400 : 0);
  const { value } = await network.run(network.locks.observe('k').next());
  assert.deepEqual(value, { holders: [], count: 0 });
});

test("a release's retries wait for the probe, but neither its first attempt nor a renewal does", async (t) => {
  const network = new Network(t, THREE_URLS);
  const [released] = await network.acquire(2);
  network.reply = () => NO_LEADER;
  await network.pass(RENEWAL_DUE + 500);
  network.requests = [];
  const release = released.release();
  await network.pass(3000);
  const [releases, renewals] = [network.sent('release'), network.renewals];
  network.reply = () => undefined;
  await network.run(release);
  assert.deepEqual([releases.length, network.sent('release').length], [1, 2]);
  const gaps = renewals.slice(1).map(({ sent }, i) => sent - renewals[i].sent);
  assert.ok(gaps.length > 0 && Math.max(...gaps) <= 250);
});

for (const [name, reply] of Object.entries({ 'a page': { body: 'hello' }, 502: { status: 502 }, 'a reset': RESET })) {
  test(`an outage ends if a proxy answers the probe with ${name}`, async (t) => {
    const network = await inOutage(t, ONE_URL);
    network.reply = (request) => (isProbe(request) ? reply : undefined);
    assert.equal(await network.run(network.locks.hold('k', { wait: WINDOW }, () => 'held')), 'held');
  });
}

test('a rejected client token ends the calls, also after an outage', async (t) => {
  const network = await inOutage(t, THREE_URLS);
  network.reply = (request) => (isProbe(request) ? undefined : { status: 401, body: { code: 'unauthorized' } });
  await assert.rejects(network.run(network.locks.hold('k', assert.fail)), { name: 'RejectedError' });
});

test('calls that time out together at a single URL are no outage', async (t) => {
  const network = new Network(t);
  network.answerTime = ({ sent }) => (sent < 1000 ? NEVER : 0);
  const calls = Array.from({ length: 5 }, (_, i) => network.locks.hold(`k${i}`, () => {}));
  await network.run(Promise.all(calls));
  assert.deepEqual(network.sent('ready'), []);
});

test('a probe finds another node behind one of several URLs', async (t) => {
  const network = await inOutage(t, THREE_URLS);
  const { clock } = network;
  network.reply = ({ socket }) => (socket.host === 'c.invalid' && socket.opened > clock ? undefined : NO_LEADER);
  assert.equal(await network.run(network.locks.hold('k', { wait: WINDOW }, () => 'held')), 'held');
});

for (const [user, start] of Object.entries({
  probe: (network) => network.burst(1),
  renewer: (network) => network.acquire(2, { lease: 60_000 }),
})) {
  test(`the ${user} gives each handshake more time than the last`, async (t) => {
    const network = new Network(t, THREE_URLS);
    await network.run(network.locks.hold('warm', () => {}));
    const starting = start(network);
    if (user === 'renewer') await starting;
    network.handshakeTime = () => NEVER;
    for (const socket of network.sockets.splice(0)) socket.emit('close');
    await network.pass(user === 'renewer' ? 47_000 : 30_000);
    const times = network.sockets.filter(({ host }) => host === 'a.invalid').map(({ opened }) => opened);
    await starting.finish?.();
    assert.ok(times.length >= 3 && times.length <= 7, `handshakes at ${times}`);
  });
}

test('a client gets through to starved nodes, whose handshakes and answers take 3 s', async (t) => {
  const network = new Network(t, THREE_URLS);
  network.handshakeTime = network.answerTime = () => 3000;
  assert.equal(await network.run(network.locks.hold('k', { wait: 60_000 }, () => 'held')), 'held');
});

test('a success is reported while it can prevent a repeat, without prolonging its cooldown', async (t) => {
  const network = new Network(t, ONE_URL);
  const beginOutage = () => void (network.reply = () => NO_LEADER);
  const hold = network.locks.hold('k', { cooldown: 3_600_000 }, beginOutage);
  await assert.rejects(network.run(hold), { name: 'UnconfirmedError' });
  await network.pass(600_000, 1000);
  network.reply = () => undefined;
  await network.pass(3000);
  assert.equal(network.sent('release').at(-1).cooldown, '3000000ms');
});

/** Runs a job whose success the server accepts as late, after an outage of some length. */
function succeedLate(network, options, outage) {
  const serve = ({ operation }) => (operation === 'release' ? { body: { released: true, late: true } } : undefined);
  const beginOutage = () => {
    const end = network.clock + outage;
    network.reply = (request) => (network.clock < end ? NO_LEADER : serve(request));
  };
  return network.run(network.locks.hold('k', options, beginOutage));
}

test('a late success counts as confirmed, and its release says that the work ended in time', async (t) => {
  const network = new Network(t, ONE_URL);
  await succeedLate(network, { oncePer: 'day', zone: 'UTC', lease: 15_000 }, 20_000);
  const { headers } = network.sent('release').at(-1);
  assert.deepEqual([headers['Ticketing-In-Time'], headers['Ticketing-Idle-Ms'] >= 20_000], ['true', true]);
  assert.deepEqual(network.warnings, []);
});

test('a late success says that no cooldown has started, in the log if the call has returned', async (t) => {
  const network = new Network(t, ONE_URL);
  const options = { cooldown: 3_600_000 };
  await assert.rejects(succeedLate(network, options, 20_000), { name: 'UnconfirmedError', message: /no cooldown/ });
  assert.deepEqual(network.warnings, []);
  await assert.rejects(succeedLate(network, options, 35_000), /may run again/);
  await network.pass(10_000);
  assert.match(network.warnings.join(), /no cooldown/);
});

for (const operation of ['release', 'cancel']) {
  test(`one warning says that ${operation}s were given up`, async (t) => {
    const network = new Network(t, ONE_URL);
    const unknown = { status: 503, body: { code: 'unknown', message: 'unknown' } };
    const isServed = (request) => operation === 'release' && request.operation === 'acquire';
    network.reply = (request) => (isServed(request) ? undefined : unknown);
    const calls = ['a', 'b'].map((key) => network.locks.hold(key, { wait: 200 }, () => {}));
    await network.run(Promise.allSettled(calls));
    await network.pass(310_000, 1000);
    assert.equal(network.warnings.filter((text) => text.includes('given up freeing')).length, 1);
  });
}

test("a scheduled job's lock is renewed as often as any other, and survives a reboot", async (t) => {
  const network = new Network(t, ONE_URL);
  const hold = network.locks.hold('k', { oncePer: 'day', zone: 'UTC' }, async (lock) => {
    await new Promise((resolve) => setTimeout(resolve, 100_000));
    lock.check();
  });
  await network.pass(5000);
  assert.equal(network.renewals[0].lease, '120000ms');
  network.reply = () => NO_LEADER;
  await network.pass(90_000, 500);
  network.reply = () => undefined;
  await network.run(hold);
});

for (const status of [302, 403, 404]) {
  test(`a proxy's status ${status} ends only a try, or a call to a URL that has never worked`, async (t) => {
    const network = new Network(t);
    const hold = (options) => network.run(network.locks.hold('k', options, () => 'held'));
    const failFor = (time) => {
      const end = network.clock + time;
      network.reply = () => (network.clock < end ? { status, body: 'No such route' } : undefined);
    };
    failFor(3000);
    await assert.rejects(hold({}), { name: 'RejectedError', code: 'protocol' });
    failFor(0);
    await hold({});

    failFor(10_000);
    await assert.rejects(hold({ wait: 0 }), { name: 'RejectedError', code: 'protocol' });
    await assert.rejects(hold({ wait: 1000 }), { name: 'UnavailableError', message: new RegExp(`status ${status}`) });
    assert.equal(await hold({}), 'held');
  });
}
