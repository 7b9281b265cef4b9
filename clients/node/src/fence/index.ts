// The fence: PostgreSQL rejects the transactions of a holder that has lost its lock. See docs/fencing.md.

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

export interface FenceOptions {
  /**
   * A check ends the session of an earlier holder that blocks it, and has been idle for this many milliseconds.
   * The default is 10 s, and Infinity turns it off.
   */
  frozenAfter?: number;
  /** Accepts the tokens of a server without a data directory, although they can repeat after its restart. */
  allowInMemory?: boolean;
}

export interface CheckOptions {
  /** Lets only one transaction commit under this lock, so that you can retry it after any error. */
  once?: boolean;
}

/** Protects the transactions of one PostgreSQL database. */
export class Fence {
  readonly #pool: Query;
  readonly #options: Required<FenceOptions>;

  /** Takes a Pool of pg, a Knex instance, a PrismaClient, or a function that runs a statement. */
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
   * Protects a transaction with all keys of the locks' holds. Await it first, in the outermost transaction.
   * After any error, no write of that transaction can commit. Roll it back as usual.
   */
  check(transaction: Database, locks: Lock | readonly Lock[], options?: CheckOptions): Promise<void> {
    const once = Boolean(options?.once);
    return WatchedPromise.of((awaited) => this.#check(transaction, locks, { ...this.#options, once, awaited }));
  }

  async #check(transaction: Database, locks: Lock | readonly Lock[], rules: Rules): Promise<void> {
    const query = transactionQuery(transaction);
    const [first, ...more] = eachKey([locks].flat());
    if (!first) {
      const error = new TypeError('fence: pass the lock that the work has got from hold, or an array of such locks');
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
