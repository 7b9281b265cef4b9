// A lock that is acquired and released in separate calls.

import { LockLostError } from './errors';
import { type Acquired, finish } from './hold';
import { Lock } from './lock';
import { keepAlive } from './time';

/**
 * A lock from `Locks.acquire`, which the library renews until you call `release` or its `maximum` is reached. It
 * doesn't keep the process alive, and garbage collection never releases it.
 */
export class Handle extends Lock {
  readonly #acquired: Acquired;
  #isReleased = false;

  /** @internal */
  constructor(acquired: Acquired) {
    const { call, tenure } = acquired;
    super(tenure, call.terms.keys[0]);
    this.#acquired = acquired;
    acquired.ignoreSignal();

    // A loss sends no release, because the work may still be running. The rest of the lease gives it time to stop.
    tenure.lease.onLoss = (loss) => {
      acquired.leave();
      call.client.logError(loss.message);
    };
    tenure.lease.limit(call.terms.maximum);
  }

  /**
   * Releases all of the handle's keys, so call it only after your work has ended. Further calls do nothing. During an
   * outage, it resolves after 5 seconds, and the library keeps trying in the background.
   *
   * @throws LockLostError if the lock was lost or reached its `maximum` before this call.
   */
  async release(): Promise<void> {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#acquired.leave();
    try {
      await keepAlive(finish(this.#acquired, { settled: { status: 'fulfilled', value: undefined } }));
    } catch (error) {
      const isNewLoss = error instanceof LockLostError && !this.tenure.lease.loss();
      if (isNewLoss) this.#acquired.call.client.logError(error.message);
      throw error;
    }
  }
}
