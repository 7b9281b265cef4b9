/** A promise that shows when somebody waits for it. `await` calls `then` on a subclass, but not on a Promise. */
export class WatchedPromise<T> extends Promise<T> {
  onAwait = () => {};

  /** Calls `start` at once, with a promise that resolves when somebody waits for the result. */
  static of<T>(start: (awaited: Promise<void>) => Promise<T>): Promise<T> {
    let onAwait = () => {};
    const awaited = new Promise<void>((resolve) => (onAwait = resolve));
    const result = new WatchedPromise<T>((resolve) => resolve(start(awaited)));
    result.onAwait = onAwait;
    return result;
  }

  static override get [Symbol.species]() {
    return Promise;
  }

  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.onAwait();
    return super.then(onValue, onError);
  }
}
