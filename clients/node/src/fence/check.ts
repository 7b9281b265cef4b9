// One check of one transaction.
//
// A caller that forgets its await goes on during the check, and then gives the connection to somebody else. So the
// first statement makes a commit fail. The last step, which allows the commit or seals the transaction, waits for the
// caller's await. The mistake then never passes by luck, and the seal doesn't hit another caller's transaction.

import type { Lock } from '../lock';
import { SECOND, now } from '../time';
import { type Query, isClientTimeout } from './drivers';
import { AlreadyAppliedError, StaleError, UnprotectedError } from './errors';
import * as sql from './sql';

const SEAL_WAIT = 30 * SECOND; // how long the end of a rejected transaction is repeated after timeouts of pg

export interface Rules {
  once: boolean;
  frozenAfter: number;
  allowInMemory: boolean;
  /** Resolves when the caller waits for the check. */
  awaited: Promise<void>;
}

export class Check {
  constructor(
    private readonly transaction: Query,
    private readonly clientTimeout: number,
    private readonly rules: Rules,
    private readonly locks: [Lock, ...Lock[]],
  ) {}

  async run(): Promise<void> {
    await this.#forbidCommit();
    try {
      await this.#decide().finally(() => this.rules.awaited);
      await this.transaction(sql.POSTGRESQL_ALLOW_COMMIT);
    } catch (error) {
      await seal(this.transaction, error);
      throw error;
    }
  }

  async #decide(): Promise<void> {
    await this.#inspect();
    await this.#storeTokens();

    // Only a write shows a savepoint.
    const savepoints = await this.#value(sql.POSTGRESQL_IN_SAVEPOINT);
    if (savepoints !== '0') throw this.#late('is inside a savepoint, whose rollback would undo it');
  }

  /** Throws unless a transaction is open. */
  async #forbidCommit(): Promise<void> {
    try {
      await this.transaction(sql.POSTGRESQL_FORBID_COMMIT);
    } catch (error) {
      // Each library wraps the error in its own way, so two more statements look for its cause.
      const mayBeOpen = await this.#isInTransaction().catch(() => true);
      if (mayBeOpen) {
        await seal(this.transaction, error);
        throw error;
      }
      const message = 'each statement would commit by itself: pass a transaction that has begun, not the pool';
      throw new UnprotectedError(this.locks[0].key, 'no_transaction', message);
    }
  }

  async #isInTransaction(): Promise<boolean> {
    await this.transaction(sql.POSTGRESQL_SET_FLAG);
    const flag = await this.#value(sql.POSTGRESQL_HAS_FLAG);
    return flag === '1';
  }

  /** Throws unless the locks can fence, and the transaction is unused. */
  async #inspect(): Promise<void> {
    for (const { key, exclusive, durable } of this.locks) {
      if (!exclusive) throw new UnprotectedError(key, 'not_exclusive', "a shared lock or a slot can't fence");
      if (durable || this.rules.allowInMemory) continue;
      const advice =
        'start it without --in-memory (version 0.10.0 needs --data-dir), or set allowInMemory to accept the risk';
      throw new UnprotectedError(key, 'in_memory', `the server's tokens can repeat after a restart: ${advice}`);
    }

    const tables = await this.#value(sql.POSTGRESQL_USED_TABLES);
    if (tables !== '0') throw this.#late('follows the use of a table, which an earlier holder may have changed');
  }

  /** A stale token wins over an applied one, and both over a lost lock. */
  async #storeTokens(): Promise<void> {
    let applied: AlreadyAppliedError | undefined;
    for (const lock of this.locks) {
      // After a loss, it only reads, which waits for no other holder.
      const isAccepted = this.#loss() ? false : await this.#store(lock);
      if (isAccepted) continue;

      const { key, token } = lock;
      const stored = BigInt((await this.#value(sql.POSTGRESQL_RESULT, key)) ?? 0);
      if (stored > token) {
        throw new StaleError(key, 'stale', `token ${token} is stale: a newer holder has written with token ${stored}`);
      }
      if (stored === token && this.rules.once) {
        applied ??= new AlreadyAppliedError(key, 'applied', `a transaction with token ${token} was already committed`);
      }
      if (!applied && !this.#loss()) throw new Error(`fence: the database did not store the token of "${key}"`);
    }

    // The statements may have waited for longer than a lock has lasted.
    const rejection = applied ?? this.#loss();
    if (rejection) throw rejection;
  }

  /** Locks the key's row until the transaction ends, and reports whether the database has accepted the token. */
  async #store({ key, token, tenure }: Lock): Promise<boolean> {
    const { once, frozenAfter } = this.rules;
    const frozenMs = frozenAfter === Infinity ? 0n : BigInt(Math.ceil(frozenAfter));
    const deadline = now() + this.clientTimeout; // the driver itself sees only one slice
    let logged = '';
    try {
      await this.transaction(sql.POSTGRESQL_PREPARE_STORE, key, String(token), String(once), String(frozenMs));
      for (;;) {
        await this.transaction(sql.POSTGRESQL_TRY_STORE); // waits for one slice of time
        const [outcome, warning = ''] = await this.transaction(sql.POSTGRESQL_STORE_OUTCOME);
        if (warning !== logged) tenure.lease.warn(`lock ${JSON.stringify(key)}: fence: ${warning}`);
        logged = warning;

        // A lost lock must end no other session.
        if (outcome !== 'waiting' || this.#loss()) return outcome === 'accepted';
        if (now() >= deadline) throw new Error(`Query read timeout: another transaction blocks the fence of "${key}"`);
        await this.transaction(sql.POSTGRESQL_PREPARE_RETRY);
      }
    } catch (cause) {
      throw this.#loss({ cause }) ?? cause;
    }
  }

  /** Returns the first column of a statement's first row. */
  async #value(statement: string, ...values: string[]): Promise<string | undefined> {
    const [value] = await this.transaction(statement, ...values);
    return value;
  }

  #loss(options?: ErrorOptions): StaleError | undefined {
    const lost = this.locks.find((lock) => lock.remaining === 0);
    const message = 'lost: it has expired or was released, so another holder may be doing the work';
    return lost && new StaleError(lost.key, 'lost', message, options);
  }

  #late(reason: string): UnprotectedError {
    const advice = 'await the check first in the outermost transaction, with all locks in one call';
    const [{ key, tenure }] = this.locks;
    const error = new UnprotectedError(key, 'late', `the fence's check ${reason}: ${advice}`);
    tenure.lease.warn(error.message); // Knex replaces the error when it misses its savepoint
    return error;
  }
}

/**
 * Replaces a rejected transaction, with all its savepoints, by one that can't write. The driver doesn't notice that.
 * After "already applied" it is read-only, so it can end normally. Otherwise it has failed. This never rejects.
 */
export async function seal(transaction: Query, rejection: unknown): Promise<void> {
  const deadline = now() + SEAL_WAIT;
  while (now() < deadline) {
    try {
      // The new transaction inherits this, so a write that is already queued fails too.
      await transaction(sql.POSTGRESQL_FORBID_WRITES).catch(() => {});
      await transaction(sql.POSTGRESQL_RESTART);
      await transaction(rejection instanceof AlreadyAppliedError ? sql.POSTGRESQL_FORBID_WRITES : sql.POSTGRESQL_FAIL);
      return;
    } catch (error) {
      // Any other error is the intended one, or shows that the transaction has already ended.
      if (!isClientTimeout(error)) return;
    }
  }
}
