// Limits the handshakes with URLs that have no leader (core/httpapi/DESIGN.md).

import { SECOND, now } from './time';

export const LONG_OUTAGE = 2 * SECOND; // an ordinary election ends sooner
const SINGLE_INTERVAL = 500; // between the new connections to a client's only URL, in a long outage
const SHARED_INTERVAL = 2 * SECOND; // the same for several URLs together

/** When any of a client's URLs may next try a new connection. */
export class SharedTurn {
  next = -Infinity;
}

/** Decides when a URL that answers only "no_leader" gets a new connection, which may lead to another node. */
export class Reconnects {
  #leaderlessSince = Infinity;
  #nextTurn = -Infinity;

  constructor(
    private readonly urlCount: number,
    private readonly shared: SharedTurn,
  ) {}

  /** Whether a connection stays open after "no_leader". Only a new one can lead away from a single URL's node. */
  get keepsConnections(): boolean {
    return this.urlCount > 1 || this.#isLong;
  }

  get #isLong(): boolean {
    return this.#leaderlessSince < Infinity && now() - this.#leaderlessSince >= LONG_OUTAGE;
  }

  /** Notes the code of a response. */
  note(code: string): void {
    this.#leaderlessSince = code === 'no_leader' ? Math.min(this.#leaderlessSince, now()) : Infinity;
  }

  /** Reports whether this request is the one that tries a new connection. */
  takeTurn(): boolean {
    if (!this.#isLong || now() < Math.max(this.#nextTurn, this.shared.next)) return false;
    const interval = this.urlCount > 1 ? SHARED_INTERVAL : SINGLE_INTERVAL;
    this.shared.next = now() + interval;
    this.#nextTurn = now() + interval * this.urlCount;
    return true;
  }
}
