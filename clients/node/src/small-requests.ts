// Renews the locks of failing batches in smaller requests, in case a proxy fails or drops large ones.

import { type Answer, type Servers, mayDependOnSize } from './api';
import { type Renewal, byUrgency, contentOf, isOpen, takeBatch, timeLimitOf, whenAllClosed } from './renewal';
import { FIRST_TIMEOUT, renewalPause } from './request';
import { sleep } from './time';

const MAX_REQUESTS = 64; // at once
const GROWTH = 4; // of a request's entries, over the largest one that was answered
const TOO_MANY_REQUESTS = 429; // smaller requests would only reach a rate limit sooner

/** What small requests need from the renewer. */
interface Owner {
  readonly servers: Servers;
  readonly name: string;
  /** Returns the most entries that any request may have. */
  batchSize(): number;
  onAnswer(renewals: Renewal[], answer: Answer): void;
}

/**
 * Begins with one single renewal, and sends more and larger requests only while they are answered. So a server that is
 * merely slow gets almost no further load. What it learns lasts only while it is busy.
 */
export class SmallRequests {
  /**
   * The size of the last request with which each lock was rejected. A proxy may object to one key, so those locks go on
   * in smaller requests, and one that was rejected alone goes last.
   */
  readonly #rejectedAt = new Map<Renewal, number>();
  #waiting: Renewal[] = []; // the most urgent first
  #running = 0;
  #allowed = 1; // at once
  #largestAnswered = 0; // entries
  #largestFailed = 0;
  #pauses = 0; // since the last answer

  constructor(private readonly owner: Owner) {}

  /** Whether any lock of a failing batch is left. */
  get isBusy(): boolean {
    return this.#running > 0;
  }

  add(renewals: Renewal[]): void {
    const rank = (renewal: Renewal) => Number(this.#rejectedAt.get(renewal) === 1);
    this.#waiting = [...new Set([...this.#waiting, ...renewals])].filter(isOpen);
    this.#waiting.sort((a, b) => rank(a) - rank(b) || byUrgency(a, b));
    this.#start();
  }

  #sizeFor(first: Renewal): number {
    const growth = this.#largestFailed > this.#largestAnswered ? 1 : GROWTH;
    const ownLimit = Math.ceil((this.#rejectedAt.get(first) ?? Infinity) / GROWTH);
    return Math.min(Math.max(growth * this.#largestAnswered, 1), ownLimit, this.owner.batchSize());
  }

  #start(): void {
    while (this.#running < this.#allowed && this.#waiting[0]) {
      const renewals = takeBatch(this.#waiting, this.#sizeFor(this.#waiting[0]));
      if (renewals.length > 0) void this.#run(renewals);
    }
  }

  /** An overdue request counts as failed, but stays open, because the server may only be slow. */
  async #run(renewals: Renewal[]): Promise<void> {
    this.#running++;
    const signal = whenAllClosed(renewals);
    const answer = await this.owner.servers.send({
      operation: 'renew',
      ...contentOf(renewals, this.owner.name),
      signal,
      timeout: Math.min(timeLimitOf(renewals), FIRST_TIMEOUT),
      onAnswer: (late) => this.#count(renewals, late),
    });
    if (!signal.aborted && !this.#count(renewals, answer)) this.#noteFailure(renewals, answer);

    const undecided = renewals.filter(isOpen);
    if (undecided.length > 0) await sleep(renewalPause(++this.#pauses), signal);
    this.#running--;
    if (undecided.length > 0) this.add(undecided);
    else this.#start();
  }

  /** Reports whether the server has decided the request, and passes on such an answer. */
  #count(renewals: Renewal[], answer: Answer): boolean {
    if (answer.code !== 'ok' && answer.code !== 'not_current') return false;
    this.#pauses = 0;
    this.#allowed = Math.min(this.#allowed + 1, MAX_REQUESTS);
    this.#largestAnswered = Math.max(this.#largestAnswered, renewals.length);
    this.owner.onAnswer(renewals, answer);
    return true;
  }

  #noteFailure(renewals: Renewal[], answer: Answer): void {
    this.#allowed = Math.max(Math.floor(this.#allowed / 2), 1);
    if (!mayDependOnSize(answer) || answer.status === TOO_MANY_REQUESTS) return;
    this.#largestFailed = Math.max(this.#largestFailed, renewals.length);
    if (answer.isPending) return;
    for (const renewal of renewals) this.#rejectedAt.set(renewal, renewals.length);
  }
}
