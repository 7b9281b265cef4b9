// Signals: the caller's AbortSignal, and the cheaper one that the library uses for itself.

/** An AbortController and its signal in one. Node's own are too slow to create and abort for each request. */
export class Aborter {
  aborted = false;
  #reason?: unknown;
  #makeReason?: () => unknown;
  #callbacks?: Set<() => void>;
  #controller?: AbortController;

  get reason(): unknown {
    if (this.#makeReason) this.#reason = this.#makeReason();
    this.#makeReason = undefined;
    return this.#reason;
  }

  /** Returns a real signal for the user's code, the same one each time. */
  toAbortSignal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.aborted) this.#controller.abort(this.reason);
    return this.#controller.signal;
  }

  /** Only the first call counts. The reason is made when it is first read, because an error's stack is slow to get. */
  abort(makeReason?: () => unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.#makeReason = makeReason;
    this.#callbacks?.forEach((callback) => callback());
    this.#controller?.abort(this.reason);
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }

  /** See onAbort. */
  listen(callback: () => void): () => void {
    this.#callbacks ??= new Set();
    this.#callbacks.add(callback);
    return () => this.#callbacks?.delete(callback);
  }
}

export type Signal = AbortSignal | Aborter;

// Each AbortSignal gets one listener, because Node warns of a leak if many calls listen to the same signal.
const followers = new WeakMap<AbortSignal, Aborter>();

/** Calls back when a signal aborts later, and returns a function that cancels that. */
export function onAbort(signal: Signal | undefined, callback: () => void): () => void {
  if (!signal) return () => {};
  if (signal instanceof Aborter) return signal.listen(callback);
  const follower = followers.get(signal) ?? follow(signal);
  return follower.listen(callback);
}

/** Returns a signal that aborts when the last of some signals does. None of them may have aborted yet. */
export function whenAllAbort(signals: (Signal | undefined)[]): Aborter {
  const all = new Aborter();
  let left = signals.length;
  for (const signal of signals) {
    onAbort(signal, () => {
      left--;
      if (left === 0) all.abort();
    });
  }
  return all;
}

function follow(signal: AbortSignal): Aborter {
  const follower = new Aborter();
  followers.set(signal, follower);
  signal.addEventListener('abort', () => follower.abort(), { once: true });
  return follower;
}
