import { Aborter, type Signal, onAbort } from './abort';
import { type Answer, type Content, type Fields, MIN_ROUND, type Operation, REFUSALS, type Servers } from './api';
import { type Batching, isExclusive, isTemporary } from './api';
import { RejectedError } from './errors';
import { SECOND, now, sleep } from './time';

export const FIRST_TIMEOUT = SECOND; // an answer that is this late gets another attempt
const MAX_TIMEOUT = 10 * SECOND;
const MAX_OPEN = 8; // unanswered attempts of one request
const MAX_OPEN_BATCHES = 3; // replaces it for a batch
const PAUSE_STEP = 50; // the pause grows by this after each round
export const MAX_RENEWAL_PAUSE = 250;
const CROWDED_PAUSE = 2 * SECOND; // after the server had no room for a waiter

/** Returns the pause before a renewal that has failed so many times is sent again. */
export const renewalPause = (failures: number) => Math.min(PAUSE_STEP * failures, MAX_RENEWAL_PAUSE);

interface SendOptions {
  /** How long the server may wait. */
  poll?: number;
  /** The most further time that the answer gets. */
  limit?: number;
  batching?: Batching;
}

/**
 * The attempts of one request. Its user decides whether to send another one, and must close it.
 *
 * A frozen node looks like a slow one. So a holder's next attempt starts early, and the earlier ones stay open: the
 * first final answer counts. An acquire closes each attempt, because it may accept only the grant of its latest.
 */
export class Request {
  /** The temporary answers since the last other one. */
  failures = 0;
  readonly began = now();
  readonly #closer = new Aborter();
  readonly #ignoreSignal: () => void;
  readonly #open = new Set<Aborter>(); // closes each unanswered attempt, the oldest first
  #latest: Answer[] = []; // the last failures, one for each URL
  #timeouts = 0;
  #wasLate = false; // the previous attempt
  #final?: Answer;
  #onFinal?: (answer: Answer) => void;

  constructor(
    private readonly servers: Servers,
    private readonly operation: Operation,
    signal?: Signal,
    private readonly content: Content = {},
  ) {
    this.#ignoreSignal = onAbort(signal, () => this.close());
    if (signal?.aborted) this.close();
  }

  /** The number of attempts that count as trying every node. */
  get round(): number {
    return Math.max(this.servers.urls.length, MIN_ROUND);
  }

  /** Makes one attempt. */
  async send(fields: Fields, { poll = 0, limit = MAX_TIMEOUT, batching }: SendOptions = {}): Promise<Answer> {
    if (this.#final) return this.#final;
    const { operation } = this;
    const { headers, freshHeaders, entries, mayWait } = this.content;
    const began = now();
    const timeout = Math.min(this.#timeout(), limit);
    const slowTimeout = Math.min(this.#slowTimeout(), limit);
    const signal = this.#openAttempt();
    const onAnswer = isExclusive(operation) ? undefined : (late: Answer) => this.#offer(late, signal);
    const isRepeat = this.failures > 0;
    const attempt = {
      operation,
      fields,
      batching,
      headers,
      freshHeaders,
      entries,
      mayWait,
      request: this,
      poll,
      timeout,
      slowTimeout,
      signal,
      onAnswer,
      isRepeat,
    };
    const answer = await new Promise<Answer>((resolve, reject) => {
      this.#onFinal = resolve;
      this.servers.send(attempt).then(resolve, reject);
    });

    const staysOpen = answer.isPending || answer === this.#final; // the latter belongs to an earlier attempt
    if (!staysOpen) this.#open.delete(signal);

    const hasFailed = isTemporary(answer);
    if (!answer.isUnsent) this.#noteTime(now() - began, hasFailed, timeout, poll);
    this.failures = hasFailed ? this.failures + 1 : 0;
    this.#latest = hasFailed ? [...this.#latest, answer].slice(-this.servers.urls.length) : [];
    return answer;
  }

  /** Waits before the next attempt, but only after each node has had its turn. */
  async pause(longest: number): Promise<void> {
    const rounds = this.failures / this.servers.urls.length;
    const usual = Number.isInteger(rounds) ? Math.min(PAUSE_STEP * rounds, SECOND) : 0;
    const latest = this.#latest.at(-1);
    const pause = latest?.body.reason === 'crowded' ? CROWDED_PAUSE : usual;
    const time = Math.min(pause * (0.5 + Math.random() / 2), longest);
    if (latest?.isUnsent) await this.servers.awaitService?.(time, this.#closer);
    else await sleep(time, this.#closer);
  }

  /** Throws if no repeat can help: the failure is final, or each node that can be reached refuses this client. */
  throwIfHopeless(key: string, answer: Answer): void {
    const reached = this.#latest.filter(({ code }) => code !== 'unreachable');
    const isRefused = this.failures >= this.servers.urls.length && reached.every(({ code }) => REFUSALS.includes(code));
    if (isTemporary(answer) && (!isRefused || reached.length === 0)) return;
    const { code, message, cause } = reached.at(-1) ?? answer;
    throw new RejectedError(key, code, message, cause && { cause });
  }

  close(): void {
    this.#ignoreSignal();
    this.#closer.abort();
    for (const attempt of this.#open) attempt.abort();
  }

  #noteTime(elapsed: number, hasFailed: boolean, timeout: number, poll: number): void {
    const hasTimedOut = hasFailed && elapsed >= timeout;
    if (hasTimedOut) this.#timeouts++;
    this.#wasLate = hasTimedOut || elapsed >= poll + FIRST_TIMEOUT;
    const isPrompt = !hasFailed && !this.#wasLate;
    if (isPrompt && this.operation === 'acquire') this.#timeouts = 0;
  }

  /** Returns how long a node may stay silent beyond the poll. */
  #timeout(): number {
    const usual = FIRST_TIMEOUT * 2 ** Math.floor(this.#timeouts / MIN_ROUND);
    if (this.operation !== 'acquire') return usual;
    return Math.max(usual, 2 * (this.servers.lateness?.unavoidable ?? 0));
  }

  /** Returns how late a running node may be, or 0. Only an acquire needs this, because it closes a late attempt. */
  #slowTimeout(): number {
    const isRetry = this.operation === 'acquire' && this.#timeouts > 0 && this.#wasLate;
    if (!isRetry) return 0;
    return Math.max(FIRST_TIMEOUT * 2 ** this.#timeouts, 2 * (this.servers.lateness?.recent ?? 0));
  }

  /** Returns an attempt's signal. At the limit it replaces the newest, since a slow server answers the oldest first. */
  #openAttempt(): Aborter {
    const limit = this.content.entries ? MAX_OPEN_BATCHES : MAX_OPEN;
    for (const surplus of [...this.#open].slice(limit - 1)) {
      this.#open.delete(surplus);
      surplus.abort();
    }
    const attempt = new Aborter();
    if (this.#closer.aborted) attempt.abort();
    this.#open.add(attempt);
    return attempt;
  }

  #offer(answer: Answer, attempt: Aborter): void {
    this.#open.delete(attempt);
    if (isTemporary(answer)) return;
    this.#final ??= answer;
    this.#onFinal?.(answer);
  }
}
