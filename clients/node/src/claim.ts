// The requests for one key of a hold: the acquire, and then renewals and the release, or a cancel.

import { randomUUID } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import type { Answer, Body, Fields, Headers } from './api';
import { NODE_FAILURES, REFUSALS, failure, isTemporary } from './api';
import { describeAge, describeBlocker, quote, withBlocker } from './blocker';
import type { Client } from './client';
import { AlreadyDoneError, HeldError, LockError, NestedError, PausedError, PeriodOverError } from './errors';
import { RejectedError, StoppedError, UnavailableError } from './errors';
import type { Lease } from './lease';
import type { Place } from './line';
import type { Loss } from './loss';
import { HeldKey, type Renewal } from './renewal';
import { Request } from './request';
import { variable } from './settings';
import type { Source } from './source';
import { type Terms, duration } from './terms';
import { DAY, HOUR, MINUTE, SECOND, after, now, within } from './time';

const FIRST_POLL = 250; // the first answer shows that the node works, and brings the stamp that keeps the place
const CROWDED_POLL = 10; // replaces it in a burst, so that a call for a held key soon makes room for the next one
const POLL_GROWTH = 3; // a poll is at most this multiple of the wait so far, because a node can freeze during it
const MIN_WAIT = 1; // of a late request, which the server would otherwise take for a try
const MAX_WAIT = 365 * DAY; // of one request
const TRY_TIMEOUT = 30 * SECOND; // for finding a server with a wait of 0
const HANDLE_TRY_TIMEOUT = 3 * SECOND; // the same for a handle, whose try usually runs in a request handler
const GRACE = 3 * SECOND; // a call with a limited wait returns at most this long after it
const GRACE_MARGIN = 400; // it gives up this much earlier, because many calls may end at once
const GRACE_PAUSE = 100; // the longest pause between two attempts after the wait
const MIN_ANSWER_TIME = SECOND; // a queued call isn't sent with less time left, because giving up costs a connection
const PERIOD_MARGIN = SECOND; // a wait ends this long before its period, so that the scheduler's next call can start
const MIN_PERIOD_WAIT = 2 * SECOND; // for finding a server at the very end of a period
const FIRST_OUTAGE_WARNING = 2 * SECOND;
const FIRST_WAIT_WARNING = 10 * SECOND;
const DELIVERY = 5 * MINUTE; // for a release or cancel, because leases don't expire while no node serves
const MAX_REPORT = 7 * DAY; // for a success, which is sent while it can keep other hosts from repeating the run
const MIN_IDLE = 100; // a release that is this late says when the work ended
const MAX_HOLDING = 16;
const GAP_WAIT = 250; // for the cancels of later keys, before the call waits for an earlier one

const TRY_ADVICE =
  `with wait: 0, a call looks for a server for up to ${TRY_TIMEOUT / SECOND} seconds; ` +
  'to fail sooner, use a short positive wait such as wait: 200';

const UNSENT =
  "not sent, because this client's earlier calls are still unanswered: " +
  'check the servers, make fewer calls at once, or use a longer wait';

/** The failures of a cluster that is alive, and may soon have a new leader. */
const FAILOVER = ['no_leader', 'unknown'];

/** The failures of a batch that no node has acted on. */
const WITHOUT_EFFECT = ['unreachable', 'no_leader', 'busy', 'not_cluster', ...REFUSALS];

/** What the claims of one hold have in common. */
export interface Call {
  client: Client;
  terms: Terms;
  trace: Headers;
  source: Source;
  began: number;
  /** The same time by the wall clock. */
  startedAt: number;
  /** Its place among the unanswered acquires. It outlasts a grant, or a burst's calls would get one key each. */
  start?: Place;
}

/** How the work has ended. */
interface Ending {
  isSuccess: boolean;
  hasErrored: boolean;
  wasCutOff: boolean;
}

/** Makes room for the client's next acquire. */
export function leaveStarts(call: Call): void {
  call.start?.leave();
  call.start = undefined;
}

/** Returns how long a call has waited. With the fake, the wall clock counts too, because fake timers advance it. */
export function timeWaited({ client, began, startedAt }: Call): number {
  const waited = now() - began;
  return client.servers.isFake ? Math.max(waited, Date.now() - startedAt) : waited;
}

/** Returns how long a call may still take unless its work starts. A `hold` has this limit only with a positive wait. */
export function timeLeft(call: Call): number {
  const { wait, isHandle } = call.terms;
  if (wait > 0) return wait + GRACE - GRACE_MARGIN - timeWaited(call);
  return isHandle ? HANDLE_TRY_TIMEOUT - timeWaited(call) : Infinity;
}

export class Claim {
  #id = randomUUID();
  #stamp?: string;
  #token?: string;
  #grantedAt = 0;
  #renewal?: Renewal; // the latest
  #hasErrored = false; // the work has thrown
  #cooldown = 0; // that the release starts
  #gaveUp = false; // the key was lost before the work ended
  #returnedAt?: number; // by performance.now; unset while any part of the work may still run
  #mayHold = false; // an attempt may have been granted
  #isUnanswered = false; // an attempt may still arrive at the leader
  #isNew = true; // the call hasn't asked for this key yet, so it may do so in a batch
  #answerAsFollower?: Answer; // from the ordered batch of an earlier key, until `acquire` has used it
  #withdrawal?: Promise<void>; // the cancel of this key's claim in such a batch
  #laterWithdrawals?: Promise<unknown>; // those of the later keys, if that batch has stopped at this one
  #beganAfterWait = false; // only the grace was left for this key
  #lastFailure?: Answer; // of the latest attempt
  #periodEnd = Infinity; // by the wall clock
  #ancestors = tokensOfAncestors();
  #waitWarning = FIRST_WAIT_WARNING; // after this much of the wait
  #outageWarning = now() + FIRST_OUTAGE_WARNING;

  constructor(
    private readonly call: Call,
    private readonly lease: Lease,
    readonly key: string,
  ) {
    const { terms, startedAt } = call;
    if (terms.isPeriodic && terms.wait === Infinity) this.#periodEnd = terms.earliestEnd(startedAt);
  }

  /**
   * Waits for the grant, and then renews it until the lease has ended. `holding` returns the caller's other tokens.
   * `next` has the claims that the caller needs afterward, in order, so that one request can ask for them too.
   */
  async acquire(holding: () => string[], next: Claim[]): Promise<Body> {
    const { trace, source } = this.call;
    this.lease.signal.throwIfAborted();
    const early = this.#answerAsFollower;
    const grant = early?.code === 'ok' ? early : await this.#ask(holding, next);
    this.#token = grant.body.token;
    this.#grantedAt = now();
    this.#count(grant);
    this.#renew(new HeldKey(this.lease, this.key, this.#token, trace, source));
    return grant.body;
  }

  /** Frees the key of a claim whose work never starts. Unlike a release, it voids a minimum and records no run. */
  async cancel(): Promise<void> {
    await Promise.all([this.#withdrawal, this.#sendCancel()]);
  }

  async #sendCancel(): Promise<void> {
    if (!this.#mayHold) return;
    const fields = { claim: this.#id };
    const deadline = now() + DELIVERY;
    const { client } = this.call;
    const place = client.joinCancels(this.key);
    if (!place) return; // the claim's place or lease expires by itself
    await place.turn;
    if (now() < deadline) await this.#deliver('cancel', fields, deadline);
    else client.warnOfGivingUp(this.key, 'no server answered its earlier cancels');
    place.leave();
  }

  /** Returns "ok", "not_current" for a loss, "gone" if the lock ended after the work, or a failure. */
  release(fields: Fields, { isSuccess, hasErrored, wasCutOff }: Ending): Promise<Answer> {
    this.#hasErrored = hasErrored;
    this.#gaveUp = this.lease.isLost(this.key);
    if (!wasCutOff) this.#returnedAt = performance.now();
    const { isPeriodic, options } = this.call.terms;
    this.#cooldown = isSuccess ? (options.cooldown ?? 0) : 0;
    const periodLeft = isSuccess && isPeriodic ? this.#periodEnd - Date.now() : 0;
    const time = Math.min(Math.max(DELIVERY, periodLeft, this.#cooldown), MAX_REPORT);
    return this.#deliver('release', { token: this.#token, ...fields }, now() + time);
  }

  #waited(): number {
    return timeWaited(this.call);
  }

  #periodLeft(): number {
    return this.call.terms.options.again ? Infinity : this.#periodEnd - PERIOD_MARGIN - Date.now();
  }

  /** Returns how long a job may still look for a server. */
  #searchLeft(): number {
    return Math.max(this.#periodLeft(), MIN_PERIOD_WAIT - this.#waited());
  }

  #waitLeft(): number {
    return Math.max(0, Math.min(this.call.terms.wait - this.#waited(), this.#periodLeft()));
  }

  #warn(message: string): void {
    this.call.client.warn(`lock ${JSON.stringify(this.key)}: ${message}`);
  }

  /** Waits for this call's turn in the client, and then for the grant. */
  async #ask(holding: () => string[], next: Claim[]): Promise<Answer> {
    const { client, terms, trace } = this.call;
    this.#beganAfterWait = this.#waited() >= terms.wait;
    const place = client.join(this.key);
    const request = new Request(client.servers, 'acquire', this.lease.signal, {
      headers: trace,
      mayWait: terms.wait > 0,
    });
    const cancelTimer = after(timeLeft(this.call), () => this.lease.cancel(this.#undecided()));
    try {
      // Until then, the old claim's grant would look like another holder.
      if (this.#withdrawal) await within(this.lease.length, this.#withdrawal, this.lease.signal);
      // A key that went along in a batch may be queued at the server already, ahead of the calls in this line.
      if (place.turn && !this.#answerAsFollower) {
        leaveStarts(this.call);
        await within(this.#waitLeft(), place.turn, this.lease.signal);
      }
      if (!this.call.start && !this.#answerAsFollower) {
        this.call.start = client.joinStarts();
        if (this.call.start?.turn) await this.#awaitStart(this.call.start.turn);
      }
      const tokens = [...this.#ancestors, ...holding()];
      return await this.#awaitGrant(request, tokens, place.isFirst, this.#followersAmong(next, place));
    } finally {
      cancelTimer();
      request.close();
      place.leave();
    }
  }

  /**
   * Returns the claims that go along with the first attempt, or nothing if that is no entry of a batch. A key for which
   * this client already waits would only be told to wait, or would overtake a call that hasn't been sent yet.
   */
  #followersAmong(next: Claim[], place: Place): Claim[] | undefined {
    const { client, terms } = this.call;
    if (!this.#isNew || terms.isJob || !place.isFirst()) return undefined;
    const end = next.findIndex((claim) => !claim.#isNew || client.hasWaiters(claim.key));
    return end < 0 ? next : next.slice(0, end);
  }

  /**
   * Hands out the results of an ordered batch. A caller must never keep a key while it waits for an earlier one, or two
   * callers could wait for each other. So each claim behind the first key without a grant is replaced.
   */
  #distribute(own: Answer, followers: Claim[], results: Answer[]): void {
    let gap: Claim | undefined = own.code === 'ok' ? undefined : this;
    const withdrawals: Promise<void>[] = [];
    for (const [i, result] of results.entries()) {
      const follower = followers[i];
      if (!follower || result.code === 'not_tried') {
        gap ??= follower;
        continue;
      }
      follower.#isNew = false;
      if (gap) {
        if (mayHaveEffect(result)) withdrawals.push(follower.#withdraw());
        continue;
      }
      follower.#answerAsFollower = follower.#note(result);
      if (follower.#answerAsFollower.code !== 'ok') gap = follower;
    }
    if (gap && withdrawals.length > 0) gap.#laterWithdrawals = Promise.all(withdrawals);
  }

  /** Cancels the claim and takes a new one, because the cancel would also end a later grant of the same claim. */
  #withdraw(): Promise<void> {
    this.#mayHold = true;
    this.#withdrawal = this.#sendCancel();
    this.#id = randomUUID();
    this.#mayHold = false;
    return this.#withdrawal;
  }

  /** Waits for the turn to send the first attempt, even beyond the caller's wait. It throws if that comes too late. */
  async #awaitStart(turn: Promise<void>): Promise<void> {
    const tryLeft = this.call.terms.wait === 0 ? TRY_TIMEOUT - this.#waited() : Infinity;
    const callLeft = Math.min(timeLeft(this.call) - MIN_ANSWER_TIME, tryLeft);
    const searchLeft = this.#searchLeft();
    const limit = Math.min(callLeft, searchLeft);
    const deadline = now() + limit;
    const isInTime = turn.then(() => now() < deadline); // timers are late in an overloaded process
    const maySend = await within(limit, isInTime, this.lease.signal);
    this.lease.signal.throwIfAborted();
    if (maySend) return;
    if (searchLeft < callLeft) throw new PeriodOverError(this.key, 'period_over', UNSENT);
    throw new UnavailableError(this.key, 'unreachable', UNSENT);
  }

  /** Only the first of a client's waiters for the key logs why it takes long. */
  async #awaitGrant(request: Request, holding: string[], isFirst: () => boolean, followers?: Claim[]): Promise<Answer> {
    const giveUpAfter = this.call.terms.wait || TRY_TIMEOUT;
    let lateFailures = 0;
    for (;;) {
      this.lease.signal.throwIfAborted();
      const answer = this.#answerAsFollower ?? (await this.#attempt(request, holding, followers));
      this.#answerAsFollower = followers = undefined;
      this.lease.signal.throwIfAborted();
      if (answer.code === 'ok') return answer;
      this.#lastFailure = isTemporary(answer) ? answer : undefined;
      if (answer.code === 'waiting' || answer.code === 'held') await this.#checkAncestors();
      if (answer.code === 'waiting') {
        await this.#explainWait(answer, isFirst());
        continue;
      }
      if (['held', 'done', 'period_over'].includes(answer.code)) throw this.#verdict(answer);
      request.throwIfHopeless(this.key, answer);

      // After the caller's wait, each node gets one more attempt: a silent one may have used up the time.
      // A failover gets the whole grace.
      if (this.#waited() >= giveUpAfter) lateFailures++;
      if (this.call.terms.wait > 0 && FAILOVER.includes(answer.code)) lateFailures = 0;
      const isPeriodOver = this.#searchLeft() <= 0;
      const endsInConflict = answer.isConflict && (isPeriodOver || lateFailures > 0);
      if (endsInConflict) throw this.#undecided();
      if (isPeriodOver) {
        throw new PeriodOverError(this.key, 'period_over', `no server decided within the period: ${answer.message}`);
      }
      if (lateFailures > request.round || timeLeft(this.call) <= 0) throw this.#undecided();
      if (now() >= this.#outageWarning && isFirst()) {
        const isLongTry = this.call.terms.wait === 0 && !this.call.terms.isHandle;
        const advice = isLongTry ? `; ${TRY_ADVICE}` : '';
        this.#warn(`still trying: ${answer.message}${advice}`);
        this.#outageWarning = now() + MINUTE;
      }
      await request.pause(Math.min(Math.max(giveUpAfter - this.#waited(), GRACE_PAUSE), this.#searchLeft()));
    }
  }

  /** Returns the error for a wait that no server has decided. */
  #undecided(): LockError {
    const { code, message, cause, isConflict } = this.#lastFailure ?? failure('unknown', this.#explainTimeout());
    if (isConflict) return new RejectedError(this.key, 'not_cluster', message);
    return new UnavailableError(this.key, code, message, cause && { cause });
  }

  /** Says why the time has run out although no attempt has failed. */
  #explainTimeout(): string {
    const { keys } = this.call.terms;
    const acquired = keys.filter((key) => this.lease.has(key)).length;
    const wasUsedByOtherKeys = acquired > 0 && this.#beganAfterWait;
    if (!wasUsedByOtherKeys) return 'no server answered in time: check the servers and the network';
    return `the wait was too short for ${keys.length} keys, and ended after ${acquired} of them: use a longer wait`;
  }

  /** Sends one attempt. It can be an entry of a batch only if there is a list of followers. */
  async #attempt(request: Request, holding: string[], followers?: Claim[]): Promise<Answer> {
    const { client, terms, startedAt } = this.call;
    if (this.#laterWithdrawals) await within(GAP_WAIT, this.#laterWithdrawals, this.lease.signal);
    this.#laterWithdrawals = undefined;
    const waited = this.#waited();
    const isTry = terms.wait === 0 || this.#periodLeft() + waited <= 0;
    const wait = isTry ? 0 : Math.min(Math.max(this.#waitLeft(), MIN_WAIT), MAX_WAIT);
    const useful = this.#stamp && !request.failures ? Math.min(POLL_GROWTH * waited, this.#waitWarning - waited) : 0;
    const poll = Math.min(Math.max(useful, FIRST_POLL), client.poll);
    const fields: Fields = { key: this.key, name: client.name, claim: this.#id, stamp: this.#stamp, ...terms.fields };
    fields.wait = duration(wait);
    const isCrowded = this.call.start?.turn !== undefined;
    fields.poll = duration(isCrowded ? Math.min(poll, CROWDED_POLL) : poll); // the timeout stays the same
    fields.waited = duration(Math.min(waited, MAX_WAIT));
    if (holding.length > 0) fields.holding = holding.slice(-MAX_HOLDING);
    if (terms.isPeriodic) fields.clock = new Date().toISOString();
    if (terms.isPeriodic && !fields.scheduled_at) fields.started_at = new Date(startedAt).toISOString();

    const limit = Math.max(this.#searchLeft(), 0) + PERIOD_MARGIN / 2;
    const batching = followers && { followers: followers.map((claim) => ({ key: claim.key, claim: claim.#id })) };
    const sent = await within(limit, request.send(fields, { poll: Math.min(wait, poll), batching }));
    const answer = this.#note(sent ?? failure('unknown', 'no server answered before the end of the period'));
    if (followers && sent?.followers) this.#distribute(answer, followers, sent.followers);
    return answer;
  }

  /** Notes what an answer says about the claim, and returns what the call makes of it. */
  #note(answer: Answer): Answer {
    const { code, body } = answer;
    const keepsTurn = code === 'ok' || NODE_FAILURES.includes(code);
    if (!keepsTurn) leaveStarts(this.call);
    this.#stamp = body.stamp ?? this.#stamp;
    const assumedEnd = this.#periodEnd;
    if (body.period_end) this.#periodEnd = Date.parse(body.period_end);
    if (!answer.isUnsent) {
      this.#mayHold ||= ['ok', 'waiting', 'unknown', 'superseded'].includes(code);
      this.#isUnanswered ||= code === 'unknown';
    }

    // That cancel may still be on its way, and would end a later grant of the same claim.
    if (answer.isTakenBack) {
      void this.#sendCancel();
      this.#id = randomUUID();
    }
    const isTooShort = code === 'ok' && validUntil(answer) - now() <= this.lease.length / 3;
    if (isTooShort) return failure('unknown', 'the grant arrived with too little of its lease left'); // a repeat renews

    // The attempt's wait was cut to the earliest end of the period, and the real end is later.
    const endedTooSoon = code === 'held' && !body.paused_until && this.#periodEnd > assumedEnd && this.#waitLeft() > 0;
    if (endedTooSoon) return { ...answer, code: 'waiting' };
    if (code !== 'waiting' && body.warning) this.#warn(`the job may miss a run: ${body.warning}`);
    return answer;
  }

  /** Returns the error for an answer which proves that the claim has no grant. */
  #verdict({ code, message, body }: Answer): LockError {
    this.#mayHold = this.#isUnanswered;
    if (code === 'done') {
      const done = new AlreadyDoneError(this.key, code, message);
      done.expected = body.success?.expected ?? true;
      const success = `${JSON.stringify(body.success?.by)} succeeded for ${body.success?.for}`;
      const advice = 'check the schedule, or pass again: true';
      if (!done.expected) this.#warn(`skipped, perhaps by mistake: ${success}; ${advice}`);
      return done;
    }
    if (code === 'held' && body.paused_until) {
      this.#warn(`skipped: ${describePause(body)}`);
      return new PausedError(this.key, code, describePause(body));
    }
    const hasWaitedForPeriod = this.#periodLeft() <= FIRST_POLL && this.#waited() < this.call.terms.wait;
    if (code === 'held' && !hasWaitedForPeriod) return withBlocker(new HeldError(this.key, code, message), body);
    const reason = `the key stayed locked until the end of the period${describeBlocker(body)}`;
    return withBlocker(new PeriodOverError(this.key, 'period_over', reason), body);
  }

  /** Asks once who holds the key. The claim keeps its place for 2 s meanwhile. */
  async #look(): Promise<Body> {
    const attempt = { operation: 'holders', fields: { key: this.key }, timeout: SECOND } as const;
    const answer = await this.call.client.servers.send({ ...attempt, signal: this.lease.signal });
    return answer.body;
  }

  /** Throws if the wait is for a process that started this one. Only the server knows whether that still holds. */
  async #checkAncestors(): Promise<void> {
    if (this.#ancestors.length === 0 || this.call.terms.isHandle) return;
    const { holders, count } = await this.#look();
    if (!holders) return;
    const theirs = holders.filter(({ token }) => this.#ancestors.includes(token));
    this.#ancestors = [];
    const { slots = 1, shared } = this.call.terms.options;
    const isExclusive = slots === 1 && !shared;
    if (!theirs[0] || !(isExclusive || theirs.length === count)) return;
    const problem = `${JSON.stringify(theirs[0].name)} holds it, and has started this process`;
    throw new NestedError(this.key, 'nested', `${problem}: locks are not reentrant, so use another key`);
  }

  async #explainWait({ body }: Answer, isFirst: boolean): Promise<void> {
    const waited = this.#waited();
    this.#outageWarning = now() + FIRST_OUTAGE_WARNING;
    if (waited < this.#waitWarning) return;
    this.#waitWarning = waited + Math.min(2 * waited, HOUR);
    if (!isFirst) return;
    const cause = body.paused_until ? describePause(body) : describeHolders(await this.#look());
    this.#warn(`still waiting after ${Math.round(waited / SECOND)} s: ${cause}`);
  }

  #count(answer: Answer): void {
    const { stop, by = '', reason = '' } = answer.body;
    this.lease.extend(this.key, validUntil(answer));
    if (!stop) return;
    const message = `stopped by ${JSON.stringify(by)}: ${JSON.stringify(reason)}`;
    this.lease.askToStop(new StoppedError(this.key, 'stopped', message));
  }

  /** Renews until the work ends or reaches its maximum, also after a stop or the loss of another key. */
  #renew(held: HeldKey): void {
    const { lease, key } = this;
    if (lease.renewalsEnded.aborted || lease.left(key) <= 0) return;
    this.#renewal = this.call.client.renewer.add(held);
    void this.#renewal.decision.then((decision) => {
      if (decision.code === 'not_current') return lease.lose(key, decision.message);
      this.#count(decision);
      this.#renew(held);
    });
  }

  /** Repeats a release or cancel until a server decides. Its pauses don't keep the process alive. */
  async #deliver(operation: 'release' | 'cancel', own: Fields, deadline: number): Promise<Answer> {
    const { client, terms, trace } = this.call;
    const fields = { key: this.key, name: client.name, ...own };
    const workEnd = now();
    const headers = this.#hasErrored ? { ...trace, 'Ticketing-Errored': 'true' } : trace;
    const freshHeaders = () => this.#endHeaders();
    const request = new Request(client.servers, operation, undefined, { headers, freshHeaders });
    let firstSent: number | undefined; // of the first attempt that may have arrived
    let answer: Answer;
    const mayBatch = operation === 'release' && !terms.isJob && !this.#gaveUp;
    for (;;) {
      const began = now();
      const batching = mayBatch && request.failures === 0 ? { followers: [] } : undefined;
      answer = await request.send({ ...fields, ...cooldownField(this.#cooldown, began - workEnd) }, { batching });
      const mayHaveArrived = !answer.isUnsent && (answer.code === 'unknown' || !isTemporary(answer));
      if (mayHaveArrived) firstSent ??= began;
      if (!isTemporary(answer) || now() >= deadline) break;
      this.lease.obstacle = answer.message;
      await request.pause(SECOND);
    }
    request.close();
    if (isTemporary(answer)) client.warnOfGivingUp(this.key, answer.message);

    const { code, body } = answer;
    if (code === 'not_current' && !body.lost) return this.#explainNotCurrent(answer, now() - (firstSent ?? 0));
    const mayRejectOutput = own.output !== undefined && code !== 'ok' && code !== 'not_current' && !isTemporary(answer);
    if (!mayRejectOutput) return answer;
    this.#warn(`releasing without the output: ${answer.message}`);
    return this.#deliver(operation, { ...own, output: undefined }, deadline);
  }

  /** Says how and when the work ended. The time is rounded down, because too much would hide an overlap. */
  #endHeaders(): Headers {
    const headers = this.#gaveUp ? lossHeaders(this.#loss()) : {};
    if (this.#returnedAt === undefined) return headers;
    const idle = Math.floor(performance.now() - this.#returnedAt);
    // Even the first attempt says so, because it can arrive after the lease.
    const isInTime = this.call.terms.isJob && !this.lease.loss();
    if (!isInTime && !this.#gaveUp && idle < MIN_IDLE) return headers;
    headers['Ticketing-Idle-Ms'] = String(Math.max(1, idle));
    if (isInTime) headers['Ticketing-In-Time'] = 'true';
    return headers;
  }

  #loss(): Loss | undefined {
    const { maximumReachedAt } = this.lease;
    if (maximumReachedAt === undefined) return this.#renewal?.loss;
    return { reason: 'maximum', time: maximumReachedAt - this.#grantedAt };
  }

  /** Tells a loss from a lock that is "gone": it ended after the work, by a copy of this release or by expiry. */
  #explainNotCurrent(answer: Answer, elapsed: number): Answer {
    const mayBeByCopy = elapsed >= (answer.body.known_ms ?? Infinity);
    if (!mayBeByCopy && this.lease.left(this.key) > 0) return answer;
    if (mayBeByCopy && !this.lease.loss()) this.#warn('release not confirmed: the leader changed; the lock is free');
    return { ...answer, code: 'gone' };
  }
}

/** The server counts a cooldown from its arrival. Only whole minutes are left out, so quick retries are alike. */
function cooldownField(cooldown: number, passed: number): Fields {
  const rest = cooldown - Math.floor(passed / MINUTE) * MINUTE;
  return rest > 0 ? { cooldown: duration(rest) } : {};
}

function lossHeaders(loss: Loss | undefined): Headers {
  const gaveUp = { 'Ticketing-Gave-Up': 'true' };
  if (!loss) return gaveUp;
  if (loss.reason === 'refused') return { 'Ticketing-Loss': loss.reason, ...gaveUp };
  return { 'Ticketing-Loss': loss.reason, 'Ticketing-Loss-Ms': String(Math.max(1, Math.round(loss.time))), ...gaveUp };
}

/** Reports whether an entry behind the gap of an ordered batch may have reached the leader. */
function mayHaveEffect({ code, isUnsent }: Answer): boolean {
  return !isUnsent && !WITHOUT_EFFECT.includes(code);
}

function validUntil({ sent, body }: Answer): number {
  return sent + (Number(body.valid_ms) || 0);
}

/** Returns the tokens of the enclosing `ticketing run` commands. */
function tokensOfAncestors(): string[] {
  const tokens = variable('TICKETING_HOLDING').split(',');
  return tokens.filter((token) => /^[1-9]\d{0,19}$/.test(token) && BigInt(token) < 2n ** 64n);
}

function describePause({ by, paused_until, reason }: Body): string {
  return `${JSON.stringify(by)} has paused the job until ${paused_until}: ${JSON.stringify(reason ?? '')}`;
}

function describeHolders({ holders, count = 0, reserved_ms }: Body): string {
  if (!holders) return 'no server says who holds it';
  if (!holders[0]) return 'it has no holder, so it may be cooling down';
  const { name, note } = holders[0];
  const others = count > 1 ? ` and ${count - 1} more` : '';
  const reservation = reserved_ms ? `, who has reserved it for another ${describeAge(reserved_ms)}` : '';
  return `held by ${quote(note ? `${name} (${note})` : name)}${others}${reservation}`;
}
