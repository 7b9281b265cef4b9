// A caller that goes on during a check. DATABASE_URL names an empty PostgreSQL database.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import pg from 'pg';
import { Fence } from '../../dist/fence/index.js';
import { FakeLocks } from '../../dist/testing.js';

test('a check that is rolled back midway does not take the outcome of an earlier one', async (t) => {
  const client = new pg.Client({ connectionString: process.env.DATABASE_URL });
  t.after(() => client.end());
  await client.connect();
  const locks = new FakeLocks({ logger: { warn() {} } });
  const fence = new Fence(client);
  await fence.migrate();

  for (const position of [1, 2]) {
    let count = 0;
    const execute = async (sql) => {
      const result = await client.query(sql);
      if (++count === position) await client.query('ROLLBACK TO nested');
      return result;
    };
    await client.query('BEGIN');
    await locks.hold('overlap-first', (lock) => fence.check(client, lock));
    await client.query('SAVEPOINT nested');
    await assert.rejects(locks.hold('overlap-second', (lock) => fence.check(execute, lock)));
    await client.query('ROLLBACK');
  }
});
