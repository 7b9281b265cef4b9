/** The base of this library's errors. An invalid argument throws a TypeError or RangeError instead. */
export class LockError extends Error {
  override name = 'LockError'; // a minifier renames the classes
  readonly key: string;
  /** The code of the HTTP API, such as "held" or "unauthorized", or one of this library, such as "lost". */
  readonly code: string;

  constructor(key: string, code: string, message: string, options?: ErrorOptions) {
    super(`lock ${JSON.stringify(key)}: ${message}`, options);
    this.key = key;
    this.code = code;
  }
}

/** A server answered that the key stayed locked, or cooled down, for the whole wait. */
export class HeldError extends LockError {
  override name = 'HeldError';
}

/** An operator has paused the job. This run is skipped, and its period is not done. */
export class PausedError extends HeldError {
  override name = 'PausedError';
}

/** The job has succeeded in this period. Skip it. */
export class AlreadyDoneError extends LockError {
  override name = 'AlreadyDoneError';
  /** False if that success had another period or schedule, or this run is late. A run may then be missing. */
  expected = true;
}

/** The period ended without a success, and this run did not start. */
export class PeriodOverError extends LockError {
  override name = 'PeriodOverError';
}

/** No server decided in time. Perhaps nobody does the work, so don't skip it in silence. */
export class UnavailableError extends LockError {
  override name = 'UnavailableError';
}

/** The request can't succeed as it is, for example because of the client token or the CA. */
export class RejectedError extends LockError {
  override name = 'RejectedError';
}

/** The caller seems to wait for its own lock: the hold that has started this call still runs after 4 s. */
export class NestedError extends LockError {
  override name = 'NestedError';
}

/** The lock ended before the work did. Another holder may have worked at the same time. */
export class LockLostError extends LockError {
  override name = 'LockLostError';
}

/** An operator has asked the work to stop. The lock stays held until the work has ended. */
export class StoppedError extends LockError {
  override name = 'StoppedError';
}

/** The work succeeded, but no server confirmed its period or cooldown. The job may run again. */
export class UnconfirmedError extends LockError {
  override name = 'UnconfirmedError';
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
