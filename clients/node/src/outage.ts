// Limits the handshakes with a URL that has no leader (core/internal/httpapi/DESIGN.md).

import { SECOND, now } from './time';

const LONG_OUTAGE = 2 * SECOND; // an ordinary election ends sooner
const TURN_INTERVAL = 500; // between a client's new connections in a long outage, for all its URLs together

export const KEEP_ALIVE = { 'Ticketing-Keep-Alive': 'true' };

/** The time in which a URL answers only "no_leader". */
export class Outage {
  #since = Infinity;
  #nextTurn = -Infinity;

  constructor(private readonly urlCount: number) {}

  get isLong(): boolean {
    return this.#since < Infinity && now() - this.#since >= LONG_OUTAGE;
  }

  /** Notes the code of a response. */
  note(code: string): void {
    this.#since = code === 'no_leader' ? Math.min(this.#since, now()) : Infinity;
  }

  /** Reports whether this request is the one that tries a new connection, which may lead to another node. */
  takeTurn(): boolean {
    if (!this.isLong || now() < this.#nextTurn) return false;
    this.#nextTurn = now() + TURN_INTERVAL * this.urlCount;
    return true;
  }
}
