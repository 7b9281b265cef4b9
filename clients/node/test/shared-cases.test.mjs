// The test cases that all libraries share.

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { keyFor } from 'ticketing-locks';
import { FakeLocks } from 'ticketing-locks/testing';
import { parseClientFile, readText } from '../dist/client-file.js';
import { Choice, NONE, objection } from '../dist/identity.js';
import { Terms, shortestGap } from '../dist/terms.js';
import { serviceName } from '../dist/settings.js';

const load = (path) => JSON.parse(readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8'));

test('the client file', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'ticketing-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'client.json');
  const empty = parseClientFile('{"format":1}');
  const cases = load('internal/clientlib/clientfile/testdata/cases.json');
  for (const { name, text, hex, repeat = '', times, only, want, error = 'save it as UTF-8' } of cases) {
    writeFileSync(path, hex ? Buffer.from(hex, 'hex') : text + repeat.repeat(times));
    const read = () => parseClientFile(readText(path));
    if (want && !only) assert.deepEqual(read(), { ...empty, ...want }, name);
    else assert.throws(read, ({ message }) => message.includes(error) && !message.includes('s3cret'), name);
  }
});

test('which identity a client follows', () => {
  const { identities, cases } = load('clients/testdata/identities.json');
  const urls = ['a', 'b', 'c'];
  const describe = (route) => route.refusal?.code ?? route.urls.toSorted().join(' ');
  for (const [name, steps] of Object.entries(cases)) {
    const warnings = [];
    const choice = new Choice((warning) => warnings.push(warning));
    for (const { at, serving, ages = {}, follows, acquire, conflict, holder, message = '', warning } of steps) {
      urls.forEach((url) => choice.forget(url));
      for (const [url, identity] of Object.entries(serving)) {
        choice.see(url, { identity: identities[identity], age: (ages[url] ?? 0) * 1000 }, at * 1000);
      }
      choice.settle(urls, at * 1000);
      const route = choice.forAcquire(urls, at * 1000);
      const got = [choice.followed, describe(route), describe(choice.forHolder(urls))];
      const step = `${name}, at ${at}`;
      assert.deepEqual(got, [identities[follows], acquire, holder], step);
      assert.equal(route.refusal?.isConflict, conflict, step);
      assert.ok((route.refusal?.message ?? '').includes(message), step);
      const matches = warnings.splice(0).map((text) => text.includes(warning));
      assert.deepEqual(matches, warning ? [true] : [], step);
    }
  }
});

test('which URLs of a replaced file it takes', () => {
  for (const row of load('clients/testdata/newcomers.json')) {
    const inUse = { followed: row.followed ?? NONE, followedServes: row.serves };
    const shown = { shown: row.shown ?? NONE, isSingle: row.single, isListed: row.listed };
    assert.equal(objection({ ...inUse, ...shown }) === '', row.taken ?? false, row.name);
  }
});

test('the shortest gap of a schedule', () => {
  for (const { schedule, minutes } of load('core/calendar/schedule/testdata/shortest_gaps.json')) {
    assert.equal(shortestGap(schedule), minutes, schedule);
  }
});

test('the default lease', () => {
  for (const { schedule, period, lease } of load('clients/testdata/default-leases.json')) {
    const terms = new Terms('k', { schedule, oncePer: period && period * 1000 });
    assert.deepEqual([terms.lease, terms.pace], [lease * 1000, 15_000], schedule ?? period);
  }
});

test('the key for a name, which the error for an invalid key points to', async () => {
  const fake = new FakeLocks();
  const cases = load('clients/testdata/keys.json').filter(({ name }) => name !== undefined); // the others are bytes
  assert.ok(cases.length > 0);
  for (const { name, key } of cases) {
    assert.equal(keyFor(name), key);
    assert.equal(await fake.hold(key, (lock) => lock.key), key);
    if (name !== key) await assert.rejects(fake.hold(name, assert.fail), { name: 'TypeError', message: /keyFor/ });
  }
  assert.throws(() => keyFor(['a b']), TypeError);
});

test('only a usable service name replaces the program', (t) => {
  t.after(() => delete process.env.OTEL_SERVICE_NAME);
  for (const { value, program } of load('clients/testdata/service-names.json')) {
    process.env.OTEL_SERVICE_NAME = value;
    assert.equal(serviceName(), program);
  }
});
