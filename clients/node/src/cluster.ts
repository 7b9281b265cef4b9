// The real servers: which node gets an attempt, and whether its answer counts.

import type { Signal } from './abort';
import type { Answer, Attempt, Fields, Headers, Operation, Servers } from './api';
import { NODE_FAILURES, failure, isExclusive } from './api';
import { Batcher } from './batcher';
import type { Endpoint } from './endpoint';
import { Choice, type Identity, NONE, type Route, type Sighting, originOf } from './identity';
import { Lateness } from './lateness';
import { TIMED_OUT } from './loss';
import { Outage } from './outage';
import type { Reply } from './reply';
import { CLUSTER_REQUIRED, Roster } from './roster';
import type { Settings } from './settings';
import { MINUTE, SECOND, now, within } from './time';

const ANSWER_TIMEOUT = 10 * SECOND; // a working server answers within this time
const PROBE_TIMEOUT = 2 * SECOND; // a node that is silent for this long doesn't serve
const BALANCER_TIMEOUT = SECOND; // replaces it for a single URL in an outage: the next probe may find another node
const MIN_STRAGGLE = 50; // how long a round goes on after its first serving answer
const MAX_STRAGGLE = 250;
const MAX_SLOW_GAP = 500; // a node is slow, and not frozen, if its last decision is this recent
const AVOID_FAILED = MINUTE; // for how long other nodes are preferred
const REFRESH = MINUTE; // between searches for a leader that didn't serve during the last round

/** Only a leader gives these answers, so one without an identity proves that the server has none. */
const DECISIONS = ['ok', 'waiting', 'held', 'done', 'period_over', 'not_current', 'other_cluster'];
const LOST_DATA = 'the server has lost its data, or was restored or replaced, and no longer knows this grant';

export class Cluster implements Servers {
  readonly lateness = new Lateness();
  readonly #choice: Choice;
  readonly #roster: Roster;
  readonly #outage: Outage;
  readonly #probes = new Map<Endpoint, Promise<Sighting | undefined>>(); // those under way
  readonly #batcher = new Batcher((attempt) => this.#send(attempt));
  #urls: string[] = [];
  #needsRound = true;
  #lastRound = -Infinity;

  constructor(settings: Settings, warn: (message: string) => void) {
    this.#choice = new Choice(warn);
    this.#roster = new Roster(settings, this, warn);
    this.#outage = new Outage(
      () => this.#roster.endpoints,
      (endpoint) => void this.#probe(endpoint),
    );
  }

  get followed(): Identity {
    return this.#choice.followed;
  }

  get urls(): string[] {
    return this.#roster.urls;
  }

  async findFollowed(): Promise<Endpoint | undefined> {
    await this.#round(PROBE_TIMEOUT);
    return this.#best(this.#choice.own());
  }

  /** Renewals never wait for the end of the event loop's turn, which can be long in an overloaded process. */
  send(attempt: Attempt): Promise<Answer> {
    return attempt.operation === 'renew' ? this.#send(attempt) : this.#batcher.add(attempt);
  }

  gather(): void {
    this.#batcher.gather();
  }

  async #send(attempt: Attempt): Promise<Answer> {
    const { operation, timeout, signal, onAnswer } = attempt;
    if (attempt.isRepeat) await this.#roster.updateUrgently(signal);
    else this.#roster.update();

    // A drained server isn't ready, but still accepts releases.
    const skipsProbe = operation === 'renew' || (operation === 'release' && !attempt.isRepeat);
    if (!skipsProbe && this.#outage.isOn) {
      const unsent = await this.#outage.explain(attempt.request?.began ?? now(), timeout, signal);
      if (unsent) return unsent;
    }

    let route = this.#route(operation);
    const isRoundDue = this.#needsRound && isExclusive(operation) && this.urls.length > 1;
    if (isRoundDue || route.refusal || route.isDetour) {
      await within(Infinity, this.#round(timeout), signal);
      route = this.#route(operation);
    }
    const endpoint = this.#best(route.urls);
    if (!endpoint) return { ...failure('unreachable', 'no URL is in use'), ...route.refusal };

    const began = now();
    if (!onAnswer) return await this.#ask(endpoint, route, attempt, began);
    let sent = Infinity;
    const answered = this.#ask(endpoint, route, attempt, began, (time) => (sent = time));
    let answer = await within(timeout, answered);
    while (!answer) {
      const extra = extraTime(endpoint, sent, timeout);
      if (extra <= 0) break;
      answer = await within(extra, answered);
    }
    if (answer) return answer;
    void answered.then(onAnswer);
    const lacksConnection = operation === 'renew' && sent === Infinity;
    const code = lacksConnection ? 'unreachable' : 'unknown';
    const overdue = { ...failure(code, `${TIMED_OUT} ${Math.round(timeout)} ms`), isOverdue: true };
    return { ...this.#note(attempt, endpoint, overdue, began), isPending: true };
  }

  shareConnections(): void {
    for (const endpoint of this.#roster.endpoints) endpoint.shareConnections();
  }

  awaitService(time: number, signal: Signal): Promise<void> {
    return this.#outage.pause(time, signal);
  }

  async #ask(
    endpoint: Endpoint,
    route: Route,
    attempt: Attempt,
    began: number,
    onSent?: (time: number) => void,
  ): Promise<Answer> {
    const { operation, fields, signal, poll, slowTimeout, freshHeaders, entries, mayWait, request } = attempt;
    const headers: Headers = Object.assign({}, attempt.headers, this.urls.length > 1 && CLUSTER_REQUIRED);
    if (isExclusive(operation) && this.followed !== NONE) headers['Ticketing-Identity'] = this.followed;
    const openFor = operation === 'renew' ? Infinity : ANSWER_TIMEOUT; // the end of the lock closes a renewal
    const timeout = attempt.onAnswer ? openFor : attempt.timeout;
    const { token } = this.#roster;

    const exchange = {
      operation,
      fields,
      headers,
      freshHeaders,
      entries,
      mayWait,
      request,
      signal,
      poll,
      timeout,
      slowTimeout,
      onSent,
    };
    const received = await endpoint.send(exchange);
    let reply = this.#checkIdentity(attempt, endpoint, route, received);
    if (reply.isTakenBack) await within(Infinity, takeBack(endpoint, fields, received), signal);
    if (reply.code === 'unauthorized') reply = await this.#checkToken(reply, token, signal);
    return this.#note(attempt, endpoint, reply, began);
  }

  #route(operation: Operation): Route {
    this.#takeUrls();
    return isExclusive(operation) ? this.#choice.forAcquire(this.urls, now()) : this.#choice.forHolder(this.urls);
  }

  /** Takes over what a replaced client file has added or dropped. */
  #takeUrls(): void {
    const { urls } = this;
    if (urls === this.#urls) return;
    for (const url of this.#urls) if (!urls.includes(url)) this.#choice.forget(url);
    this.#needsRound ||= urls.join() !== this.#urls.join();
    this.#urls = urls;
  }

  /** Prefers nodes that haven't failed, and among those the leader. */
  #best(urls: string[]): Endpoint | undefined {
    const recent = now() - AVOID_FAILED;
    const failed = (endpoint: Endpoint) => Math.max(endpoint.failed, recent);
    const isBetter = (a: Endpoint, b: Endpoint) => (failed(a) - failed(b) || a.notLeader - b.notLeader) < 0;
    let best: Endpoint | undefined;
    for (const endpoint of this.#roster.endpoints) {
      if (!urls.includes(endpoint.url)) continue;
      if (!best || isBetter(endpoint, best)) best = endpoint;
    }
    return best;
  }

  /** Asks all URLs for their identities, and waits for those that are about as fast as the first one that serves. */
  async #round(limit: number): Promise<void> {
    this.#takeUrls();
    const began = now();
    this.#lastRound = began;
    const probes = this.#roster.endpoints.map((endpoint) => this.#probe(endpoint));
    const all = Promise.all(probes);
    const firstServing = Promise.race(probes.map(async (probe) => (await probe) ?? all));
    await within(limit, firstServing);
    await within(Math.min(Math.max(now() - began, MIN_STRAGGLE), MAX_STRAGGLE), all);
    this.#choice.settle(this.urls, now());
    this.#needsRound = false;
  }

  #probe(endpoint: Endpoint): Promise<Sighting | undefined> {
    const ask = async () => {
      const began = now();
      const reply = await this.#askReady(endpoint);
      const sighting = reply.code === 'ok' ? { identity: reply.identity ?? NONE, age: reply.age } : undefined;
      if (sighting) this.lateness.noteRoundTrip(now() - began);
      this.#probes.delete(endpoint);
      if (sighting) this.#see(endpoint, sighting);
      else this.#choice.forget(endpoint.url);
      const isInconclusive = reply.code === 'unknown' && !reply.isOverdue; // a proxy may not pass the probe on
      if (isInconclusive) this.#outage.end();
      else this.#outage.note(endpoint, { ...reply, message: `ready at ${endpoint.url}: ${reply.message}` }, began);
      return sighting;
    };
    const probe = this.#probes.get(endpoint) ?? ask();
    this.#probes.set(endpoint, probe);
    return probe;
  }

  /** In an outage, each timeout doubles the wait for an answer, because giving up on it costs a connection. */
  #askReady(endpoint: Endpoint): Promise<Reply> {
    if (!this.#outage.isOn) return endpoint.identify(PROBE_TIMEOUT);
    const timeout = this.urls.length > 1 ? PROBE_TIMEOUT : BALANCER_TIMEOUT;
    const answerTime = Math.min(timeout * 2 ** this.#outage.timeoutsAt(endpoint), ANSWER_TIMEOUT);
    return endpoint.identify(timeout, answerTime - timeout);
  }

  #see(endpoint: Endpoint, sighting: Sighting): void {
    const isInUse = this.urls.includes(endpoint.url); // a dropped URL can still answer
    if (isInUse) this.#choice.see(endpoint.url, sighting, now());
    const isForeign = this.followed !== NONE && sighting.identity !== this.followed;
    if (isForeign) endpoint.leaveNode(failure('other_cluster', '')); // a balancer may know the followed cluster too
  }

  /** Returns the reply if it counts, and otherwise "other_cluster". */
  #checkIdentity(attempt: Attempt, endpoint: Endpoint, route: Route, reply: Reply): Reply {
    const { code, identity = NONE } = reply;
    if (!DECISIONS.includes(code)) return reply;
    if (identity !== this.followed) this.#needsRound = true;
    // With several URLs, an age counts only in a round, because the followed identity may serve elsewhere.
    this.#see(endpoint, { identity, age: this.urls.length > 1 ? 0 : reply.age });
    this.#choice.settle(this.urls, now());

    if (identity === this.followed || this.#countsForHolder(attempt, route, reply)) {
      const isForeign = identity !== this.followed;
      reply.results?.forEach((result, entry, results) => results.set(entry, explainLostData(result, isForeign)));
      return explainLostData(reply, isForeign);
    }

    // A proxy may drop the header with the followed identity.
    const isTakenBack = attempt.operation === 'acquire' && (code === 'ok' || code === 'waiting');
    const problem = `the server has the identity ${identity}, but this client follows ${this.followed}`;
    return { ...failure('other_cluster', problem), isTakenBack };
  }

  /** Another origin can end a lock if the followed cluster serves nowhere, but it can never prolong one. */
  #countsForHolder({ operation }: Attempt, route: Route, { code, identity = NONE }: Reply): boolean {
    if (isExclusive(operation)) return false;
    if (this.followed === NONE) return true;
    const isLastResort = route.isDetour || this.urls.length === 1;
    const prolongs = operation === 'renew' && code === 'ok';
    return originOf(identity) !== originOf(this.followed) && isLastResort && !prolongs;
  }

  /** A token that was replaced while its request was under way is no reason to give up. */
  async #checkToken(reply: Reply, token: string, signal?: Signal): Promise<Reply> {
    await this.#roster.updateUrgently(signal);
    if (token !== this.#roster.token) return failure('no_leader', 'the client token was replaced during the request');
    return { ...reply, message: this.#roster.explainRejection() };
  }

  /** Notes what a reply says about its node, and names the node in the message. */
  #note({ operation, signal, timeout, poll = 0 }: Attempt, endpoint: Endpoint, reply: Reply, began: number): Answer {
    const recently = slowGap(timeout);
    const isOnlySlow = reply.isOverdue && now() - endpoint.succeeded < recently;
    const origin = `${operation} at ${endpoint.url}: `;
    reply.message = origin + reply.message;
    reply.results?.forEach((result) => (result.message = origin + result.message));
    if (!NODE_FAILURES.includes(reply.code)) {
      endpoint.succeeded = now();
      endpoint.decidedUpTo = Math.max(endpoint.decidedUpTo, Math.min(reply.sent + poll, endpoint.succeeded));
      this.lateness.note(endpoint.succeeded - reply.sent, poll);
      endpoint.failed = -Infinity;
      endpoint.notLeader = reply.isForwarded ? now() : -Infinity;
      this.#outage.note(endpoint, reply, began);
    } else if (isOnlySlow) {
      // The node decides other requests. Leaving it would cost an overloaded process a handshake for each of them.
      if (!signal?.aborted) endpoint.closeIdle(recently);
    } else if (!signal?.aborted) {
      endpoint.failed = endpoint.notLeader = now();
      endpoint.leaveNode(reply, now() - began);
      if (reply.code !== 'other_cluster') this.#choice.forget(endpoint.url);
      this.#needsRound = true;
      this.#outage.note(endpoint, reply, began);
    }
    if (reply.isForwarded && now() >= this.#lastRound + REFRESH) this.#needsRound = true;
    return reply;
  }
}

function slowGap(timeout: number): number {
  return Math.min(timeout / 2, MAX_SLOW_GAP);
}

/**
 * Returns how much longer an attempt's answer is awaited before it is repeated. Its timeout counts from the write, and
 * is put off while the node is still deciding earlier requests, because a repeat would only wait behind them.
 */
function extraTime({ succeeded, decidedUpTo }: Endpoint, sent: number, timeout: number): number {
  const gap = slowGap(timeout);
  const isOnlyBehind = now() - succeeded < gap && decidedUpTo < sent + gap;
  if (isOnlyBehind) return gap;
  return sent === Infinity ? 0 : sent + timeout - now();
}

function explainLostData<T extends Answer>(answer: T, isForeign: boolean): T {
  const isDataLost = answer.code === 'not_current' && (answer.body.lost || isForeign);
  return isDataLost ? { ...answer, message: LOST_DATA, body: { lost: true } } : answer;
}

/** Cancels the claims of a request at a server that the client doesn't follow. If that fails, their leases end. */
function takeBack(endpoint: Endpoint, fields: Fields, { results }: Reply): Promise<Reply[]> {
  const entries = results ? [...results.keys()].filter((entry) => results.get(entry)?.code !== 'not_tried') : [fields];
  const cancel = ({ key, claim }: Fields) =>
    endpoint.send({ operation: 'cancel', fields: { key, name: fields.name, claim }, timeout: SECOND });
  return Promise.all(entries.map(cancel));
}
