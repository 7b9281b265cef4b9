// Renews all locks of a client (README.md, "Renewals").

import { Aborter, onAbort } from './abort';
import { AnswerTimes } from './answer-times';
import { type Answer, BATCH_REFUSED, type Servers, UNSERVED, isTemporary } from './api';
import { messageOf } from './errors';
import type { Loss } from './loss';
import { type HeldKey, Renewal } from './renewal';
import { PAUSE_STEP, Request } from './request';
import { Standstills } from './standstills';
import { MINUTE, TICK, now, timer } from './time';

const MAX_BATCH = 1000; // entries
const MAX_BATCH_BYTES = 511 * 1024; // of the entries; the rest of the server's limit is for the client's name
const USUAL_REQUESTS = 64; // at once
const LOCKS_PER_REQUEST = 32; // a client with many locks may exceed that, if its server is far away
const MAX_REQUESTS = 1024; // if the server is slow
const QUEUE_TIME = 1 / 10; // the part of a lease within which the queue should be served
const NEARLY_DUE = 1 / 6; // of a lease; more than half the time between two renewals, so all locks fall into step
const SINGLY_FOR = MINUTE; // after a batch was refused
const SUSPECT_AFTER = 2; // attempts of a batch that were sent, and got no answer of the lock API
const MAX_PAUSE = 250; // between two attempts
const MIN_TIMEOUT = 100;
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
  readonly #answerTimes = new AnswerTimes(() => this.#requests > 0);
  #queue: Renewal[] = []; // those that wait for a request to end, the most urgent first
  #requests = 0; // under way
  #singlyUntil = -Infinity;
  #lastAnswer = -Infinity; // when a server last did anything but fail to serve
  #latestAnswerTime = 0; // including the delays of this process
  #wakeAt = Infinity;
  #cancelTimer = () => {};

  constructor(
    private readonly servers: Servers,
    private readonly name: string,
  ) {}

  /** Schedules the next renewal of a key. */
  add(held: HeldKey): Renewal {
    const ignoreEnd = onAbort(held.lease.ended, () => renewal.close());
    const renewal = new Renewal(held, () => {
      ignoreEnd();
      if (now() >= renewal.end) renewal.loss = this.#explainLoss(renewal);
      this.#open.delete(renewal);
      if (this.#open.size > 0) return;
      this.#setTimer(Infinity);
      if (held.lease.ended.aborted) this.servers.shareConnections?.();
    });
    held.lease.explanations.set(held.key, () => renewal.loss ?? this.#explainLoss(renewal));
    this.#open.add(renewal);
    this.#wakeBy(renewal.sendAt);
    return renewal;
  }

  get #sendsSingly(): boolean {
    return now() < this.#singlyUntil;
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
    this.#enqueue(this.#nextSendAt() <= time ? this.#nearlyDue(time) : []);
    this.#wakeBy(this.#nextSendAt());
  }

  #nextSendAt(): number {
    let next = Infinity;
    for (const { sendAt } of this.#open) next = Math.min(next, sendAt);
    return next;
  }

  /** An early renewal saves a request only as a part of a batch. */
  #nearlyDue(time: number): Renewal[] {
    const maxAdvance = this.#sendsSingly ? PULSE : Infinity;
    const advanceOf = ({ lease }: HeldKey) => Math.min(lease.pace * NEARLY_DUE, maxAdvance);
    return [...this.#open].filter(({ sendAt, held }) => sendAt <= time + advanceOf(held));
  }

  /** Those whose answer would come too late go last. Otherwise, an overload would make each one too late in turn. */
  #enqueue(renewals: Renewal[]): void {
    const time = now();
    for (const renewal of renewals) {
      renewal.sendAt = Infinity;
      renewal.triedSince = Math.min(renewal.triedSince, time);
    }
    const tooLate = ({ end }: Renewal) => Number(end < time + PULSE + 2 * this.#latestAnswerTime);
    this.#queue = [...this.#queue, ...renewals].sort((a, b) => tooLate(a) - tooLate(b) || a.end - b.end);
    this.#startRequests();
    if (renewals.length > 0) noteObstacle(this.#queue, UNSENT);
  }

  /** Only a distant or slow server calls for more connections. A process that lacks CPU time would gain nothing. */
  #requestLimit(): number {
    const roundTrip = this.servers.lateness?.unavoidable ?? 0;
    const lease = this.#queue[0]?.held.lease.length ?? Infinity;
    const queueTime = lease * QUEUE_TIME;
    const forDistance = Math.min((this.#queue.length * roundTrip) / queueTime, this.#open.size / LOCKS_PER_REQUEST);
    const forSlowness = ((this.#queue.length + this.#requests) * this.#answerTimes.fastest) / queueTime;
    return Math.min(Math.max(USUAL_REQUESTS, forDistance, forSlowness), MAX_REQUESTS);
  }

  #startRequests(): void {
    while (this.#queue.length > 0 && this.#requests < this.#requestLimit()) {
      const renewals = this.#queue.splice(0, this.#sendsSingly ? 1 : MAX_BATCH).filter(isOpen);
      if (renewals.length > 0) void this.#run(renewals);
    }
  }

  /** Makes one request, and schedules another one for whatever stays undecided. It never rejects. */
  async #run(renewals: Renewal[]): Promise<void> {
    this.#requests++;
    if (this.#sendsSingly) this.#answerTimes.watch();
    try {
      const undescribed = renewals.filter(({ held }) => held.size === 0);
      await Promise.all(undescribed.map(({ held }) => held.describe()));
      const surplus = renewals.splice(countFitting(renewals));
      if (surplus.length > 0) this.#enqueue(surplus);
      await this.#request(renewals.filter(isOpen));
    } catch (error) {
      noteObstacle(renewals, messageOf(error));
      for (const renewal of renewals) this.#retry(renewal);
    }
    this.#requests--;
    this.#startRequests();
  }

  /** Repeats a lone renewal or a batch until a server answers it, or all of its renewals have closed. */
  async #request(renewals: Renewal[]): Promise<void> {
    const [first] = renewals;
    if (!first) return;
    const isBatch = renewals.length > 1;
    const entries = () => renewals.filter(isOpen).map(({ held }) => held.entry);
    const fields = isBatch ? { name: this.name } : { ...first.held.fields, name: this.name };
    const content = isBatch ? { entries } : { headers: first.held.headers };
    const request = new Request(this.servers, 'renew', whenAllClosed(renewals), content);
    const suspicion: Suspicion = { failures: 0, isProven: false };
    try {
      for (let urgent = renewals.find(isOpen); urgent; urgent = renewals.find(isOpen)) {
        const workedSingly = suspicion.sample?.isConfirmed ?? false;
        const left = urgent.end - now();
        const limit = Math.max(left / 4, MIN_TIMEOUT); // leaves time for other nodes
        // A slow server would answer a repeat no sooner.
        const least = this.#sendsSingly ? Math.min(2 * this.#answerTimes.fastest, left / 2) : 0;
        const answer = await request.send(fields, 0, limit, least);
        if (!renewals.some(isOpen)) return;
        if (!isTemporary(answer)) return this.#settle(renewals, answer, suspicion);

        if (!UNSERVED.includes(answer.code)) this.#lastAnswer = now();
        noteObstacle(renewals, answer.message);
        if (answer.code === 'unauthorized') noteTokenRefusal(renewals, answer.message);
        if (isBatch && answer.code === 'unknown') this.#suspect(renewals, suspicion, workedSingly);
        await request.pause(MAX_PAUSE);
      }
    } finally {
      request.close();
    }
  }

  /**
   * Finds out whether a proxy drops a batch without saying so. It does if one of the locks is renewed singly, and the
   * batch's next attempt fails again. The batch goes on even then, because its node may only be slow.
   */
  #suspect(renewals: Renewal[], suspicion: Suspicion, workedSingly: boolean): void {
    suspicion.failures++;
    if (suspicion.failures < SUSPECT_AFTER || suspicion.isProven) return;
    if (workedSingly) {
      suspicion.isProven = true;
      this.#sendSingly(renewals);
    } else if (!suspicion.sample?.isOpen && !suspicion.sample?.isConfirmed) {
      suspicion.sample = renewals.find(isOpen);
      if (suspicion.sample) void this.#run([suspicion.sample]);
    }
  }

  #sendSingly(renewals: Renewal[]): void {
    this.#singlyUntil = now() + SINGLY_FOR;
    this.#enqueue(renewals);
  }

  #settle(renewals: Renewal[], answer: Answer, suspicion: Suspicion): void {
    if (answer.code === BATCH_REFUSED) return this.#sendSingly(renewals);
    if (suspicion.isProven) this.#singlyUntil = -Infinity;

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
      this.#retry(renewal);
    }
    this.#lastAnswer = now();
    this.#latestAnswerTime = now() - answer.sent;
    this.#answerTimes.note(answer.sent);
  }

  #retry(renewal: Renewal): void {
    if (!renewal.isOpen) return;
    renewal.failures++;
    renewal.sendAt = now() + Math.min(PAUSE_STEP * (renewal.failures - 1), MAX_PAUSE);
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

/** What the failures of one batch say about batches as such. */
interface Suspicion {
  failures: number;
  /** The renewal that is also sent singly. */
  sample?: Renewal;
  isProven: boolean;
}

function isOpen(renewal: Renewal): boolean {
  return renewal.isOpen;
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

/** Returns how many renewals fit into the body of a batch. */
function countFitting(renewals: Renewal[]): number {
  let bytes = 0;
  for (const [count, { held }] of renewals.entries()) {
    bytes += held.size + ','.length;
    if (bytes > MAX_BATCH_BYTES) return count;
  }
  return renewals.length;
}

function whenAllClosed(renewals: Renewal[]): Aborter {
  const allClosed = new Aborter();
  let left = renewals.length;
  const countDown = () => {
    left--;
    if (left === 0) allClosed.abort();
  };
  for (const { closed } of renewals) onAbort(closed, countDown);
  return allClosed;
}
