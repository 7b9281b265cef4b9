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
 * What follows from the latest rejection of a lock's request. A proxy may object to one key, so those locks go on in
 * smaller requests, and one that was rejected alone goes behind all others.
 */
interface Restriction {
  readonly maxEntries: number;
  readonly rank: number;
}

/**
 * Begins with one single renewal, and sends more and larger requests only while they are answered. So a server that is
 * merely slow gets almost no further load. What it learns lasts only while it is busy.
 */
export class SmallRequests {
  readonly #restrictions = new Map<Renewal, Restriction>();
  #lastRank = 0;
  #waiting: Renewal[] = []; // by rank, and then the most urgent first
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
    this.#waiting = [...new Set([...this.#waiting, ...renewals])].filter(isOpen);
    this.#waiting.sort((a, b) => this.#rankOf(a) - this.#rankOf(b) || byUrgency(a, b));
    this.#start();
  }

  #rankOf(renewal: Renewal): number {
    return this.#restrictions.get(renewal)?.rank ?? 0;
  }

  /** Returns how many of the first waiting locks may share a request. */
  #nextSize(): number {
    const growth = this.#largestFailed > this.#largestAnswered ? 1 : GROWTH;
    let limit = Math.min(Math.max(growth * this.#largestAnswered, 1), this.owner.batchSize());
    let size = 0;
    for (const renewal of this.#waiting) {
      if (!renewal.isOpen) continue;
      limit = Math.min(limit, this.#restrictions.get(renewal)?.maxEntries ?? Infinity);
      if (size >= limit) break;
      size++;
    }
    return size;
  }

  #start(): void {
    while (this.#running < this.#allowed && this.#waiting.length > 0) {
      const renewals = takeBatch(this.#waiting, this.#nextSize());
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
    const wasRejectedAlone = renewals.some((renewal) => this.#rankOf(renewal) > 0);
    if (answer.isPending && !wasRejectedAlone) return; // such locks take turns, even if a proxy drops their requests
    const maxEntries = Math.ceil(renewals.length / GROWTH);
    const rank = renewals.length === 1 ? ++this.#lastRank : 0;
    for (const renewal of renewals) this.#restrictions.set(renewal, { maxEntries, rank });
  }
}
