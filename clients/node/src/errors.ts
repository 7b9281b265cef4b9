/** The base of this library's errors. An invalid argument throws a TypeError or RangeError instead. */
export class LockError extends Error {
  static override readonly name: string = 'LockError'; // a minifier renames the classes
  readonly key: string;
  /** The code of the HTTP API, such as "held" or "unauthorized", or one of this library, such as "lost". */
  readonly code: string;

  constructor(key: string, code: string, message: string, options?: ErrorOptions) {
    super(`lock ${JSON.stringify(key)}: ${message}`, options);
    this.name = new.target.name;
    this.key = key;
    this.code = code;
  }
}

/** A server answered that the key stayed locked, or cooled down, for the whole wait. */
export class HeldError extends LockError {
  static override readonly name: string = 'HeldError';
}

/** An operator has paused the job. This run is skipped, and its period is not done. */
export class PausedError extends HeldError {
  static override readonly name: string = 'PausedError';
}

/** The job has succeeded in this period. Skip it. */
export class AlreadyDoneError extends LockError {
  static override readonly name: string = 'AlreadyDoneError';
  /** False if that success had another period or schedule, or this run is late. A run may then be missing. */
  expected = true;
}

/** The period ended without a success, and this run did not start. */
export class PeriodOverError extends LockError {
  static override readonly name: string = 'PeriodOverError';
}

/** No server decided in time. Perhaps nobody does the work, so don't skip it in silence. */
export class UnavailableError extends LockError {
  static override readonly name: string = 'UnavailableError';
}

/** The request can't succeed as it is, for example because of the client token or the CA. */
export class RejectedError extends LockError {
  static override readonly name: string = 'RejectedError';
}

/** The caller seems to wait for its own lock: the hold that has started this call still runs after 4 s. */
export class NestedError extends LockError {
  static override readonly name: string = 'NestedError';
}

/** The lock ended before the work did. Another holder may have worked at the same time. */
export class LockLostError extends LockError {
  static override readonly name: string = 'LockLostError';
}

/** An operator has asked the work to stop. The lock stays held until the work has ended. */
export class StoppedError extends LockError {
  static override readonly name: string = 'StoppedError';
}

/** The work succeeded, but no server confirmed its period or cooldown. The job may run again. */
export class UnconfirmedError extends LockError {
  static override readonly name: string = 'UnconfirmedError';
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
