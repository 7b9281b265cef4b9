// What the table of cases doesn't cover. DATABASE_URL names an empty PostgreSQL database.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import knex from 'knex';
import pg from 'pg';
import * as fences from '../../dist/fence/index.js';
import { FakeLocks } from '../../dist/testing.js';
import {
  assertSealed,
  begin,
  connectionString,
  createPayments,
  fence,
  freeze,
  locks,
  pool,
  warnings,
} from './sessions.mjs';

before(() => Promise.all([fence.migrate(), fence.migrate(), createPayments()]));
after(() => pool.end());

/** Runs the first example of a section of the docs, with these values instead of its imports. */
async function runExample(page, heading, values) {
  const text = readFileSync(new URL(`../../../../docs/libraries/${page}`, import.meta.url), 'utf8');
  const [, example] = text.split(`## ${heading}\n`)[1].match(/```js\n(.*?)```/s);
  const AsyncFunction = (async () => {}).constructor;
  await new AsyncFunction(...Object.keys(values), example.replace(/^import .*/gm, ''))(...Object.values(values));
}

test("the docs' examples store their rows", async (t) => {
  const database = knex({ client: 'pg', connection: connectionString });
  t.after(() => database.destroy());
  await runExample('node-library.md', 'Use the fence with pg', { pg, Locks: FakeLocks, Fence: fences.Fence });
  await runExample('node-library.md', 'Protect a database', { knex: database, locks, Fence: fences.Fence });
  assert.deepEqual(await database('payments').pluck('order_id'), [42, 42]);
});

test('a check covers each key of each hold', async (t) => {
  const client = await begin(t);
  await locks.hold(['b', 'a'], (outer) => locks.hold('c', (inner) => fence.check(client, [inner, outer, inner])));
  const { rows } = await client.query("SELECT lock_key FROM ticketing_fences WHERE lock_key IN ('a', 'b', 'c')");
  assert.equal(rows.length, 3);
});

test('a handle passes the check until it is released', async (t) => {
  const client = await begin(t);
  const handle = await locks.acquire('handle', { maximum: Infinity });
  await fence.check(client, handle);
  await client.query('COMMIT');
  await handle.release();
  await assert.rejects(fence.check(await begin(t), handle), fences.StaleError);
});

test('a loss ends the wait, and spares the other session', async (t) => {
  const frozen = await freeze(t, 'loss');
  const client = await begin(t);
  const holding = locks.hold('loss', async (lock) => {
    const checking = fence.check(client, lock);
    while ((await pool.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount === 0) await setTimeout(20);
    locks.lose('loss');
    await checking;
  });
  await assert.rejects(holding, (error) => error instanceof fences.StaleError && error.code === 'lost');
  await assertSealed(client);
  await frozen.query('COMMIT');
});

test('a check passes if it is awaited late, or beside other work', async (t) => {
  const late = (checking) => setTimeout(50).then(() => checking);
  const beside = (checking) => Promise.all([checking, setTimeout(1)]);
  for (const wait of [late, beside]) {
    const client = await begin(t);
    await locks.hold('patient', (lock) => wait(fence.check(client, lock)));
    assert.equal((await client.query('COMMIT')).command, 'COMMIT');
  }
});

test('a check that cannot end a frozen holder says so', async (t) => {
  const frozen = await begin(t);
  await frozen.query("INSERT INTO ticketing_fences VALUES ('warning', 1)"); // without a mark
  const client = await begin(t);
  const holding = locks.hold('warning', (lock) => new fences.Fence(pool, { frozenAfter: 50 }).check(client, lock));
  while (!warnings.some((warning) => warning.includes('cannot end a frozen holder'))) await setTimeout(20);
  await frozen.query('COMMIT');
  await holding;
});

test('a write and a commit that are already queued store nothing, whichever statement they follow', () =>
  locks.hold('queued', async (lock) => {
    await pool.query("INSERT INTO ticketing_fences VALUES ('queued', $1)", [lock.token + 1n]);
    const client = await pool.connect();
    for (let position = 1, count = Infinity; position <= count; position++) {
      await client.query('BEGIN');
      count = 0;
      const execute = async (sql) => {
        const result = await client.query(sql);
        if (++count === position) await client.query('INSERT INTO payments VALUES (7); COMMIT').catch(() => {});
        return result;
      };
      await assert.rejects(fence.check(execute, lock));
      await client.query('ROLLBACK');
    }
    client.release();
    assert.equal((await pool.query('SELECT FROM payments WHERE order_id = 7')).rowCount, 0);
  }));

test('a function that returns no rows fails its transaction', async (t) => {
  for (const result of [undefined, 1, [], [[]]]) {
    const client = await begin(t);
    const execute = (sql) => client.query(sql).then(() => result);
    await assert.rejects(locks.hold('no-rows', (lock) => fence.check(execute, lock)));
    await assert.rejects(client.query('INSERT INTO payments VALUES (1)').then(() => client.query('COMMIT')));
  }
});

test('another database is refused by name, and a URL is not repeated', () => {
  assert.throws(() => new fences.Fence(knex({ client: 'mysql2' })), /cannot use Knex on mysql/);
  assert.throws(() => new fences.Fence('postgresql://me:s3cret@localhost'), /cannot use this String: pass pg/);
});

test('invalid arguments are refused', async (t) => {
  for (const invalid of [undefined, [], 'key']) {
    const client = await begin(t);
    await assert.rejects(fence.check(client, invalid), TypeError);
    await assertSealed(client);
  }
  const holding = locks.hold('pool', (lock) => fence.check(pool, lock));
  await assert.rejects(holding, { code: 'no_transaction' });
  assert.throws(() => new fences.Fence(pool, { frozenAfter: 0 }), RangeError);
});
