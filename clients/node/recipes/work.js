// The work of the recipes in docs/libraries/schedulers.md. internal/test/recipetest says what it must do, and runs it.

const { existsSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Pool } = require('pg');
const { Fence } = require('ticketing-locks/fence');

const { DATABASE_URL, GATES, INSTANCE, JOBS = '' } = process.env;
const PAUSE = 100;

const keys = JOBS.split(',');
const pool = new Pool({ connectionString: DATABASE_URL });
const fence = new Fence(pool);

async function work(lock) {
  const tick = lock.tick.getTime() / 1000;
  console.log('started', lock.key, String(tick));
  try {
    await passGate(lock, `${GATES}/${lock.key}.${tick}`);
    await write(lock, tick);
  } finally {
    console.log('ended', lock.key, String(tick));
  }
}

async function passGate(lock, gate) {
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  while (existsSync(gate)) {
    lock.check();
    await sleep(PAUSE);
    while (existsSync(`${GATES}/block`)) Atomics.wait(neverNotified, 0, 0, PAUSE);
  }
}

async function write(lock, tick) {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    await fence.check(client, lock);
    await client.query('INSERT INTO ticks VALUES ($1, $2, $3)', [lock.key, tick, INSTANCE]);
    await client.query('COMMIT');
  } catch (error) {
    await client.query('ROLLBACK');
    throw error;
  } finally {
    client.release();
  }
}

module.exports = { keys, work };
