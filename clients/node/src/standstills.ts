import { now } from './time';

const MIN_LENGTH = 50; // a timer that is less late than this is on time
const MAX_KEPT = 4096; // standstills; at their shortest, they still cover the renewal time of the longest lease

/** The times in which this process stood still, as far as a late timer shows them. */
export class Standstills {
  readonly #past: { from: number; to: number }[] = [];
  #expected = Infinity;

  /** Notes that the process is running, and when the timer should fire next. */
  expect(next: number): void {
    const time = now();
    if (time - this.#expected >= MIN_LENGTH) this.#past.push({ from: this.#expected, to: time });
    if (this.#past.length > MAX_KEPT) this.#past.shift();
    this.#expected = Math.max(next, time);
  }

  /** Returns for how much of an interval the process stood still, and the whole length of its longest standstill. */
  during(start: number, end: number): { total: number; longest: number } {
    const current = { from: this.#expected, to: now() };
    let total = 0;
    let longest = 0;
    for (const { from, to } of [...this.#past, current]) {
      const overlap = Math.min(to, end) - Math.max(from, start);
      if (overlap <= 0) continue;
      total += overlap;
      longest = Math.max(longest, to - from);
    }
    return { total, longest };
  }
}
