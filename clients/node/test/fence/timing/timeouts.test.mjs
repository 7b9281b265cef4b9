// The driver's short timeouts, which also apply to each statement that doesn't wait.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import knex from 'knex';
import { assertSealed, begin, connectionString, createPayments, fence, freeze, locks, pool } from '../sessions.mjs';

before(() => Promise.all([fence.migrate(), createPayments()]));
after(() => pool.end());

test("pg's query_timeout leaves no transaction that can write", async (t) => {
  const frozen = await freeze(t, 'timeout');
  const client = await begin(t, { query_timeout: 400 });
  const holding = locks.hold('timeout', (lock) => fence.check(client, lock));
  await assert.rejects(holding, /Query read timeout/);
  await frozen.query('COMMIT');
  await assertSealed(client);
});

test('a query_timeout that is longer than a slice limits the whole wait, in pg and Knex', async (t) => {
  const frozen = await freeze(t, 'slices');
  const options = { query_timeout: 1200 };
  const client = await begin(t, options);
  const database = knex({ client: 'pg', connection: { connectionString, ...options } });
  t.after(() => database.destroy());

  await locks.hold('slices', (lock) => {
    const checks = [fence.check(client, lock), database.transaction((trx) => fence.check(trx, lock))];
    return Promise.all(checks.map((checking) => assert.rejects(checking, /Query read timeout/)));
  });
  await frozen.query('COMMIT');
  await assertSealed(client);
});
