import { Aborter } from './abort';
import { LockLostError, type StoppedError } from './errors';
import { type Loss, describeExpiry } from './loss';
import { TICK, after, now } from './time';

const MARGIN = 1 / 20; // the part of the lease that the work gets for stopping
const MAXIMUM_REACHED = 'it has reached its maximum: finish sooner, call extend, or raise the maximum';

/**
 * The count of a hold's time. The loss of one key is the loss of the hold, and a lost lock stays lost.
 * Readers compare the count with the clock themselves, so a late timer can't hide a loss.
 */
export class Lease {
  /** An operator's request to stop. It ends neither the lock nor its renewals. */
  stop?: StoppedError;
  /** Aborts when the work has ended, or will never start. */
  readonly ended = new Aborter();
  /** Aborts at the same time, or at the maximum if that comes first. */
  readonly renewalsEnded = new Aborter();
  /** Why the last request failed, or "". */
  obstacle = '';
  /** The message with which a server has refused the client token since the last renewal, or "". */
  tokenRefusal = '';
  /** For each key, a function that returns why its lease has run out, if that is known. */
  readonly explanations = new Map<string, () => Loss | undefined>();
  /** When the maximum was reached, if that is why the lock was lost. */
  maximumReachedAt?: number;
  /** Called once, when the lock is lost. */
  onLoss = (loss: LockLostError) => this.warn(loss.message);
  readonly #ends = new Map<string, number>();
  readonly #lostKeys = new Set<string>();
  readonly #work = new Aborter();
  #loss?: LockLostError;
  #maximumAt = Infinity; // by `clock`
  #cancelTimer = () => {};

  constructor(
    readonly length: number,
    readonly warn: (message: string) => void,
    /** The lease is renewed as often as one of this length. */
    readonly pace: number,
    /** The clock by which the maximum counts. */
    private readonly clock: () => number,
  ) {}

  /** Aborts when the wait or the work must end. */
  get signal(): Aborter {
    this.loss();
    return this.#work;
  }

  has(key: string): boolean {
    return this.#ends.has(key);
  }

  /** Returns when a key's lease ends, or that of the key that ends first. */
  endOf(key?: string): number {
    const end = key === undefined ? Math.min(...this.#ends.values()) : this.#ends.get(key);
    return end ?? Infinity;
  }

  /** Returns the time that a key has left, or the key that ends first. */
  left(key?: string): number {
    return this.endOf(key) - now();
  }

  /** Returns how long the work may go on without another renewal. */
  remaining(): number {
    return Math.min(this.left(), this.#untilMaximum());
  }

  /** Starts or restarts the maximum. */
  limit(maximum: number): void {
    this.#maximumAt = this.clock() + maximum;
    this.#watch();
  }

  /** Reads the clock, and returns the loss if there is one. */
  loss(): LockLostError | undefined {
    if (this.#loss || this.ended.aborted || this.#ends.size === 0 || this.remaining() > 0) return this.#loss;
    for (const key of this.#ends.keys()) {
      const untilMaximum = this.#untilMaximum();
      const maximumAt = now() + untilMaximum;
      // After a long standstill, the lease may have run out before the maximum.
      if (untilMaximum <= 0 && maximumAt <= this.endOf()) this.#reachMaximum(key, maximumAt);
      else if (this.left(key) <= 0) this.#expire(key);
      if (this.#loss) break;
    }
    return this.#loss;
  }

  /** Reports whether this key itself is lost, and not only another one of the hold. */
  isLost(key: string): boolean {
    if (!this.#loss) return false;
    return this.#lostKeys.has(key) || this.left(key) <= 0 || this.#untilMaximum() <= 0;
  }

  /** Counts a grant or a renewal. A key that has expired stays expired. */
  extend(key: string, validUntil: number): void {
    this.loss();
    if (this.left(key) <= 0) return;
    this.#ends.set(key, validUntil - this.length * MARGIN);
    this.obstacle = '';
    this.tokenRefusal = '';
    this.#watch();
  }

  lose(key: string, reason: string): void {
    this.#lostKeys.add(key);
    if (this.#loss || this.ended.aborted) return;
    this.#loss = new LockLostError(key, 'lost', `lost: ${reason}`);
    this.#work.abort(() => this.#loss);
    this.onLoss(this.#loss);
  }

  askToStop(stop: StoppedError): void {
    if (this.stop || this.ended.aborted) return;
    this.stop = stop;
    this.warn(stop.message);
    this.#work.abort(() => stop);
  }

  /** Ends the wait or the work, for example because the caller's own signal has aborted. */
  cancel(reason: unknown): void {
    this.#work.abort(() => reason);
  }

  /** Ends the renewals, and tells whatever the work has left running. */
  end(key: string, message: string): void {
    this.loss();
    this.#cancelTimer();
    this.ended.abort();
    this.renewalsEnded.abort();
    this.#work.abort(() => new LockLostError(key, 'released', message));
  }

  #untilMaximum(): number {
    return this.#maximumAt === Infinity ? Infinity : this.#maximumAt - this.clock();
  }

  #reachMaximum(key: string, reachedAt: number): void {
    this.maximumReachedAt = reachedAt;
    this.lose(key, MAXIMUM_REACHED);
    this.renewalsEnded.abort();
  }

  #expire(key: string): void {
    const loss = this.explanations.get(key)?.();
    const reason = describeExpiry(loss, this.tokenRefusal || this.obstacle);
    this.lose(key, `the lease was not renewed in time: ${reason}`);
  }

  /** The maximum also counts after the loss of one key, because the others are still renewed. */
  #watch(): void {
    this.#cancelTimer();
    const untilMaximum = this.#untilMaximum();
    const timeLeft = this.loss() ? untilMaximum : this.remaining();
    if (untilMaximum <= 0) this.renewalsEnded.abort();
    if (this.renewalsEnded.aborted || (this.#loss && untilMaximum === Infinity)) return;
    this.#cancelTimer = after(Math.min(timeLeft, TICK), () => this.#watch());
  }
}
