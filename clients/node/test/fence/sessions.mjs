// The sessions of the fence's tests. DATABASE_URL names an empty PostgreSQL database.

import assert from 'node:assert/strict';
import pg from 'pg';
import * as fences from '../../dist/fence/index.js';
import { FakeLocks } from '../../dist/testing.js';

export const connectionString = process.env.DATABASE_URL;
assert.ok(connectionString, 'set DATABASE_URL');
export const pool = new pg.Pool({ connectionString });
export const fence = new fences.Fence(pool);
export const warnings = [];
export const locks = new FakeLocks({ logger: { warn: (message) => warnings.push(message) } });

export async function begin(t, options) {
  const client = new pg.Client({ connectionString, ...options });
  t.after(() => client.end());
  await client.connect();
  await client.query('BEGIN');
  return client;
}

/** Leaves an earlier holder of the key idle in its transaction. */
export async function freeze(t, key) {
  const client = await begin(t);
  await locks.hold(key, (lock) => fence.check(client, lock));
  return client;
}

export async function assertSealed(client) {
  await assert.rejects(client.query('INSERT INTO payments VALUES (1)'), { code: '25P02' });
}

export const createPayments = () => pool.query('CREATE TABLE IF NOT EXISTS payments (order_id integer)');
