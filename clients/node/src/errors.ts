import { brand, isInstance } from './brand';

/** The base class of this library's errors. An invalid argument throws a TypeError or RangeError instead. */
export class LockError extends Error {
  static override readonly name: string = 'LockError'; // a minifier renames the classes
  /** The key (the name of the lock) that the error is about. */
  readonly key: string;
  /**
   * Identifies the cause. It is an error code of the HTTP API, such as "held" or "unauthorized", or one of the
   * library's own codes, such as "lost".
   */
  readonly code: string;

  constructor(key: string, code: string, message: string, options?: ErrorOptions) {
    super(`lock ${JSON.stringify(key)}: ${message}`, options);
    this.name = new.target.name;
    this.key = key;
    this.code = code;
  }

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return isInstance(value, this);
  }
}

/**
 * The lock wasn't available within the `wait`, because another client held it or a cooldown was still running. Your
 * work didn't run. A server has confirmed this, so it is safe to skip the work.
 */
export class HeldError extends LockError {
  static override readonly name: string = 'HeldError';
  /**
   * The name of the client that has held the lock longest, which can be "". If the holders differ in their slots, only
   * those with the fewest count. Escape the name before you display it.
   *
   * It is undefined during a cooldown or a pause, or between two holders.
   */
  declare holder?: string;
  /** The milliseconds since `holder` acquired the lock, not counting the servers' outages. */
  declare heldFor?: number;
  /** With `holder`, the number of holders. It is more than 1 only for a semaphore or a shared lock. */
  declare holderCount?: number;
  /** The note of `holder`, if it has one. Escape it before you display it. */
  declare holderNote?: string;
  /** If `holder` has reserved the lock, as with `ticketing acquire --for`, the milliseconds until that ends. */
  declare reservedFor?: number;
}

/** An admin has paused the job, so your work didn't run. The skipped run doesn't count as a success. */
export class PausedError extends HeldError {
  static override readonly name: string = 'PausedError';
}

/**
 * The job has already succeeded for this scheduled time or `oncePer` period, usually on another host. Your work didn't
 * run, and it is safe to skip it.
 */
export class AlreadyDoneError extends LockError {
  static override readonly name: string = 'AlreadyDoneError';
  /**
   * False if the skip may be a mistake, so that a run may be missing. That happens if the earlier success used a
   * different schedule or period, or if this run started late.
   */
  expected = true;
}

/**
 * The job's next scheduled time or `oncePer` period began while this call was waiting for the lock. Your work didn't
 * run, and no other host is known to have succeeded in its place.
 */
export class PeriodOverError extends LockError {
  static override readonly name: string = 'PeriodOverError';
  /** See {@link HeldError.holder}. */
  declare holder?: string;
  /** See {@link HeldError.heldFor}. */
  declare heldFor?: number;
  /** See {@link HeldError.holderCount}. */
  declare holderCount?: number;
  /** See {@link HeldError.holderNote}. */
  declare holderNote?: string;
  /** See {@link HeldError.reservedFor}. */
  declare reservedFor?: number;
}

/**
 * No server granted or refused the lock in time, for example during an outage. Your work didn't run. Report this error
 * instead of skipping the work silently, because other hosts may not be doing the work either.
 */
export class UnavailableError extends LockError {
  static override readonly name: string = 'UnavailableError';
}

/**
 * The request can't succeed until you correct it or the configuration, for example a wrong client token or CA
 * certificate. Your work didn't run, and retrying won't help.
 */
export class RejectedError extends LockError {
  static override readonly name: string = 'RejectedError';
}

/**
 * The call appears to be waiting for a lock that its own caller holds, and locks aren't reentrant. The library throws
 * this error if the enclosing `hold` of the same key is still running after 4 seconds.
 */
export class NestedError extends LockError {
  static override readonly name: string = 'NestedError';
}

/**
 * The lock ended before your work did, for example because its lease couldn't be renewed in time. Another client may
 * have held the lock and worked at the same time, so check what both have written.
 */
export class LockLostError extends LockError {
  static override readonly name: string = 'LockLostError';
}

/** An admin has asked your `stoppable` work to stop. The lock stays held until the work has ended. */
export class StoppedError extends LockError {
  static override readonly name: string = 'StoppedError';
}

/**
 * Your work succeeded, but no server confirmed that it recorded the success or started the cooldown. The job may
 * therefore run again. The code "late" means that the success was recorded, but too late to start the cooldown.
 *
 * The library keeps reporting the success, and delays the end of your program for that until the lease is over. An
 * uncaught error or `process.exit` ends the program at once, so catch this error.
 */
export class UnconfirmedError extends LockError {
  static override readonly name: string = 'UnconfirmedError';
}

brand(LockError, HeldError, PausedError, AlreadyDoneError, PeriodOverError, UnavailableError, RejectedError);
brand(NestedError, LockLostError, StoppedError, UnconfirmedError);

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
