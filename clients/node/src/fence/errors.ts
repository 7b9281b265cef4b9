import { LockError, LockLostError } from '../errors';

/** A newer holder has written (the code "stale"), or the lock has ended ("lost"). Stop the work. */
export class StaleError extends LockLostError {
  static override readonly name: string = 'StaleError';
}

/** A transaction with this token was committed before. Treat that as a success. Only `once` reports it. */
export class AlreadyAppliedError extends LockError {
  static override readonly name: string = 'AlreadyAppliedError';
}

/** The check can't protect the transaction. The code is "late", "no_transaction", "not_exclusive" or "in_memory". */
export class UnprotectedError extends LockError {
  static override readonly name: string = 'UnprotectedError';
}
