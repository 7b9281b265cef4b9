// Renews all locks of a client (README.md, "Renewals").

import { onAbort } from './abort';
import { type Answer, type Servers, UNSERVED, isTemporary, mayDependOnSize } from './api';
import { messageOf } from './errors';
import type { Loss } from './loss';
import { type HeldKey, Renewal, byUrgency, contentOf, isOpen, takeBatch, timeLimitOf, whenAllClosed } from './renewal';
import { MAX_RENEWAL_PAUSE, Request, renewalPause } from './request';
import { SmallRequests } from './small-requests';
import { Standstills } from './standstills';
import { MINUTE, TICK, after, now, timer } from './time';

const MAX_BATCH = 1000; // entries
const MAX_REQUESTS = 64; // at once, not counting small requests
const NEARLY_DUE = 1 / 6; // of a lease; more than half the time between two renewals, so all locks fall into step
const HALVED_FOR = MINUTE; // after a batch was too large
const TOO_LARGE = 413;
const FAILING_AFTER = 2; // failed attempts of a batch, after which its locks also go in small requests
const SILENT_AFTER = 1 / 5; // the part of a lease without an answer that has the same effect
const PULSE = 100; // the timer's interval while requests are under way, so that it notices a standstill

const UNSENT =
  "the renewal had to wait for this client's earlier ones: " +
  'check the servers and the CPU limit of this process, hold fewer locks, or use a longer lease';

/**
 * Sends the renewals that are due or nearly due, in as few requests as possible. It only hands each decision to the
 * lock's claim, which counts it and calls the application's listeners.
 */
export class Renewer {
  readonly #open = new Set<Renewal>();
  readonly #standstills = new Standstills();
  #queue: Renewal[] = []; // those that wait for a request to end, the most urgent first
  #requests = 0; // under way
  #halved = { size: MAX_BATCH, until: -Infinity };
  #smallRequests?: SmallRequests;
  #batchFailure = ''; // the latest reason for smaller requests
  #hasWarned = false; // about smaller requests
  #lastAnswer = -Infinity; // when a server last did anything but fail to serve
  #wakeAt = Infinity;
  #cancelTimer = () => {};

  constructor(
    private readonly servers: Servers,
    private readonly name: string,
    private readonly warn: (message: string) => void,
  ) {}

  /** Schedules the next renewal of a key. */
  add(held: HeldKey): Renewal {
    const ignoreEnd = onAbort(held.lease.renewalsEnded, () => renewal.close());
    const renewal = new Renewal(held, () => {
      ignoreEnd();
      if (now() >= renewal.end) renewal.loss = this.#explainLoss(renewal);
      this.#open.delete(renewal);
      if (this.#open.size > 0) return;
      this.#setTimer(Infinity);
      if (held.lease.renewalsEnded.aborted) this.servers.shareConnections?.();
    });
    held.lease.explanations.set(held.key, () => renewal.loss ?? this.#explainLoss(renewal));
    this.#open.add(renewal);
    this.#wakeBy(renewal.sendAt);
    return renewal;
  }

  #batchSize(): number {
    return now() < this.#halved.until ? this.#halved.size : MAX_BATCH;
  }

  #wakeBy(time: number): void {
    const latest = Math.min(time, now() + (this.#requests > 0 ? PULSE : TICK));
    if (latest < this.#wakeAt && this.#open.size > 0) this.#setTimer(latest);
  }

  #setTimer(time: number): void {
    this.#cancelTimer();
    this.#standstills.expect(time);
    this.#wakeAt = time;
    this.#cancelTimer = timer(time - now(), () => this.#wake());
  }

  #wake(): void {
    this.#setTimer(Infinity);
    const time = now();
    for (const renewal of this.#open) {
      if (renewal.end <= time) renewal.close();
    }
    if (this.#nextSendAt() <= time) void this.#takeUp(this.#nearlyDue(time));
    this.#wakeBy(this.#nextSendAt());
  }

  #nextSendAt(): number {
    let next = Infinity;
    for (const { sendAt } of this.#open) next = Math.min(next, sendAt);
    return next;
  }

  #nearlyDue(time: number): Renewal[] {
    return [...this.#open].filter(({ sendAt, held }) => sendAt <= time + held.lease.pace * NEARLY_DUE);
  }

  async #takeUp(renewals: Renewal[]): Promise<void> {
    const time = now();
    for (const renewal of renewals) {
      renewal.sendAt = Infinity;
      renewal.triedSince = Math.min(renewal.triedSince, time);
    }
    const undescribed = renewals.filter(({ held }) => held.size === 0);
    await Promise.all(undescribed.map(({ held }) => held.describe()));
    this.#enqueue(renewals);
    this.#wakeBy(Infinity);
  }

  #enqueue(renewals: Renewal[]): void {
    this.#queue = [...this.#queue, ...renewals].sort(byUrgency);
    this.#startRequests();
    noteObstacle(this.#queue, UNSENT);
  }

  #startRequests(): void {
    while (this.#queue.length > 0 && this.#requests < MAX_REQUESTS) {
      const renewals = takeBatch(this.#queue, this.#batchSize());
      if (renewals.length > 0) void this.#run(renewals);
    }
  }

  /** Makes one request, and schedules another one for whatever stays undecided. It never rejects. */
  async #run(renewals: Renewal[]): Promise<void> {
    this.#requests++;
    try {
      await this.#request(renewals);
    } catch (error) {
      noteObstacle(renewals, messageOf(error));
      for (const renewal of renewals) this.#retry(renewal);
    }
    this.#requests--;
    this.#startRequests();
  }

  /** Repeats a lone renewal or a batch until a server answers it, or all of its renewals have closed. */
  async #request(renewals: Renewal[]): Promise<void> {
    const isBatch = renewals.length > 1;
    const isFullBatch = isBatch && this.#batchSize() === MAX_BATCH;
    const { fields, ...content } = contentOf(renewals, this.name);
    const request = new Request(this.servers, 'renew', whenAllClosed(renewals), content);
    const watch = new BatchWatch(renewals, (reason) => this.#addSmallRequests(renewals, reason));
    try {
      for (let attempt = 1; renewals.some(isOpen); attempt++) {
        const began = now();
        const answer = await request.send(fields, { limit: timeLimitOf(renewals) });
        if (!renewals.some(isOpen)) return;
        if (isFullBatch && attempt === 1 && answer.results) this.#hasWarned = false;
        if (!isTemporary(answer)) return this.#settle(renewals, answer);

        if (!UNSERVED.includes(answer.code)) this.#lastAnswer = now();
        noteObstacle(renewals, answer.message);
        if (answer.code === 'unauthorized') noteTokenRefusal(renewals, answer.message);
        if (isBatch && answer.status === TOO_LARGE) return this.#halve(renewals.filter(isOpen), answer.message);
        if (isBatch) watch.note(answer, began);
        await request.pause(MAX_RENEWAL_PAUSE);
      }
    } finally {
      watch.stop();
      request.close();
    }
  }

  #halve(renewals: Renewal[], reason: string): void {
    const size = Math.min(Math.ceil(renewals.length / 2), this.#batchSize());
    this.#halved = { size, until: now() + HALVED_FOR };
    this.#batchFailure = reason;
    this.#enqueue(renewals);
    this.#warnOnce();
  }

  /** The batch goes on meanwhile, because its node may only be slow. */
  #addSmallRequests(renewals: Renewal[], reason: string): void {
    this.#batchFailure = reason;
    if (!this.#smallRequests?.isBusy) {
      this.#smallRequests = new SmallRequests({
        servers: this.servers,
        name: this.name,
        batchSize: () => this.#batchSize(),
        onAnswer: (answered, answer) => {
          this.#closeDecided(answered, answer);
          this.#warnOnce();
        },
      });
    }
    this.#smallRequests.add(renewals);
  }

  /** The logger is the application's code, so it runs only after the confirmed leases are extended. */
  #warnOnce(): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const advice = 'if this repeats, check the load of the servers, and which request sizes any proxy allows';
    const message = `renewing locks in smaller requests, because a batch failed: ${this.#batchFailure}; ${advice}`;
    queueMicrotask(() => this.warn(message));
  }

  #settle(renewals: Renewal[], answer: Answer): void {
    this.#closeDecided(renewals, answer);
    for (const renewal of renewals) this.#retry(renewal);
  }

  #closeDecided(renewals: Renewal[], answer: Answer): void {
    // Plain confirmations go first, so that their leases are extended before any listener of the application runs.
    const news: [Renewal, Answer][] = [];
    for (const renewal of renewals) {
      const result = answer.results ? answer.results.get(renewal.held.entry) : answer;
      if (result?.code === 'ok' && !result.body.stop) renewal.close(result);
      else if (result) news.push([renewal, result]);
    }
    for (const [renewal, result] of news) {
      if (result.code === 'ok' || result.code === 'not_current') renewal.close(result);
      noteObstacle([renewal], result.message);
    }
    this.#lastAnswer = now();
  }

  #retry(renewal: Renewal): void {
    if (!renewal.isOpen) return;
    renewal.failures++;
    renewal.sendAt = now() + renewalPause(renewal.failures - 1);
    this.#wakeBy(renewal.sendAt);
  }

  /** Returns what has used up most of the time between the moment that a renewal was due and the end of its lease. */
  #explainLoss({ held, due, end, triedSince }: Renewal): Loss | undefined {
    const half = (end - due) / 2;
    const { total, longest } = this.#standstills.during(due, end);
    if (total > half) return { reason: 'stalled', time: longest };
    if (held.lease.tokenRefusal) return { reason: 'refused', time: 0 };

    const silentSince = Math.max(triedSince, this.#lastAnswer);
    const start = Math.max(silentSince, due);
    const timeTried = end - start - this.#standstills.during(start, end).total;
    return timeTried > half ? { reason: 'no_answer', time: end - silentSince } : undefined;
  }
}

/** Decides when a batch counts as failing, and then calls back once with the reason. */
class BatchWatch {
  #failures = 0;
  #hasCalled = false;
  #cancelTimer?: () => void;

  constructor(
    private readonly renewals: Renewal[],
    private readonly onFailing: (reason: string) => void,
  ) {}

  /** Notes the failure of an attempt that began at some time. */
  note(answer: Answer, began: number): void {
    if (answer.code === 'no_leader') this.stop(); // the batch gets through, so the silence was that of a node
    if (!mayDependOnSize(answer)) return;
    if (answer.isPending) {
      const shortest = Math.min(...this.renewals.map(({ held }) => held.lease.length));
      this.#cancelTimer ??= after(began + shortest * SILENT_AFTER - now(), () => this.#call(answer.message));
      return;
    }
    this.#failures++;
    if (this.#failures >= FAILING_AFTER) this.#call(answer.message);
  }

  stop(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  #call(reason: string): void {
    if (this.#hasCalled) return;
    this.#hasCalled = true;
    this.onFailing(reason);
  }
}

function noteObstacle(renewals: Renewal[], message: string): void {
  for (const { held, closed } of renewals) {
    if (!closed.aborted) held.lease.obstacle = message;
  }
}

/** A server delays such a refusal, so the last and shortest attempts of a lease end with a timeout instead. */
function noteTokenRefusal(renewals: Renewal[], message: string): void {
  for (const { held } of renewals.filter(isOpen)) held.lease.tokenRefusal = message;
}
