// Limits the renewals that are under way at once (README.md, "Many locks").

import { Line, type Place } from './line';

const MIN_TURNS = 64;
const MAX_TURNS = 1024;
const SAMPLES = 16; // the fastest of this many recent answers shows how long a renewal takes
const PATIENCE = 1 / 10; // the part of a lease within which the whole line should be served

/**
 * A client's due renewals of similar leases. Each one that has its turn needs a connection, so there are only a few
 * turns, unless the answers are so slow that a few couldn't serve the line in time. Silence adds no turns.
 */
export class Renewals {
  readonly #line = new Line(() => this.#turns());
  readonly #answerTimes: number[] = []; // as parts of their leases

  join(): Place {
    return this.#line.join();
  }

  /** Notes how long it took to confirm a renewal for a lease of this length. */
  note(time: number, lease: number): void {
    this.#answerTimes.push(time / lease);
    if (this.#answerTimes.length > SAMPLES) this.#answerTimes.shift();
  }

  #turns(): number {
    const answerTime = this.#answerTimes.length > 0 ? Math.min(...this.#answerTimes) : 0;
    const needed = (this.#line.size * answerTime) / PATIENCE;
    return Math.min(Math.max(needed, MIN_TURNS), MAX_TURNS);
  }
}
