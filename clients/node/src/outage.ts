// While no node serves, a client's calls wait for one probe (README.md, "Outages").

import type { Signal } from './abort';
import { type Answer, MIN_ROUND, UNSERVED } from './api';
import type { Endpoint } from './endpoint';
import { LONG_OUTAGE } from './reconnects';
import type { Reply } from './reply';
import { SECOND, after, now, within } from './time';

const FIRST_PAUSE = 100; // between two probes, until the outage is long; jitter takes off up to half of each pause
const MAX_PAUSE = SECOND;
const PAUSE_GROWTH = 1 / 8; // of the outage so far
const MEMORY = 30 * SECOND; // a failure after this much quiet begins another outage

/** The failures in a row at one URL. */
interface Failures {
  count: number;
  /** How many of the latest ones were timeouts. */
  timeouts: number;
  latest: Reply;
  ended: number;
  /** When the count last rose. */
  counted: number;
}

/** An outage lasts from when all URLs have failed in a row until any of them gives another answer. */
export class Outage {
  readonly #failures = new Map<Endpoint, Failures>();
  readonly #waiters = new Set<() => void>(); // each checks whether its wait is over
  #since = Infinity;
  #lastFailure = -Infinity;
  #nextProbe = -Infinity;
  #isProbeScheduled = false;

  /** `probe` asks one URL whether it serves, unless that is under way already, and passes the reply to `note`. */
  constructor(
    private readonly endpoints: () => Endpoint[],
    private readonly probe: (endpoint: Endpoint) => void,
  ) {}

  get isOn(): boolean {
    if (this.#failures.size === 0) return false;
    const endpoints = this.endpoints();
    const needed = endpoints.length === 1 ? MIN_ROUND : 1;
    return endpoints.every((endpoint) => (this.#failures.get(endpoint)?.count ?? 0) >= needed);
  }

  /** Returns how many requests in a row have timed out at a URL. */
  timeoutsAt(endpoint: Endpoint): number {
    return this.#failures.get(endpoint)?.timeouts ?? 0;
  }

  /** Notes the result of a request that began at some time. */
  note(endpoint: Endpoint, reply: Reply, began: number): void {
    if (!UNSERVED.includes(reply.code)) return this.end();
    this.#noteFailure(endpoint, reply, began);
    for (const check of this.#waiters) check();
  }

  /** Forgets all failures, so that the calls try for themselves. */
  end(): void {
    if (this.#failures.size === 0) return;
    this.#failures.clear();
    for (const check of this.#waiters) check();
  }

  /**
   * Returns the failure for a call that began at some time, or nothing if the outage ends first. Until the timeout, it
   * waits for each URL to fail after that time, because an older failure may be outdated.
   */
  async explain(began: number, timeout: number, signal?: Signal): Promise<Answer | undefined> {
    const isFresh = () => this.#current().every(({ ended }) => ended > began);
    if (!isFresh()) await this.#wait(timeout, signal, isFresh);
    if (!this.isOn) return undefined;

    // A node that can be reached says more about the cluster than one that can't.
    const replies = this.#current()
      .sort((a, b) => b.ended - a.ended)
      .map(({ latest }) => latest);
    const reply = replies.find(({ code }) => code !== 'unreachable') ?? replies[0];
    return reply && { ...reply, body: {}, isUnsent: true };
  }

  /** Waits until the time is up, the outage ends, or the signal aborts. */
  async pause(time: number, signal?: Signal): Promise<void> {
    if (this.isOn) await this.#wait(time, signal, () => false);
  }

  #current(): Failures[] {
    return this.endpoints().flatMap((endpoint) => this.#failures.get(endpoint) ?? []);
  }

  /** Requests that were under way together count once, because they may all have reached the same node. */
  #noteFailure(endpoint: Endpoint, latest: Reply, began: number): void {
    const earlier = this.#failures.get(endpoint) ?? { count: 0, timeouts: 0, counted: -Infinity };
    const step = began >= earlier.counted ? 1 : 0;
    const timeouts = latest.isOverdue ? earlier.timeouts + step : 0;
    const ended = now();
    const counted = step ? ended : earlier.counted;
    const goesOn = this.isOn && ended - this.#lastFailure < MEMORY;
    if (!goesOn) this.#since = ended;
    this.#lastFailure = ended;
    this.#failures.set(endpoint, { count: earlier.count + step, timeouts, latest, ended, counted });
  }

  async #wait(time: number, signal: Signal | undefined, isDone: () => boolean): Promise<void> {
    let check = () => {};
    const over = new Promise<void>((resolve) => {
      check = () => {
        if (!this.isOn || isDone()) resolve();
      };
    });
    this.#waiters.add(check);
    this.#scheduleProbe();
    await within(time, over, signal);
    this.#waiters.delete(check);
  }

  #scheduleProbe(): void {
    if (this.#isProbeScheduled) return;
    this.#isProbeScheduled = true;
    after(this.#nextProbe - now(), () => {
      this.#isProbeScheduled = false;
      if (this.#waiters.size === 0 || !this.isOn) return;
      this.#nextProbe = now() + this.#probePause();
      for (const endpoint of this.endpoints()) this.probe(endpoint);
      this.#scheduleProbe();
    });
  }

  #probePause(): number {
    const age = this.#lastFailure - this.#since;
    const pause = age < LONG_OUTAGE ? FIRST_PAUSE : Math.min(age * PAUSE_GROWTH, MAX_PAUSE);
    return pause * (0.5 + Math.random() / 2);
  }
}
