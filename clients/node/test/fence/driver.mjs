// The transactions of the driver for the table of cases. clients/cases/README.md has their protocol.

import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from '@prisma/client';
import knex from 'knex';
import pg from 'pg';
import { AlreadyAppliedError, Fence, StaleError, UnprotectedError } from '../../dist/fence/index.js';

const CONNECTIONS = 4;

class Rollback extends Error {}

/** Runs a function between two statements, or rolls back with a third one. */
async function bracket(run, [begin, commit, rollback], work) {
  await run(begin);
  try {
    await work();
  } catch (error) {
    await run(rollback);
    throw error;
  }
  await run(commit);
}

const TRANSACTION = ['BEGIN', 'COMMIT', 'ROLLBACK'];
const SAVEPOINT = ['SAVEPOINT nested', 'RELEASE nested', 'ROLLBACK TO nested'];

// Each driver's connect, begin and savepoint pass a handle to a function, and end when that has ended.
const DRIVERS = {
  pg(connectionString) {
    const pool = new pg.Pool({ connectionString, max: CONNECTIONS });
    const connect = async (work) => {
      const client = await pool.connect();
      await work(client).finally(() => client.release());
    };
    const within = (statements, client, work) => bracket(client.query.bind(client), statements, () => work(client));
    return {
      pool,
      connect,
      begin: (work) => connect((client) => within(TRANSACTION, client, work)),
      savepoint: (client, work) => within(SAVEPOINT, client, work),
      read: (client) => client.query('SELECT name FROM case_rows'),
      write: (client, name) => client.query('INSERT INTO case_rows VALUES ($1)', [name]),
    };
  },

  knex(connection) {
    const pool = knex({ client: 'pg', connection, pool: { min: 0, max: CONNECTIONS }, log: { warn: console.warn } });
    return {
      pool,
      connect: (work) => work(pool),
      begin: (work) => pool.transaction(work),
      savepoint: (trx, work) => trx.transaction(work),
      read: (trx) => trx('case_rows').select(),
      write: (trx, name) => trx('case_rows').insert({ name }),
    };
  },

  prisma(connectionString) {
    const pool = new PrismaClient({ adapter: new PrismaPg({ connectionString, max: CONNECTIONS }) });
    return {
      pool,
      connect: (work) => work(pool),
      begin: (work) => pool.$transaction(work, { maxWait: 60_000, timeout: 60_000 }),
      savepoint: (tx, work) => bracket(tx.$executeRawUnsafe.bind(tx), SAVEPOINT, () => work(tx)),
      read: (tx) => tx.row.findMany(),
      write: (tx, name) => tx.row.create({ data: { name } }),
    };
  },
};

const databases = new Map();

async function open(driver, url) {
  const database = DRIVERS[driver](url);
  const fence = new Fence(database.pool, { frozenAfter: 1000 });
  await fence.migrate();
  return { ...database, fence };
}

function resultOf(error) {
  if (error instanceof Rollback) return 'ok';
  if (error instanceof StaleError || error instanceof AlreadyAppliedError) return error.code;
  if (error instanceof UnprotectedError) return 'refused';
  return `error ${error.message.replaceAll('\n', ' ')}`;
}

/** Runs "begin" or "connect", and the task's commands until the end of that transaction. */
export async function transact(task, [start, driver, url], lockOf) {
  const name = `${driver} ${url}`;
  if (!databases.has(name)) databases.set(name, open(driver, url));
  const answer = async (action) => task.print(await Promise.resolve(action).then(() => 'ok', resultOf));

  // The start of a transaction or savepoint answers here, and its end answers when the driver's call has returned.
  const serve = async (database, handle) => {
    const work = (inner) => serve(database, inner);
    task.print('ok');
    for (;;) {
      const [command, argument, once] = await task.next();
      if (command === 'commit') return;
      if (command === 'rollback') throw new Rollback();
      if (command === 'fence') await answer(database.fence.check(handle, lockOf(argument), { once: Boolean(once) }));
      else await answer(database[command](handle, command === 'savepoint' ? work : argument));
    }
  };
  await answer(databases.get(name).then((database) => database[start]((handle) => serve(database, handle))));
}
