// The fence with each database library. DATABASE_URL names an empty PostgreSQL database.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, test } from 'node:test';
import pg from 'pg';
import { AlreadyAppliedError, Fence, StaleError } from '../../dist/fence/index.js';
import { FakeLocks } from '../../dist/testing.js';
import { DRIVERS, targetOf } from './databases.mjs';

const connectionString = process.env.DATABASE_URL;
assert.ok(connectionString, 'set DATABASE_URL');
const CONNECTIONS = 20; // Prisma loses one at each failed commit
const admin = new pg.Pool({ connectionString });
const locks = new FakeLocks({ logger: { warn() {} } });

before(() => admin.query('CREATE TABLE IF NOT EXISTS case_rows (name varchar(200) PRIMARY KEY)'));

const ignore = () => {};
const isStored = async (name) => (await admin.query('SELECT FROM case_rows WHERE name = $1', [name])).rowCount > 0;
const supersede = ({ key, token }) => admin.query('INSERT INTO ticketing_fences VALUES ($1, $2)', [key, token + 1n]);
const textOf = (error) => `${error.message} ${error.cause?.message}`;

/** Holds a new key. The tests also use it as the name of their row. */
const hold = (work) => locks.hold(randomUUID(), work);

for (const [name, open] of Object.entries(DRIVERS)) {
  describe(name, () => {
    let database, fence;
    before(async () => {
      database = await open(connectionString, CONNECTIONS);
      fence = new Fence(database.pool, { frozenAfter: 50 });
      await fence.migrate();
    });

    const check = (handle, lock, options) => fence.check(targetOf(database, handle), lock, options);

    /** Commits a row after `first`, and returns the error of the transaction, if it has one. */
    function commit(row, first) {
      const work = async (handle) => {
        await first(handle);
        await database.write(handle, row);
      };
      return database.begin(work).then(ignore, (error) => error);
    }

    test('a valid lock commits, with any key', () => {
      const key = `${name}'\\";--$1?:a$$é😀`;
      return locks.hold(key, async (lock) => {
        assert.ifError(await commit(key, (handle) => check(handle, lock)));
        const { rows } = await admin.query('SELECT token FROM ticketing_fences WHERE lock_key = $1', [key]);
        assert.deepEqual([await isStored(key), rows], [true, [{ token: String(lock.token) }]]);
      });
    });

    test('a stale lock stores nothing, also if the rejection is caught', () =>
      hold(async (lock) => {
        await supersede(lock);
        assert.ok((await commit(lock.key, (handle) => check(handle, lock))) instanceof StaleError);
        assert.ok(await commit(lock.key, (handle) => check(handle, lock).catch(ignore)));
        assert.equal(await isStored(lock.key), false);
      }));

    test('a repeat with once stores nothing, and can end normally', () =>
      hold(async (lock) => {
        const once = (handle) => check(handle, lock, { once: true });
        await database.begin(once);
        await database.begin((handle) => assert.rejects(once(handle), AlreadyAppliedError));
        assert.ok(await commit(lock.key, (handle) => once(handle).catch(ignore)));
        assert.equal(await isStored(lock.key), false);
      }));

    test('a check outside a transaction is refused', () =>
      hold((lock) => database.connect((handle) => assert.rejects(check(handle, lock), { code: 'no_transaction' }))));

    test('a forgotten await fails the transaction of a valid lock, however late its write comes', () =>
      hold(async (lock) => {
        for (const delay of [ignore, () => admin.query('SELECT pg_sleep(0.05)')]) {
          const forget = (handle) => {
            check(handle, lock);
            return delay();
          };
          assert.match(textOf(await commit(lock.key, forget)), /await the check/);
        }
        assert.equal(await isStored(lock.key), false);
      }));

    test('a check that has a handler but no await commits no stale write', () =>
      hold(async (lock) => {
        await supersede(lock);
        for (const reads of [0, 1, 2, 4, 6, 8]) {
          let checking;
          await commit(lock.key, async (handle) => {
            checking = check(handle, lock).catch(ignore);
            for (let i = 0; i < reads; i++) await admin.query('SELECT');
          });
          await checking;
        }
        assert.equal(await isStored(lock.key), false);
      }));

    test('a successor ends a frozen holder, whose process survives', async () => {
      const key = randomUUID();
      const succeed = () => locks.hold(key, (lock) => commit(`${key} new`, (handle) => check(handle, lock)));
      let successor;
      const frozen = await commit(key, async (handle) => {
        await locks.hold(key, (lock) => check(handle, lock));
        await (successor = succeed());
      });
      assert.ifError(await successor);
      assert.ok(frozen);
      assert.deepEqual([await isStored(key), await isStored(`${key} new`)], [false, true]);
    });

    test('the fence takes the transaction itself, or refuses it by name', () =>
      hold(async (lock) => {
        const error = await commit(lock.key, (handle) => fence.check(handle, lock));
        if (database.isKnown) return assert.ifError(error);
        assert.match(
          String(error),
          /^TypeError: fence: cannot use (this \w*(Transaction|Manager)|the sql of postgres)/,
        );
      }));
  });
}
