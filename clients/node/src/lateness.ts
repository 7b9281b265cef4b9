import { SECOND, now } from './time';

const MEMORY = 10 * SECOND; // for how long a late answer counts

/** How late a client's recent answers were, which tells an acquire how long a working node may need. */
export class Lateness {
  #time = 0;
  #expiry = -Infinity;
  #fastest = Infinity;

  get recent(): number {
    return now() < this.#expiry ? this.#time : 0;
  }

  /** The part of the recent lateness that even the fastest answer had, as on a slow network. */
  get unavoidable(): number {
    return Math.min(this.recent, this.#fastest);
  }

  /** Notes a time within which a node has answered. */
  noteRoundTrip(elapsed: number): void {
    this.#fastest = Math.min(this.#fastest, elapsed);
  }

  /** Notes the time of an answer, which the server was allowed to delay by the poll. */
  note(elapsed: number, poll: number): void {
    this.noteRoundTrip(elapsed);
    const time = elapsed - poll;
    if (time <= this.recent) return;
    this.#time = time;
    this.#expiry = now() + MEMORY;
  }
}
