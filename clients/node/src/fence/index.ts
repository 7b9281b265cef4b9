// The fence: PostgreSQL rejects the transactions of a holder that has lost its lock. See docs/libraries/fencing.md.

import { Lock } from '../lock';
import { SECOND } from '../time';
import { Check, type Rules, seal } from './check';
import { type Database, type Query, clientTimeoutOf, poolQuery, transactionQuery } from './drivers';
import { POSTGRESQL_TABLE } from './sql';
import { WatchedPromise } from './watched';

export type { Database } from './drivers';
export { AlreadyAppliedError, StaleError, UnprotectedError } from './errors';

const FROZEN_AFTER = 10 * SECOND;

// If several processes create the table at once, PostgreSQL fails all but one. Their next attempt succeeds.
const MIGRATE_ATTEMPTS = 3;

/** The options of `new Fence()`. */
export interface FenceOptions {
  /**
   * If an earlier holder freezes inside its transaction, it blocks the next holder's check. The check ends that
   * database session once it has been idle for this many milliseconds. The default is 10 seconds, and Infinity turns
   * this off.
   */
  frozenAfter?: number;
  /** Accepts locks from a server without a data directory, although its fencing tokens can repeat after a restart. */
  allowInMemory?: boolean;
}

/** The options of `Fence.check`. */
export interface CheckOptions {
  /**
   * Lets only one transaction commit while you hold this lock, so that you can safely retry after any error. If an
   * earlier attempt did commit, the check throws an `AlreadyAppliedError`.
   */
  once?: boolean;
}

/**
 * Makes a PostgreSQL database reject the writes of a client that has lost its lock. The fence stores each key's
 * greatest fencing token in the table `ticketing_fences`, and rejects a transaction that has a lower one.
 *
 * Call `migrate` once to create that table, and `check` at the start of each transaction.
 */
export class Fence {
  readonly #pool: Query;
  readonly #options: Required<FenceOptions>;

  /** Creates a fence from a pg `Pool`, a Knex instance, a `PrismaClient`, or a function that runs a statement. */
  constructor(pool: Database, { frozenAfter = FROZEN_AFTER, allowInMemory = false }: FenceOptions = {}) {
    const isDuration = typeof frozenAfter === 'number' && frozenAfter > 0;
    if (!isDuration) throw new RangeError('invalid frozenAfter: use a positive number of milliseconds');
    this.#pool = poolQuery(pool);
    this.#options = { frozenAfter, allowInMemory };
  }

  /** Creates the table ticketing_fences if it doesn't exist. Several processes can call it at the same time. */
  async migrate(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#pool(POSTGRESQL_TABLE);
        return;
      } catch (error) {
        if (attempt === MIGRATE_ATTEMPTS) throw error;
      }
    }
  }

  /**
   * Checks that no newer holder of the locks has written to the database, and keeps newer holders from writing until
   * the transaction ends. If a lock comes from a `hold` of several keys, all of those keys are checked.
   *
   * Await the check before any other statement, in the outermost transaction. After any error, none of the
   * transaction's writes can commit, so roll it back as usual.
   *
   * @throws StaleError if you no longer hold one of the locks.
   * @throws AlreadyAppliedError with `once`, if a transaction has already committed under the lock.
   * @throws UnprotectedError if the fence can't protect this transaction.
   */
  check(transaction: Database, locks: Lock | readonly Lock[], options?: CheckOptions): Promise<void> {
    const once = Boolean(options?.once);
    return WatchedPromise.of((awaited) => this.#check(transaction, locks, { ...this.#options, once, awaited }));
  }

  async #check(transaction: Database, locks: Lock | readonly Lock[], rules: Rules): Promise<void> {
    const query = transactionQuery(transaction);
    const [first, ...more] = eachKey([locks].flat());
    if (!first) {
      const error = new TypeError('fence: pass the lock from hold or acquire, or an array of such locks');
      await seal(query, error);
      throw error;
    }

    await new Check(query, clientTimeoutOf(transaction), rules, [first, ...more]).run();
  }
}

/** Returns a lock for each key, or none for invalid arguments. All libraries use this order, to prevent deadlocks. */
function eachKey(locks: Lock[]): Lock[] {
  if (!locks.every((lock) => lock instanceof Lock)) return [];
  const tenures = new Set(locks.map((lock) => lock.tenure));
  const all = [...tenures].flatMap((tenure) => [...tenure.grants.keys()].map((key) => new Lock(tenure, key)));
  return all.sort((a, b) => Buffer.compare(Buffer.from(a.key), Buffer.from(b.key)));
}
