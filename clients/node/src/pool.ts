import type { ConnectionOptions } from 'node:tls';
import { Connection, type Owner } from './connection';
import { SECOND, after, endOfTurn, now } from './time';

const MAX_IDLE = 256; // connections
const MAX_IDLE_TIME = 30 * SECOND; // below the timeouts of the server and of common load balancers
const MAX_HANDSHAKES = 256; // at once
const MAX_HANDSHAKE_TIME = 10 * SECOND; // including the name lookup
const MAX_LATE_DIAL_TIME = 2 * SECOND; // for the host to accept a connection that has outlasted its request

// A handshake costs far more CPU time than a request. Beyond the first few, a turn of the event loop starts only one.
// So a process that is short of CPU time starts them slowly, and keeps serving the connections that it has.
const PROMPT_HANDSHAKES = 2;

// Slow handshakes mean that this process or the server is overloaded. More of them would only delay all requests.
const SLOW_HANDSHAKE = 500;
const MAX_SLOW_HANDSHAKES = 8; // at once

interface Idle {
  connection: Connection;
  since: number;
}

interface Handshake {
  connection: Connection;
  began: number;
  /** How many handshakes had timed out in a row when it began. */
  earlierTimeouts: number;
  cancelTimer(): void;
}

/** A request that needs a connection. It gets one, or the reason why a new one has failed. */
export type Taker = (result: Connection | Error) => void;

/** The parts of the line for a connection, in the order in which they are served. */
export type Priority = 'renewal' | 'urgent' | 'usual';

/**
 * The connections to one URL. A request that finds none idle starts a handshake, and takes the first connection that
 * gets free. So a handshake belongs to no request, and also finishes if its request was served or has given up.
 *
 * A connection that has carried a renewal is reserved for renewals, so a burst of acquires can't take it.
 */
export class Pool implements Owner {
  /** When a request in the line last got its connection. */
  lastServed = -Infinity;
  readonly #idle: Idle[] = []; // the oldest first
  readonly #idleReserved: Idle[] = []; // the same
  readonly #reserved = new WeakSet<Connection>();
  readonly #line: Record<Priority, Set<Taker>> = { renewal: new Set(), urgent: new Set(), usual: new Set() };
  /** The handshakes on which the line relies, the oldest first. */
  readonly #awaited = new Map<Connection, Handshake>();
  /** Those that have outlasted a request. No later one relies on them, because they may lead to a frozen node. */
  readonly #late = new Map<Connection, Handshake>();
  #timeouts = 0; // of handshakes, in a row
  #isSweepDue = false;
  #hasStartedInTurn = false; // a handshake, in this turn of the event loop
  #rotation = 0; // of the latest handshake
  #nextRotation = 0;

  /** `round` says after how many timeouts in a row the handshakes get more time. */
  constructor(
    private readonly url: URL,
    private readonly tls: ConnectionOptions,
    private readonly round: number,
  ) {}

  /** Returns the connection that was used last, so that those which are not needed expire. */
  takeIdle(isForRenewal: boolean): Connection | undefined {
    this.closeAllIdle(MAX_IDLE_TIME); // the timer is late after the process was suspended
    const idle = isForRenewal && this.#idleReserved.length > 0 ? this.#idleReserved : this.#idle;
    return idle.pop()?.connection;
  }

  /** Sets whether only renewals may use a connection. Call it while the connection is in use. */
  reserve(connection: Connection, isReserved: boolean): void {
    if (isReserved) this.#reserved.add(connection);
    else this.#reserved.delete(connection);
  }

  /** Ends the reservation of the idle connections. */
  share(): void {
    for (const { connection } of this.#idleReserved.splice(0)) {
      this.#reserved.delete(connection);
      this.onFree(connection);
    }
  }

  /** Joins the line for a connection. A renewal doesn't wait for the limits on other requests' handshakes. */
  join(taker: Taker, priority: Priority): void {
    this.#line[priority].add(taker);
    if (priority === 'renewal' && this.#shortage() > 0) this.#startHandshake();
    this.#open();
  }

  /** Leaves the line without a connection. */
  leave(taker: Taker): void {
    for (const part of Object.values(this.#line)) part.delete(taker);
    const [oldest] = this.#awaited.values();
    const isSpare = this.#shortage() < 0;
    if (!oldest || !(isSpare || hasSlow(this.#awaited))) return;
    if (now() - oldest.began < this.#patienceWith(oldest)) {
      for (const connection of this.#awaited.keys()) connection.limitDial(MAX_LATE_DIAL_TIME);
      return;
    }

    const { connection, earlierTimeouts } = oldest;
    if (hasSlow(this.#awaited)) this.#timeouts = Math.max(this.#timeouts, earlierTimeouts + 1);
    this.#awaited.delete(connection);
    this.#late.set(connection, oldest);
    connection.limitDial(MAX_LATE_DIAL_TIME);

    // One replacement is enough, because the rest of the line may be about to leave too.
    if (this.#awaited.size === 0 && this.#shortage() > 0) this.#startHandshake();
  }

  /** Closes the connections that have been idle for at least this long, except the reserved ones. */
  closeIdle(time: number): void {
    closeOlder(this.#idle, now() - time);
  }

  /** Also closes the reserved ones. */
  closeAllIdle(time: number): void {
    const limit = now() - time;
    closeOlder(this.#idle, limit);
    closeOlder(this.#idleReserved, limit);
  }

  /** Makes new connections begin with the host name's next address. Failures without a handshake between count once. */
  rotate(): void {
    this.#nextRotation = this.#rotation + 1;
  }

  onFree(connection: Connection): void {
    if (this.#awaited.has(connection) || this.#late.has(connection)) this.#timeouts = 0;
    this.#endHandshake(connection);
    const idle = this.#idleFor(connection);
    const mayServeLine = idle === this.#idle || this.#line.renewal.size > 0;
    const taker = mayServeLine ? this.#next() : undefined;
    if (taker) {
      this.lastServed = now();
      taker(connection);
    } else if (idle.length < MAX_IDLE) {
      idle.push({ connection, since: now() });
      this.#sweepLater();
    } else {
      connection.close();
    }
    this.#open();
  }

  onClose(connection: Connection, error: Error): void {
    const idle = this.#idleFor(connection);
    const position = idle.findIndex((one) => one.connection === connection);
    if (position >= 0) idle.splice(position, 1);

    const wasAwaited = this.#awaited.has(connection);
    this.#endHandshake(connection);
    if (!wasAwaited) return;
    if (this.#shortage() > 0) this.#next()?.(error);
    this.#open();
  }

  #idleFor(connection: Connection): Idle[] {
    return this.#reserved.has(connection) ? this.#idleReserved : this.#idle;
  }

  /** Returns for how long later requests rely on a handshake, although earlier ones have given up on it. */
  #patienceWith({ earlierTimeouts }: Handshake): number {
    const doublings = earlierTimeouts - this.round + 1;
    return doublings > 0 ? SECOND * 2 ** doublings : 0;
  }

  /** Returns how many requests in the line have no handshake to rely on. */
  #shortage(): number {
    const { renewal, urgent, usual } = this.#line;
    return renewal.size + urgent.size + usual.size - this.#awaited.size;
  }

  /** Removes the first request from the line, and returns it. */
  #next(): Taker | undefined {
    const part = Object.values(this.#line).find(({ size }) => size > 0);
    const [taker] = part ?? [];
    if (taker) part?.delete(taker);
    return taker;
  }

  /** Starts the handshakes that the line needs, as far as the limits allow. */
  #open(): void {
    while (this.#shortage() > 0 && this.#mayStart()) this.#startHandshake();
  }

  #mayStart(): boolean {
    if (this.#awaited.size < PROMPT_HANDSHAKES) return true;
    if (this.#hasStartedInTurn) return false;
    const isSlow = hasSlow(this.#awaited) || hasSlow(this.#late);
    return this.#awaited.size < (isSlow ? MAX_SLOW_HANDSHAKES : MAX_HANDSHAKES);
  }

  #openInNextTurn(): void {
    if (this.#hasStartedInTurn) return;
    this.#hasStartedInTurn = true;
    void endOfTurn().then(() => {
      this.#hasStartedInTurn = false;
      this.#open();
    });
  }

  /** At the limit, the new handshake replaces the oldest late one. */
  #startHandshake(): void {
    const [oldestLate] = this.#late.keys();
    if (this.#awaited.size + this.#late.size >= MAX_HANDSHAKES) oldestLate?.close();
    this.#rotation = this.#nextRotation;
    this.#openInNextTurn();
    try {
      const connection = new Connection(this.url, this.tls, this, this.#rotation);
      const giveUp = () => connection.close(new Error(`no connection within ${MAX_HANDSHAKE_TIME} ms`));
      const cancelTimer = after(MAX_HANDSHAKE_TIME, giveUp);
      this.#awaited.set(connection, { connection, began: now(), earlierTimeouts: this.#timeouts, cancelTimer });
    } catch (error) {
      this.#next()?.(error as Error);
    }
  }

  #endHandshake(connection: Connection): void {
    const handshake = this.#awaited.get(connection) ?? this.#late.get(connection);
    handshake?.cancelTimer();
    this.#awaited.delete(connection);
    this.#late.delete(connection);
  }

  #sweepLater(): void {
    const oldest = Math.min(this.#idle[0]?.since ?? Infinity, this.#idleReserved[0]?.since ?? Infinity);
    if (this.#isSweepDue || oldest === Infinity) return;
    this.#isSweepDue = true;
    after(oldest + MAX_IDLE_TIME - now(), () => {
      this.#isSweepDue = false;
      this.closeAllIdle(MAX_IDLE_TIME);
      this.#sweepLater();
    });
  }
}

function closeOlder(idle: Idle[], limit: number): void {
  while ((idle[0]?.since ?? Infinity) <= limit) idle.shift()?.connection.close();
}

/** Reports whether the oldest of some handshakes is slow. */
function hasSlow(handshakes: Map<Connection, Handshake>): boolean {
  const [oldest] = handshakes.values();
  return oldest !== undefined && now() - oldest.began > SLOW_HANDSHAKE;
}
