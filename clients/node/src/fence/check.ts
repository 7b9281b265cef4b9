// One check of one transaction.
//
// A caller that forgets its await goes on during the check, and then gives the connection to somebody else. So the
// first statement makes a commit fail. The last step, which allows the commit or seals the transaction, waits for the
// caller's await. The mistake then never passes by luck, and the seal doesn't hit another caller's transaction.
// If the caller already awaits the check, the statement that stores the tokens allows the commit too.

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

/** The result of the statement try_store. clients/fence-sql describes the statements and their outcomes. */
interface Attempt {
  outcome: string | undefined;
  /** How many keys have passed. */
  accepted: number;
  warning: string;
}

export class Check {
  /** Whether the statement that has stored the tokens has also allowed the commit. */
  #mayCommit = false;
  #isAwaited = false;

  constructor(
    private readonly transaction: Query,
    private readonly clientTimeout: number,
    private readonly rules: Rules,
    private readonly locks: [Lock, ...Lock[]],
  ) {}

  async run(): Promise<void> {
    const awaited = this.rules.awaited.then(() => (this.#isAwaited = true));
    await this.#forbidCommit();
    try {
      await this.#storeTokens().finally(() => awaited);
      if (!this.#mayCommit) await this.transaction(sql.POSTGRESQL_ALLOW_COMMIT);
    } catch (error) {
      await seal(this.transaction, error);
      throw error;
    }
  }

  /** Also passes the arguments of the first store. Throws unless a transaction is open. */
  async #forbidCommit(): Promise<void> {
    try {
      await this.transaction(sql.POSTGRESQL_FORBID_COMMIT, ...this.#arguments(this.locks, 'all'));
    } catch (error) {
      // Each library wraps the error in its own way, so two more statements look for its cause.
      const mayBeOpen = await this.#isInTransaction().catch(() => true);
      if (mayBeOpen) {
        await seal(this.transaction, error);
        throw error;
      }
      throw this.#noTransaction();
    }
  }

  async #isInTransaction(): Promise<boolean> {
    await this.transaction(sql.POSTGRESQL_SET_FLAG);
    const flag = await this.#value(sql.POSTGRESQL_HAS_FLAG);
    return flag === '1';
  }

  #requireFencingLocks(): void {
    for (const { key, exclusive, durable } of this.locks) {
      if (!exclusive) throw new UnprotectedError(key, 'not_exclusive', "a shared lock or a slot can't fence");
      if (durable || this.rules.allowInMemory) continue;
      const advice = 'start it without --in-memory, or set allowInMemory to accept the risk';
      throw new UnprotectedError(key, 'in_memory', `the server's tokens can repeat after a restart: ${advice}`);
    }
  }

  /** A stale token wins over an applied one, and both over a lost lock. */
  async #storeTokens(): Promise<void> {
    this.#requireFencingLocks();
    let applied: AlreadyAppliedError | undefined;
    for await (const { key, token } of this.#unstored()) {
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

  /** Stores the tokens in order, and yields each lock whose token wasn't stored. A loss ends the stores. */
  async *#unstored(): AsyncGenerator<Lock> {
    let rest: Lock[] = this.locks;
    if (this.#loss()) {
      await this.#store([], this.#arguments([], 'all')); // a late check must not count as already applied
      return yield* rest;
    }
    do {
      const isFirst = rest === this.locks;
      const values = this.#arguments(rest, isFirst ? 'all' : 'none');
      const { outcome, accepted } = await this.#store(rest, isFirst && this.#isAwaited ? undefined : values);
      const done = outcome === 'accepted' ? accepted : accepted + 1;
      yield* rest.slice(accepted, done);
      rest = rest.slice(done);
    } while (rest.length > 0 && !this.#loss());
    yield* rest;
  }

  /** Returns the parameters of the statements prepare_store and forbid_commit. */
  #arguments(locks: Lock[], inspect: 'all' | 'none'): string[] {
    const { once, frozenAfter } = this.rules;
    const keys = array(locks.map((lock) => lock.key));
    const tokens = array(locks.map((lock) => String(lock.token)));
    const frozenMs = frozenAfter === Infinity ? 0n : BigInt(Math.ceil(frozenAfter));
    const idleMs = '0';
    return [keys, tokens, String(once), String(frozenMs), idleMs, inspect];
  }

  /**
   * Locks the keys' rows until the transaction ends, up to one that is rejected or has to wait. Without `values`, it
   * uses the arguments of `#forbidCommit`, and allows the commit if all keys pass at once.
   */
  async #store(locks: Lock[], values?: string[]): Promise<Attempt> {
    let result: Attempt;
    try {
      if (values) await this.transaction(sql.POSTGRESQL_PREPARE_STORE, ...values);
      const deadline = now() + this.clientTimeout; // the driver itself sees only one slice
      result = await this.#tryStore();
      this.#mayCommit = !values && result.outcome === 'accepted';
      const blocked = locks[result.accepted];
      if (blocked) result = await this.#wait(blocked, result, deadline);
    } catch (cause) {
      throw this.#loss({ cause }) ?? cause;
    }

    switch (result.outcome) {
      case 'accepted':
      case 'rejected':
      case 'waiting':
        return result;
      case 'no_transaction':
        throw this.#noTransaction();
      case 'used_table':
        throw this.#late('follows the use of a table, which an earlier holder may have changed');
      case 'in_savepoint':
        throw this.#late('is inside a savepoint, whose rollback would undo it');
      case 'uninspected':
        throw new Error(`fence: cannot tell whether the transaction has already used a table: ${result.warning}`);
      default:
        throw new Error('fence: the database did not report whether it accepted the tokens');
    }
  }

  /** Repeats an attempt while the key's row is blocked. A lost lock stops, because it must end no other session. */
  async #wait({ key, tenure }: Lock, first: Attempt, deadline: number): Promise<Attempt> {
    let result = first;
    while (result.outcome === 'waiting' && !this.#loss()) {
      if (now() >= deadline) throw new Error(`Query read timeout: another transaction blocks the fence of "${key}"`);
      const logged = result.warning;
      await this.transaction(sql.POSTGRESQL_PREPARE_RETRY);
      result = await this.#tryStore();
      if (result.warning !== logged) tenure.lease.warn(`lock ${JSON.stringify(key)}: fence: ${result.warning}`);
    }
    return result;
  }

  /** Waits for at most one slice of time at each key. */
  async #tryStore(): Promise<Attempt> {
    await this.transaction(sql.POSTGRESQL_TRY_STORE);
    const [outcome, accepted, warning = ''] = await this.transaction(sql.POSTGRESQL_STORE_OUTCOME);
    return { outcome, accepted: Number(accepted), warning };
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

  #noTransaction(): UnprotectedError {
    const message = 'each statement would commit by itself: pass a transaction that has begun, not the pool';
    return new UnprotectedError(this.locks[0].key, 'no_transaction', message);
  }

  #late(reason: string): UnprotectedError {
    const advice = 'await the check first in the outermost transaction, with all locks in one call';
    const [{ key, tenure }] = this.locks;
    const error = new UnprotectedError(key, 'late', `the fence's check ${reason}: ${advice}`);
    tenure.lease.warn(error.message); // Knex replaces the error when it misses its savepoint
    return error;
  }
}

/** Returns an array in PostgreSQL's syntax, because each driver has its own way to pass one. */
function array(values: string[]): string {
  const elements = values.map((value) => `"${value.replace(/["\\]/g, '\\$&')}"`);
  return `{${elements.join(',')}}`;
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
