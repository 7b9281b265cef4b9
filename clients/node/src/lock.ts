import type { Body } from './api';
import type { Children } from './children';
import { LockLostError } from './errors';
import type { Lease } from './lease';
import { checkMaximum } from './terms';

const OUTCOMES = ['succeeded', 'failed', 'timed_out', 'cut_short', 'interrupted'] as const;

/**
 * How a run of a job ended. Only "succeeded" and "cut_short" count as a success, which makes other hosts skip the same
 * scheduled time or period. "cut_short" means that the work succeeded, but leftover processes had to be stopped.
 */
export type Outcome = (typeof OUTCOMES)[number];

/** @internal What the Lock objects of one hold share. */
export interface Tenure {
  lease: Lease;
  grants: Map<string, Body>;
  reported?: Outcome;
  /** Unset until the work starts a child process. */
  children?: Children;
  /** Work that ends with this error has stopped by itself. */
  thrownByCheck?: unknown;
}

/** A lock that your work holds. `Locks.hold` passes it to your function, and renews and releases it for you. */
export class Lock {
  /** The name of the lock. If you passed several keys to `hold`, this is the first one, and `of` gives the others. */
  readonly key: string;
  /**
   * The fencing token, a number that is greater than that of every earlier holder. Send it with your writes, so that
   * your database can reject writes from a client that has lost the lock.
   */
  readonly token: bigint;
  /**
   * True if no other client can hold the lock at the same time. It is false with `shared` or several `slots`, and the
   * fencing token then can't protect your writes.
   */
  readonly exclusive: boolean;
  /** True if the server stores its locks on disk, so that fencing tokens keep increasing after a restart. */
  readonly durable: boolean;
  /** The scheduled time that this run belongs to, such as today at 02:00. It is undefined without a `schedule`. */
  readonly tick: Date | undefined;
  readonly #tenure: Tenure;

  /** @internal */
  constructor(tenure: Tenure, key: string) {
    const grant = tenure.grants.get(key);
    if (!grant?.token) throw new RangeError(`the key ${JSON.stringify(key)} is not part of this hold`);
    this.#tenure = tenure;
    this.key = key;
    this.token = BigInt(grant.token);
    this.exclusive = grant.exclusive === true;
    this.durable = grant.durable === true;
    this.tick = grant.tick ? new Date(grant.tick) : undefined;
  }

  /** @internal */
  get tenure(): Tenure {
    return this.#tenure;
  }

  /**
   * Aborts when the lock is lost, an admin stops the work, the `signal` that you passed to `hold` aborts, or the work
   * has ended. Pass it to `fetch`, streams and child processes. `hold` keeps the lock until a child that was aborted
   * has exited, and then for up to one lease while the processes that it has started keep its output pipes open.
   */
  get signal(): AbortSignal {
    return this.#tenure.lease.signal.toAbortSignal();
  }

  /**
   * How many milliseconds the lock will last if it isn't renewed again. The value is 0 once the lock is lost or
   * released. An admin's request to stop doesn't change it, because the lock stays held.
   */
  get remaining(): number {
    const { lease } = this.#tenure;
    return lease.loss() || lease.ended.aborted ? 0 : Math.max(0, lease.remaining());
  }

  /**
   * Throws if your work must end, which is in the same cases in which `signal` aborts. Call it before each write.
   * Because it reads the clock, it notices a lost lock even right after the event loop was blocked.
   */
  check(): void {
    const { lease } = this.#tenure;
    if (!lease.signal.aborted) return;
    this.#tenure.thrownByCheck = lease.loss() ?? lease.signal.reason;
    throw this.#tenure.thrownByCheck;
  }

  /**
   * Restarts the `maximum`, so that the lock ends this many milliseconds from now, even if that is sooner than before.
   * Call it whenever your work makes progress, and another process can take over if the work hangs. It sends no request
   * and doesn't change the lease, which the library renews by itself.
   *
   * @returns false if the lock is already lost or released, or has reached its maximum. It then stays ended.
   * @throws RangeError unless `maximum` is a positive number or Infinity.
   */
  extend(maximum: number): boolean {
    checkMaximum(maximum);
    const isHeld = this.remaining > 0;
    if (isHeld) this.#tenure.lease.limit(maximum);
    return isHeld;
  }

  /**
   * Returns the lock for another of the keys that you passed to `hold`, so that you can read its fencing token.
   *
   * @throws RangeError if `key` isn't one of those keys.
   */
  of(key: string): Lock {
    return new Lock(this.#tenure, key);
  }

  /**
   * Sets the outcome that the server records for this run of a job. For example, report "succeeded" if the work is
   * complete although it was asked to stop.
   *
   * @throws LockLostError if you call it after the work has ended.
   */
  report(outcome: Outcome): void {
    if (!OUTCOMES.includes(outcome)) throw new TypeError(`invalid outcome: use one of ${OUTCOMES.join(', ')}`);
    if (this.#tenure.lease.ended.aborted) throw new LockLostError(this.key, 'released', 'report came after the work');
    this.#tenure.reported = outcome;
  }
}
