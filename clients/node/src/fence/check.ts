// One check of one transaction.

import { messageOf } from '../errors';
import type { Lock } from '../lock';
import { SECOND, now, sleep, within } from '../time';
import { type Query, isClientTimeout } from './drivers';
import { AlreadyAppliedError, StaleError, UnprotectedError } from './errors';
import * as sql from './sql';

const WATCH_INTERVAL = SECOND; // how often a check that waits asks its locks, and looks for a frozen holder
const POOL_WAIT = 10 * SECOND; // for the second connection, before a warning
const SEAL_WAIT = 30 * SECOND; // how long the end of a rejected transaction is repeated after timeouts of pg

export interface Rules {
  once: boolean;
  frozenAfter: number;
  allowInMemory: boolean;
}

export class Check {
  /** The ID of the transaction's session, once it has the mark of the first lock. */
  #session?: string;
  #hasFailed = false;

  constructor(
    private readonly transaction: Query,
    private readonly pool: Query,
    private readonly rules: Rules,
    private readonly locks: [Lock, ...Lock[]],
  ) {}

  async run(): Promise<void> {
    const ended = new AbortController();
    void this.#watch(ended.signal);
    try {
      await this.#inspect();
      await this.#storeTokens();
      // Only a write shows a savepoint.
      const savepoints = await this.transaction(sql.POSTGRESQL_IN_SAVEPOINT);
      if (Number(savepoints) > 0) throw this.#late('is inside a savepoint, whose rollback would undo it');
    } catch (error) {
      this.#hasFailed = true;
      await seal(this.transaction, error);
      throw error;
    } finally {
      ended.abort();
    }
  }

  /** Throws unless the locks can fence, and the transaction is open and unused. */
  async #inspect(): Promise<void> {
    await this.transaction(sql.POSTGRESQL_SET_FLAG);
    const flag = await this.transaction(sql.POSTGRESQL_HAS_FLAG);
    if (flag !== '1') {
      const message = 'each statement would commit by itself: pass a transaction that has begun, not the pool';
      throw new UnprotectedError(this.locks[0].key, 'no_transaction', message);
    }

    for (const { key, exclusive, durable } of this.locks) {
      if (!exclusive) throw new UnprotectedError(key, 'not_exclusive', "a shared lock or a slot can't fence");
      if (durable || this.rules.allowInMemory) continue;
      const advice = 'start it with --data-dir, or set allowInMemory to accept the risk';
      throw new UnprotectedError(key, 'in_memory', `the server's tokens can repeat after a restart: ${advice}`);
    }

    const tables = await this.transaction(sql.POSTGRESQL_USED_TABLES);
    if (Number(tables) > 0) throw this.#late('follows the use of a table, which an earlier holder may have changed');
  }

  /** A stale token wins over an applied one, and both over a lost lock. */
  async #storeTokens(): Promise<void> {
    const [first] = this.locks;
    const halves = [half(first.token >> 32n), half(first.token)];
    this.#session = await this.transaction(sql.POSTGRESQL_MARK_HOLDER, first.key, ...halves);

    let applied: AlreadyAppliedError | undefined;
    for (const lock of this.locks) {
      // After a loss, it only reads, which waits for no other holder.
      const isAccepted = this.#loss() ? false : await this.#store(lock);
      if (isAccepted) continue;

      const { key, token } = lock;
      const stored = BigInt((await this.transaction(sql.POSTGRESQL_RESULT, key)) ?? 0);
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
  async #store({ key, token }: Lock): Promise<boolean> {
    const statement = this.rules.once ? sql.POSTGRESQL_ONCE : sql.POSTGRESQL_MANY;
    try {
      const row = await this.transaction(`${statement} RETURNING 1`, key, String(token));
      return row !== undefined;
    } catch (cause) {
      throw this.#loss({ cause }) ?? cause;
    }
  }

  /** Uses a second connection while the check waits. It never rejects, and warns only once. */
  async #watch(ended: AbortSignal): Promise<void> {
    const [first] = this.locks;
    let hasWarned = false;
    for (;;) {
      await sleep(Math.min(WATCH_INTERVAL, this.rules.frozenAfter), ended);
      if (ended.aborted) return;

      const attempt = this.#unblock().then(() => '', messageOf);
      const obstacle = (await within(POOL_WAIT, attempt)) ?? 'the pool has no second connection';
      if (obstacle && !hasWarned) {
        hasWarned = true;
        first.tenure.lease.warn(`lock "${first.key}": the fence waits, and cannot end a frozen holder: ${obstacle}`);
      }
      await attempt; // so that attempts don't pile up in the pool's queue
    }
  }

  /** Ends frozen predecessors. A check that can't pass anymore ends only its own wait. */
  async #unblock(): Promise<void> {
    if (!this.#session) return;
    if (this.#hasFailed || this.#loss()) {
      await this.pool(sql.POSTGRESQL_CANCEL_WAIT, this.#session, half(this.locks[0].token));
    } else if (this.rules.frozenAfter < Infinity) {
      await this.pool(sql.POSTGRESQL_END_FROZEN, this.#session, String(this.rules.frozenAfter / SECOND));
    }
  }

  #loss(options?: ErrorOptions): StaleError | undefined {
    const lost = this.locks.find((lock) => lock.remaining === 0);
    const message = 'lost: it has expired or was released, so another holder may be doing the work';
    return lost && new StaleError(lost.key, 'lost', message, options);
  }

  #late(reason: string): UnprotectedError {
    const advice = 'check first in the outermost transaction, with all locks in one call';
    const [{ key, tenure }] = this.locks;
    const error = new UnprotectedError(key, 'late', `the fence's check ${reason}: ${advice}`);
    tenure.lease.warn(error.message); // Knex replaces the error when it misses its savepoint
    return error;
  }
}

/** Returns the low 32 bits as a signed number, as advisory locks take them. */
function half(bits: bigint): string {
  return String(BigInt.asIntN(32, bits));
}

/**
 * Replaces a rejected transaction, with all its savepoints, by one that can't write. The driver doesn't notice that.
 * After "already applied" it is read-only, so it can end normally. Otherwise it has failed. This never rejects.
 */
export async function seal(transaction: Query, rejection: unknown): Promise<void> {
  if (rejection instanceof UnprotectedError && rejection.code === 'no_transaction') return;
  const deadline = now() + SEAL_WAIT;
  while (now() < deadline) {
    try {
      await transaction(sql.POSTGRESQL_RESTART);
      await transaction(rejection instanceof AlreadyAppliedError ? sql.POSTGRESQL_FORBID_WRITES : sql.POSTGRESQL_FAIL);
      return;
    } catch (error) {
      // Any other error is the intended one, or shows that the transaction has already ended.
      if (!isClientTimeout(error)) return;
    }
  }
}
