// A lock that is acquired and released in separate calls.

import { timeWaited } from './claim';
import { LockLostError } from './errors';
import { type Acquired, finish } from './hold';
import { Lock } from './lock';
import { checkMaximum } from './terms';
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
    this.#limit(call.terms.maximum);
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
    if (isHeld) this.#limit(maximum);
    return isHeld;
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

  #limit(maximum: number): void {
    const { call, tenure } = this.#acquired;
    const end = timeWaited(call) + maximum;
    tenure.lease.limit(() => end - timeWaited(call));
  }
}
