/** A place in a line. */
export interface Place {
  /** Resolves when its owner may ask the servers. It is missing if the owner may do so at once. */
  turn?: Promise<void>;
  isFirst(): boolean;
  leave(): void;
}

/** Callers that take turns, in the order of their arrival. */
export class Line {
  readonly #admitted = new Set<() => void>();
  readonly #waiting = new Set<() => void>();

  /** `turns` says how many may have their turn at once. `onEmpty` is called when the last one has left. */
  constructor(
    private readonly turns: number,
    private readonly onEmpty?: () => void,
  ) {}

  get size(): number {
    return this.#admitted.size + this.#waiting.size;
  }

  join(): Place {
    let admit = () => {};
    const mustWait = this.#waiting.size > 0 || this.#admitted.size >= this.turns;
    const turn = mustWait ? new Promise<void>((resolve) => (admit = resolve)) : undefined;
    (mustWait ? this.#waiting : this.#admitted).add(admit);

    const isFirst = () => this.#admitted.values().next().value === admit;
    return { turn, isFirst, leave: () => this.#leave(admit) };
  }

  #leave(admit: () => void): void {
    if (!this.#admitted.has(admit) && !this.#waiting.has(admit)) return;
    this.#admitted.delete(admit);
    this.#waiting.delete(admit);
    if (this.size === 0) this.onEmpty?.();

    for (const next of this.#waiting) {
      if (this.#admitted.size >= this.turns) return;
      this.#waiting.delete(next);
      this.#admitted.add(next);
      next();
    }
  }
}
