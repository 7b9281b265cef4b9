import { brand } from '../brand';
import { LockError, LockLostError } from '../errors';

/**
 * The fence rejected the transaction because you no longer hold the lock, so stop the work. The `code` is "stale" if a
 * newer holder has already written to the database, and "lost" if the lock has expired or was released.
 */
export class StaleError extends LockLostError {
  static override readonly name: string = 'StaleError';
}

/**
 * An earlier transaction has already committed under this lock, so treat this error as a success. Only a check with `{
 * once: true }` throws it.
 */
export class AlreadyAppliedError extends LockError {
  static override readonly name: string = 'AlreadyAppliedError';
}

/**
 * The fence can't protect the transaction. The `code` says why:
 *
 * - "late": the check came after the transaction had used a table, or inside a savepoint.
 * - "no_transaction": no transaction was open, for example because you passed the pool.
 * - "not_exclusive": the lock is shared or has several slots.
 * - "in_memory": the lock server has no data directory, so its fencing tokens can repeat after a restart.
 */
export class UnprotectedError extends LockError {
  static override readonly name: string = 'UnprotectedError';
}

brand(StaleError, AlreadyAppliedError, UnprotectedError);
