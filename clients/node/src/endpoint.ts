import { onAbort } from './abort';
import { type Attempt, CANCELLED, type Fields, MIN_ROUND, NODE_FAILURES, failure, isExclusive } from './api';
import type { Connection } from './connection';
import { Pool, type Priority, type Taker } from './pool';
import { Reconnects, SharedTurn } from './reconnects';
import { type Path, type Reply, SilenceError, explain, parse, parseBatch } from './reply';
import type { Version } from './settings';
import { after, now } from './time';

/** A running node answers this at once with "100 Continue", however slow its disk is. */
const EXPECT_CONTINUE = 'Expect: 100-continue\r\n';
const KEEP_ALIVE = 'Ticketing-Keep-Alive: true\r\n';

interface Exchange extends Omit<Attempt, 'operation'> {
  operation: Path;
  /** Called when the request is written to a connection. */
  onSent?: (time: number) => void;
}

/** One URL, with the credentials of one version of the settings. */
export class Endpoint {
  readonly url: string;
  /** When a request last failed here. */
  failed = -Infinity;
  /** When a request last got a decision here. */
  succeeded = -Infinity;
  /** The latest time at which a request that got a decision here was sent, or its poll ended. */
  decidedUpTo = -Infinity;
  /** When this node last showed that it is not the leader. */
  notLeader = -Infinity;
  readonly #pool: Pool;
  readonly #reconnects: Reconnects;
  /** Takes a request's attempt out of the line for a connection. */
  readonly #withdrawals = new Map<object, () => void>();
  readonly #isOnlyUrl: boolean;
  readonly #path: string;
  readonly #hostHeader: string;
  readonly #postHeaders: string;
  #hasLedToNode = false;

  constructor(url: string, { tls, token, urls }: Version, turn = new SharedTurn()) {
    const parsed = new URL(url);
    this.url = url;
    this.#isOnlyUrl = urls.length === 1;
    this.#pool = new Pool(parsed, tls, this.#isOnlyUrl ? MIN_ROUND : 1);
    this.#reconnects = new Reconnects(urls.length, turn);
    this.#path = `${parsed.pathname.replace(/\/$/, '')}/v1/`;
    this.#hostHeader = `Host: ${parsed.host}\r\n`;
    this.#postHeaders = `Content-Type: application/json\r\n${token && `Authorization: Bearer ${token}\r\n`}`;
  }

  /** Closes the connections that have been idle for at least this long, except those of the renewer. */
  closeIdle(idleFor: number): void {
    this.#pool.closeIdle(idleFor);
  }

  shareConnections(): void {
    this.#pool.share();
  }

  /**
   * After a failure that took some time, makes the next request use a new connection, which may lead to another node.
   * A timeout spares the connections that have answered meanwhile, and the renewer's if it can use another URL.
   */
  leaveNode({ code, isOverdue }: Reply, elapsed = 0): void {
    if (code === 'no_leader' && this.#reconnects.keepsConnections) return;
    this.#pool.rotate();
    if (!isOverdue) return this.#pool.closeAllIdle(0);
    if (code === 'unreachable') return; // only a handshake was too slow
    if (this.#isOnlyUrl) this.#pool.closeAllIdle(elapsed);
    else this.#pool.closeIdle(elapsed);
  }

  /** Asks whether the node serves, and for its identity. It sends no client token. The answer gets the extra time. */
  async identify(timeout: number, extraTime = 0): Promise<Reply> {
    const reply = await this.send({ operation: 'ready', fields: {}, timeout, poll: extraTime });
    if (reply.code !== 'ok') this.leaveNode(reply, timeout + extraTime);
    return reply;
  }

  /** Sends one request. It never rejects. */
  send(exchange: Exchange): Promise<Reply> {
    if (exchange.signal?.aborted) return Promise.resolve(failure('unreachable', CANCELLED));
    const hasTurn = this.#reconnects.takeTurn();
    if (hasTurn) this.#pool.rotate();

    return new Promise((resolve) => {
      const idle = hasTurn ? undefined : this.#pool.takeIdle(exchange.operation === 'renew');
      if (idle) return this.#exchange(idle, exchange, resolve);
      const onReply = (reply: Reply) => {
        const hasFoundAnotherNode = hasTurn && !NODE_FAILURES.includes(reply.code);
        if (hasFoundAnotherNode) this.#pool.closeAllIdle(0); // this connection isn't idle yet
        resolve(reply);
      };
      this.#awaitConnection(exchange, (result) => {
        if (result instanceof Error) resolve(explain(result, false));
        else this.#exchange(result, exchange, onReply);
      });
    });
  }

  /**
   * The poll doesn't count here, because a frozen node doesn't answer the handshake. An attempt replaces an earlier one
   * of its request that is still waiting, so that repeats don't pile up.
   */
  #awaitConnection({ operation, signal, timeout, request: own }: Exchange, onResult: Taker): void {
    const request = own ?? {};
    this.#withdrawals.get(request)?.();
    const began = now();
    const taker: Taker = (result) => {
      cancelTimer();
      ignoreSignal();
      this.#withdrawals.delete(request);
      onResult(result);
    };
    const giveUp = () => {
      this.#pool.leave(taker);
      taker(new SilenceError(began));
    };

    // While the line moves, the node works, and this process only has many handshakes to make.
    const checkLine = () => {
      const left = this.#pool.lastServed + timeout - now();
      const isMoving = this.#pool.lastServed > began && left > 0;
      if (isMoving) cancelTimer = after(left, checkLine);
      else giveUp();
    };
    let cancelTimer = after(timeout, checkLine);
    const ignoreSignal = onAbort(signal, giveUp);
    this.#withdrawals.set(request, giveUp);
    this.#pool.join(taker, priorityOf(operation));
  }

  #exchange(connection: Connection, exchange: Exchange, resolve: (reply: Reply) => void): void {
    const { operation, signal, poll = 0, timeout, slowTimeout = 0 } = exchange;
    const sent = now();
    const giveUp = () => connection.close(new SilenceError(sent));
    let cancelTimer = after(poll + timeout, () => {
      const getsMoreTime = slowTimeout > timeout && connection.hasInput;
      if (getsMoreTime) cancelTimer = after(sent + poll + slowTimeout - now(), giveUp);
      else giveUp();
    });
    const ignoreSignal = onAbort(signal, giveUp);
    exchange.onSent?.(sent);
    const entries = exchange.entries?.();
    connection.send(this.#format(exchange, entries), (result) => {
      cancelTimer();
      ignoreSignal();
      if (result instanceof Error) return resolve(explain(result, true));
      const reply = entries ? parseBatch(operation, entries, result, sent) : parse(operation, result, sent);
      this.#hasLedToNode ||= reply.identity !== undefined;
      if (reply.isPage && exchange.mayWait && this.#hasLedToNode) reply.code = 'unknown';
      this.#reconnects.note(reply.code);
      if (operation === 'renew') this.#pool.reserve(connection, !NODE_FAILURES.includes(reply.code));
      resolve(reply);
    });
  }

  /** No header has a line break: the token, the identity and the trace context are checked where they are read. */
  #format({ operation, fields, headers = {}, freshHeaders, slowTimeout }: Exchange, locks?: Fields[]): string {
    let head = `${this.#path}${operation} HTTP/1.1\r\n${this.#hostHeader}`;
    for (const name of Object.keys(headers)) head += `${name}: ${headers[name]}\r\n`;
    for (const [name, value] of Object.entries(freshHeaders?.() ?? {})) head += `${name}: ${value}\r\n`;
    if (this.#reconnects.keepsConnections) head += KEEP_ALIVE;
    if (slowTimeout) head += EXPECT_CONTINUE;
    if (operation === 'ready') return `GET ${head}\r\n`;
    const body = JSON.stringify(locks ? { ...fields, locks } : fields);
    return `POST ${head}${this.#postHeaders}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
  }
}

function priorityOf(operation: Path): Priority {
  if (operation === 'renew') return 'renewal';
  return operation !== 'ready' && isExclusive(operation) ? 'usual' : 'urgent';
}
