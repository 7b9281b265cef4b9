// Which cluster a client follows (docs/internals/CLIENT.md). It passes the cases in clients/testdata, and does no I/O.

import { SECOND } from './time';

/** ORIGIN-LIFE-GENERATION, or NONE. A restore or move keeps the origin, and has a new life and generation. */
export type Identity = string;

/** The identity of a server in memory. */
export const NONE = 'none';

const SWITCH_AFTER = 250 * SECOND; // the longest lease, so no holder of the followed cluster still relies on its lock
const CONFLICT_TIME = 20 * SECOND; // calls wait this long for a conflict to end: a frozen node causes one in a restore

export const originOf = (identity: Identity) => identity.split('-')[0];
const generationOf = (identity: Identity) => BigInt(identity.split('-')[2] ?? -1);

function succeeds(a: Identity, b: Identity): boolean {
  return a !== b && originOf(a) === originOf(b) && generationOf(a) > generationOf(b);
}

/** Reports whether only moves to new addresses have led from b to a. A move keeps the lower 32 bits of the life. */
function movedFrom(a: Identity, b: Identity): boolean {
  const keptPart = (identity: Identity) => identity.split('-')[1]?.slice(-8);
  return succeeds(a, b) && keptPart(a) === keptPart(b);
}

function areRivals(a: Identity, b: Identity): boolean {
  return a !== b && a !== NONE && b !== NONE && !succeeds(a, b) && !succeeds(b, a);
}

/** What a node that serves has announced. */
export interface Sighting {
  identity: Identity;
  /** Of its origin, in milliseconds. It is 0 or missing if the node announces none. */
  age?: number;
}

/** The URLs that may get a request. If there are none, `refusal` says why. */
export interface Route {
  urls: string[];
  /** With `isConflict`, two clusters have served only briefly, so a call waits while it has time. */
  refusal?: { code: string; message: string; isConflict?: boolean };
  /** The followed identity serves nowhere, but another one does. */
  isDetour?: boolean;
}

export class Choice {
  followed: Identity = NONE;
  readonly #serving = new Map<string, Identity>();
  readonly #born = new Map<string, number>(); // when the origin at a URL began, if it has announced an age
  readonly #warn: (message: string) => void;
  #candidate?: { identity: Identity; since: number }; // nothing else has served since then
  #announced?: Identity;
  #followedSeen = 0; // when the followed identity last served
  #conflictSince = Infinity; // since when two clusters have served

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /** Notes that a URL serves. */
  see(url: string, { identity, age }: Sighting, now: number): void {
    this.#serving.set(url, identity);
    if (age) this.#born.set(url, now - age);
    else this.#born.delete(url);
    if (identity === this.followed) this.#followedSeen = now;
    if (identity !== this.#candidate?.identity) this.#candidate = undefined;
    if (!succeeds(identity, this.followed)) return;
    const change = movedFrom(identity, this.followed) ? 'has moved to new addresses' : 'was restored or recovered';
    this.#follow(identity, `the cluster ${change}`, now);
  }

  /** Notes that a URL doesn't serve. */
  forget(url: string): void {
    this.#serving.delete(url);
    this.#born.delete(url);
  }

  /** Follows another identity if the rules allow it. Call it only when all URLs have had time to answer. */
  settle(urls: string[], now: number): void {
    this.#conflictSince = this.#rivals() ? Math.min(this.#conflictSince, now) : Infinity;
    const identities = new Set(this.#serving.values());
    if (identities.size === 0) return;
    if (this.followed === NONE) {
      if (!this.#rivals()) this.followed = this.#newest()[1];
      this.#followedSeen = now;
      return;
    }
    if (identities.size > 1 || identities.has(this.followed)) {
      this.#candidate = undefined;
      return;
    }

    const [, newest] = this.#newest();
    this.#candidate ??= { identity: newest, since: now };
    if (this.#waited(urls, now) >= SWITCH_AFTER) {
      this.#follow(newest, `nothing else has served for ${SWITCH_AFTER / SECOND} s`, now);
    } else if (newest !== this.#announced) {
      this.#announced = newest;
      this.#warn(this.#whyNot(urls, now));
    }
  }

  /** Returns the URLs at which the followed identity serves. */
  own(): string[] {
    return this.#urlsOf((identity) => identity === this.followed);
  }

  /** Returns the route of an acquire or observation. */
  forAcquire(urls: string[], now: number): Route {
    const rivals = this.#rivals();
    if (rivals) {
      const problem = `${rivals} are different clusters, and both would grant the same lock`;
      const message = `${problem}: list only the nodes of one cluster`;
      const isLasting = this.followed === NONE || now - this.#conflictSince >= CONFLICT_TIME;
      if (isLasting) return { urls: [], refusal: { code: 'not_cluster', message } };
      return { urls: [], refusal: { code: 'other_cluster', message, isConflict: true } };
    }
    if (this.#serving.size === 0) return { urls }; // the request itself shows what is wrong
    const own = this.own();
    if (own.length > 0) return { urls: own };
    return { urls: [], refusal: { code: 'other_cluster', message: this.#whyNot(urls, now) }, isDetour: true };
  }

  /** Returns the route of a renewal, release or cancel. */
  forHolder(urls: string[]): Route {
    const own = this.own();
    if (own.length > 0) return { urls: own };
    const strangers = this.#urlsOf((identity) => originOf(identity) !== originOf(this.followed));
    if (strangers.length > 0) return { urls: strangers, isDetour: true };
    const silent = urls.filter((url) => !this.#serving.has(url));
    if (silent.length > 0) return { urls: silent, isDetour: this.#serving.size > 0 };
    const message = `only another life of the cluster ${this.followed} serves`;
    return { urls: [], refusal: { code: 'other_cluster', message }, isDetour: true };
  }

  #urlsOf(matches: (identity: Identity) => boolean): string[] {
    const urls: string[] = [];
    this.#serving.forEach((identity, url) => {
      if (matches(identity)) urls.push(url);
    });
    return urls;
  }

  #follow(identity: Identity, reason: string, now: number): void {
    this.#warn(`following the identity ${identity} instead of ${this.followed}: ${reason}`);
    this.followed = identity;
    this.#candidate = this.#announced = undefined;
    this.#followedSeen = now;
    this.#conflictSince = Infinity;
  }

  /**
   * Returns how much of the wait for the candidate is over.
   *
   * The age of another origin counts, as far as the followed identity was not seen meanwhile. That absence alone
   * proves nothing, because other clients may have renewed their locks while this one was idle.
   * Most addresses must lead there, or one wrong address would win whenever the others are slow or electing.
   */
  #waited(urls: string[], now: number): number {
    if (!this.#candidate) return 0;
    const { identity, since } = this.#candidate;
    const isOtherOrigin = identity !== NONE && originOf(identity) !== originOf(this.followed);
    const listed = [...new Set(urls)];
    const hasMajority = 2 * listed.filter((url) => this.#serving.has(url)).length > listed.length;
    const ageCounts = isOtherOrigin && hasMajority;
    const born = ageCounts ? Math.min(...this.#born.values()) : Infinity;
    return now - Math.min(since, Math.max(born, this.#followedSeen));
  }

  #newest(): [string, Identity] {
    return [...this.#serving].reduce((a, b) => (generationOf(b[1]) > generationOf(a[1]) ? b : a));
  }

  /** Names two URLs of different clusters, if there are any. */
  #rivals(): string | undefined {
    if (this.own().length === this.#serving.size) return undefined;
    for (const [url, identity] of this.#serving) {
      const rival = [...this.#serving].find(([, other]) => areRivals(identity, other));
      if (rival) return `${url} (identity ${identity}) and ${rival[0]} (identity ${rival[1]})`;
    }
    return undefined;
  }

  #whyNot(urls: string[], now: number): string {
    const [url, identity] = this.#newest();
    const left = Math.ceil((SWITCH_AFTER - this.#waited(urls, now)) / SECOND);
    return (
      `${url} has the identity ${identity}, but this client follows ${this.followed}: the server has lost its data ` +
      `or is another cluster, so earlier holders may still work; ` +
      `this client uses it in ${left} s if nothing else serves`
    );
  }
}

/** What a URL in a replaced client file has shown, beside what the client knows about the servers in use. */
export interface Newcomer {
  shown: Identity;
  isSingle: boolean;
  /** The client uses this URL already. */
  isListed: boolean;
  followed: Identity;
  followedServes: boolean;
}

/** Returns why the client must not take a URL from a replaced file, or "" if it may. */
export function objection(newcomer: Newcomer): string {
  const { shown, followed, isSingle, isListed } = newcomer;
  if (followed === NONE) return isListed ? '' : 'this client has seen no identity to compare it with';

  const isAnotherSingle = isSingle && !isListed;
  const isSame = shown === followed || movedFrom(shown, followed);
  if (isSame && !isAnotherSingle) return '';
  const isRelated = isSame || succeeds(shown, followed);
  if (!isRelated) return `it has the identity ${shown}, but this client follows ${followed}`;
  // A client can't tell an outage from a move, so the original may still grant the same locks.
  if (!isListed) return 'it has a copy of the data; restart this program if the copy has replaced the original';
  return newcomer.followedServes ? 'it has a copy of the data, and the cluster in use still serves' : '';
}
