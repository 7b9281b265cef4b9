import { endOfTurn, now, timer } from './time';

const SAMPLES = 16; // of recent answers
const LOOK_INTERVAL = 20;

/**
 * How long the server needs for a renewal. A process that is short of CPU time reads its answers late, so an answer's
 * time counts only until the process last looked for input without finding it.
 */
export class AnswerTimes {
  readonly #times = new Array<number>(SAMPLES).fill(0);
  #lookedAt = -Infinity; // all input that had arrived by then has been read
  #isWatching = false;

  /** `isWaiting` reports whether any request is under way. */
  constructor(private readonly isWaiting: () => boolean) {}

  get fastest(): number {
    return Math.min(...this.#times);
  }

  /** Keeps looking for input until no request is under way. */
  watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    timer(LOOK_INTERVAL, () => void this.#look());
  }

  /** Notes that the answer to a request has just been read. */
  note(sent: number): void {
    this.#times.shift();
    this.#times.push(Math.max(this.#lookedAt - sent, 0));
  }

  async #look(): Promise<void> {
    const time = now();
    await endOfTurn();
    this.#lookedAt = time;
    this.#isWatching = false;
    if (this.isWaiting()) this.watch();
  }
}
