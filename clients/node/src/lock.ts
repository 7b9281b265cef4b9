import type { Body } from './api';
import { LockLostError } from './errors';
import type { Lease } from './lease';

const OUTCOMES = ['succeeded', 'failed', 'timed_out', 'cut_short', 'interrupted'] as const;

/** How a job's run ended. Only "succeeded" and "cut_short" complete its period. */
export type Outcome = (typeof OUTCOMES)[number];

/** @internal What the Lock objects of one hold share. */
export interface Tenure {
  lease: Lease;
  grants: Map<string, Body>;
  reported?: Outcome;
}

/** A held key, as the work sees it. */
export class Lock {
  /** With several keys: the first one that was passed to `hold`. */
  readonly key: string;
  /** The fencing token: greater than that of every earlier grant. */
  readonly token: bigint;
  /** False with `shared` or several `slots`. Such a token can't fence. */
  readonly exclusive: boolean;
  /** Tokens increase across restarts of the server. */
  readonly durable: boolean;
  /** With a schedule: the tick to which this run belongs. */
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

  /** Aborts after a loss, an operator's stop, the abort of the caller's signal, or the end of the work. */
  get signal(): AbortSignal {
    return this.#tenure.lease.signal.toAbortSignal();
  }

  /** The milliseconds for which the lock lasts without a renewal: 0 after its loss or release, but not after a stop. */
  get remaining(): number {
    const { lease } = this.#tenure;
    return lease.loss() || lease.ended.aborted ? 0 : Math.max(0, lease.left());
  }

  /** Throws if the work must end. It reads the clock, so it also works right after a blocked event loop. */
  check(): void {
    const { lease } = this.#tenure;
    if (lease.signal.aborted) throw lease.loss() ?? lease.signal.reason;
  }

  /** Returns the same hold with the `key` and `token` of another of its keys. */
  of(key: string): Lock {
    return new Lock(this.#tenure, key);
  }

  /** Chooses a job's outcome, for example "succeeded" for work that is complete in spite of a stop. */
  report(outcome: Outcome): void {
    if (!OUTCOMES.includes(outcome)) throw new TypeError(`invalid outcome: use one of ${OUTCOMES.join(', ')}`);
    if (this.#tenure.lease.ended.aborted) throw new LockLostError(this.key, 'released', 'report came after the work');
    this.#tenure.reported = outcome;
  }
}
