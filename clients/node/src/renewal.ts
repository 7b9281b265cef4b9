// A held key, its next renewal, and the request for some renewals.

import { Aborter, whenAllAbort } from './abort';
import type { Answer, Content, Fields, Headers } from './api';
import type { Lease } from './lease';
import type { Loss } from './loss';
import type { Source } from './source';
import { duration } from './terms';
import { now } from './time';

const DUE_AFTER = 1 / 3; // the part of a lease's pace after which its renewal is due
const MAX_BATCH_BYTES = 511 * 1024; // of the entries; the rest of the server's limit is for the client's name
const MIN_TIMEOUT = 100;

/** What the renewals of one held key tell the server. */
export class HeldKey {
  /** Its entry in a batch. It is complete after `describe`. */
  entry: Fields = {};
  /** The size of the entry in bytes, or 0 before `describe`. */
  size = 0;
  #location = '';

  constructor(
    readonly lease: Lease,
    readonly key: string,
    private readonly token: string | undefined,
    private readonly trace: Headers,
    private readonly source: Source,
  ) {}

  get fields(): Fields {
    return { key: this.key, token: this.token, lease: duration(this.lease.length) };
  }

  /** The headers of a lone renewal. */
  get headers(): Headers {
    return this.#location ? { ...this.trace, 'Ticketing-Source': encodeURIComponent(this.#location) } : this.trace;
  }

  /** Looks up the source. That is slow, so it waits for the first renewal, which most holds never reach. */
  async describe(): Promise<void> {
    this.#location = await this.source.location();
    this.entry = { ...this.fields, source: this.#location || undefined, ...this.trace };
    this.size = Buffer.byteLength(JSON.stringify(this.entry));
  }
}

/** The next renewal of a key. It is open until a server confirms or refuses it, or the lock ends. */
export class Renewal {
  /** When the lease runs out without it. */
  readonly end: number;
  readonly due: number;
  readonly closed = new Aborter();
  /** Resolves if a server confirms or refuses it while it is open. */
  readonly decision: Promise<Answer>;
  /** When the renewer should take it up, or Infinity while it is queued or under way. */
  sendAt: number;
  /** When the renewer first took it up. */
  triedSince = Infinity;
  /** The requests that have ended without deciding it. */
  failures = 0;
  /** Why the lease ran out, if it did and the renewer knows the reason. */
  loss?: Loss;
  #resolve: (decision: Answer) => void = () => {};

  constructor(
    readonly held: HeldKey,
    private readonly onClose: () => void,
  ) {
    this.end = held.lease.endOf(held.key);
    this.due = this.end - held.lease.length + held.lease.pace * DUE_AFTER;
    this.sendAt = this.due;
    this.decision = new Promise((resolve) => (this.#resolve = resolve));
  }

  get isOpen(): boolean {
    return !this.closed.aborted && now() < this.end;
  }

  /** Only the first call counts. */
  close(decision?: Answer): void {
    if (this.closed.aborted) return;
    if (decision) this.#resolve(decision);
    this.onClose();
    this.closed.abort();
  }
}

export const isOpen = (renewal: Renewal) => renewal.isOpen;

export const byUrgency = (a: Renewal, b: Renewal) => a.end - b.end;

export const whenAllClosed = (renewals: Renewal[]) => whenAllAbort(renewals.map(({ closed }) => closed));

/** Removes the first renewals from a queue, and returns as many open ones as fit into a request. */
export function takeBatch(queue: Renewal[], maxEntries: number): Renewal[] {
  const batch: Renewal[] = [];
  let bytes = 0;
  let taken = 0;
  for (const renewal of queue) {
    if (renewal.isOpen) {
      bytes += renewal.held.size + ','.length;
      if (batch.length === maxEntries || bytes > MAX_BATCH_BYTES) break;
      batch.push(renewal);
    }
    taken++;
  }
  queue.splice(0, taken);
  return batch;
}

/** Returns what a request for some renewals sends. A batch leaves out those that have closed when it is written. */
export function contentOf(renewals: Renewal[], name: string): Content & { fields: Fields } {
  const [first] = renewals;
  if (first && renewals.length === 1) return { fields: { ...first.held.fields, name }, headers: first.held.headers };
  return { fields: { name }, entries: () => renewals.filter(isOpen).map(({ held }) => held.entry) };
}

/** Returns the longest timeout for an attempt that still leaves time for other nodes. The most urgent must be first. */
export function timeLimitOf(renewals: Renewal[]): number {
  const end = renewals.find(isOpen)?.end ?? 0;
  return Math.max((end - now()) / 4, MIN_TIMEOUT);
}
