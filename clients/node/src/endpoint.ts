import { onAbort } from './abort';
import { type Answer, type Attempt, type Body, NODE_FAILURES, failure, isExclusive } from './api';
import { type Connection, UntrustedError } from './connection';
import { NONE, type Sighting } from './identity';
import { KEEP_ALIVE, Outage } from './outage';
import { Pool, type Priority, type Taker } from './pool';
import { NotHttpError, type Response } from './response';
import type { Version } from './settings';
import { after, endOfTurn, now } from './time';

/** The field that proves a success. A proxy's page can have status 200 too. */
const PROOF = {
  acquire: 'token',
  renew: 'valid_ms',
  release: 'released',
  cancel: 'released',
  holders: 'holders',
  ready: 'ready',
} as const;

/** A running node answers this at once with "100 Continue", however slow its disk is. */
const EXPECT_CONTINUE = 'Expect: 100-continue\r\n';

interface Exchange extends Omit<Attempt, 'operation'> {
  operation: keyof typeof PROOF;
  /** Called when the request is written to a connection. */
  onSent?: () => void;
}

export interface Reply extends Answer, Partial<Sighting> {
  isForwarded?: boolean;
  /** The request was given up, because no answer came in time. */
  isOverdue?: boolean;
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
  readonly #outage: Outage;
  readonly #path: string;
  readonly #hostHeader: string;
  readonly #postHeaders: string;
  #unanswered = 0; // requests

  constructor(url: string, { tls, token, urls }: Version) {
    const parsed = new URL(url);
    this.url = url;
    this.#pool = new Pool(parsed, tls);
    this.#outage = new Outage(urls.length);
    this.#path = `${parsed.pathname.replace(/\/$/, '')}/v1/`;
    this.#hostHeader = `Host: ${parsed.host}\r\n`;
    this.#postHeaders = `Content-Type: application/json\r\n${token && `Authorization: Bearer ${token}\r\n`}`;
  }

  /** Closes the connections that have been idle for at least this long. */
  closeIdle(idleFor = 0): void {
    this.#pool.closeIdle(idleFor);
  }

  /** After a failure with this code, makes the next request use a new connection, which may lead to another node. */
  leaveNode(code: string): void {
    const awaitsTurn = code === 'no_leader' && this.#outage.isLong;
    if (awaitsTurn) return;
    this.closeIdle();
    this.#pool.rotate();
  }

  /** Returns what the node announces, or undefined if it doesn't serve. It sends no client token. */
  async identify(timeout: number): Promise<Sighting | undefined> {
    const reply = await this.send({ operation: 'ready', fields: {}, timeout });
    if (reply.code !== 'ok') this.leaveNode(reply.code);
    return reply.code === 'ok' ? { identity: reply.identity ?? NONE, age: reply.age } : undefined;
  }

  /**
   * Sends one request. It never rejects.
   *
   * Concurrent requests leave together at the end of the event loop's turn, so that the server can write them to disk
   * together. Renewals don't wait for that, because a turn can be long in an overloaded process.
   */
  async send(exchange: Exchange): Promise<Reply> {
    const joinsBatch = this.#unanswered > 0 && exchange.operation !== 'renew';
    this.#unanswered++;
    if (joinsBatch) await endOfTurn();
    const reply = await this.#sendNow(exchange);
    this.#unanswered--;
    return reply;
  }

  #sendNow(exchange: Exchange): Promise<Reply> {
    if (exchange.signal?.aborted) return Promise.resolve(failure('unreachable', 'the request was cancelled'));
    const hasTurn = this.#outage.takeTurn();
    if (hasTurn) this.#pool.rotate();
    else if (this.#outage.isLong) exchange = { ...exchange, headers: { ...exchange.headers, ...KEEP_ALIVE } };

    return new Promise((resolve) => {
      const idle = hasTurn ? undefined : this.#pool.takeIdle();
      if (idle) return this.#exchange(idle, exchange, resolve);
      this.#awaitConnection(exchange, (result) => {
        if (result instanceof Error) resolve(explain(result, false));
        else this.#exchange(result, exchange, resolve);
      });
    });
  }

  /** The poll doesn't count here, because a frozen node doesn't answer the handshake. */
  #awaitConnection({ operation, signal, timeout }: Exchange, onResult: Taker): void {
    const began = now();
    const taker: Taker = (result) => {
      cancelTimer();
      ignoreSignal();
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
    exchange.onSent?.();
    connection.send(this.#format(exchange), (result) => {
      cancelTimer();
      ignoreSignal();
      if (result instanceof Error) return resolve(explain(result, true));
      const reply = parse(operation, result, sent);
      this.#outage.note(reply.code);
      resolve(reply);
    });
  }

  /** No header has a line break: the token, the identity and the trace context are checked where they are read. */
  #format({ operation, fields, headers = {}, freshHeaders, slowTimeout }: Exchange): string {
    let head = `${this.#path}${operation} HTTP/1.1\r\n${this.#hostHeader}`;
    for (const name of Object.keys(headers)) head += `${name}: ${headers[name]}\r\n`;
    for (const [name, value] of Object.entries(freshHeaders?.() ?? {})) head += `${name}: ${value}\r\n`;
    if (slowTimeout) head += EXPECT_CONTINUE;
    if (operation === 'ready') return `GET ${head}\r\n`;
    const body = JSON.stringify(fields);
    return `POST ${head}${this.#postHeaders}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
  }
}

function priorityOf(operation: Exchange['operation']): Priority {
  if (operation === 'renew') return 'renewal';
  return operation !== 'ready' && isExclusive(operation) ? 'usual' : 'urgent';
}

class SilenceError extends Error {
  constructor(since: number) {
    super(`no answer within ${Math.round(now() - since)} ms`);
  }
}

function parse(operation: keyof typeof PROOF, { status, headers, text }: Response, sent: number): Reply {
  const header = headers.get('ticketing-identity') ?? '';
  const identity = /^[0-9a-f]{16}-[0-9a-f]{16}-\d{1,20}$/.test(header) ? header : NONE;
  const ageHeader = headers.get('ticketing-age-ms') ?? '';
  const age = /^\d{1,12}$/.test(ageHeader) ? Number(ageHeader) : 0;
  const body = parseBody(text);
  const isForwarded = headers.get('ticketing-forwarded') === 'true';
  const reply = { code: 'ok', message: 'ok', body, sent, identity, age, isForwarded };

  if (status === 200 && body[PROOF[operation]] !== undefined) return reply;
  const { code, message } = body;
  const hasCode = status >= 400 && typeof code === 'string' && code !== 'ok';
  if (hasCode && (status < 500 || NODE_FAILURES.includes(code))) return { ...reply, code, message: String(message) };

  if (status === 400 && text.includes('HTTPS')) return failure('protocol', 'the server requires TLS: use https://');
  if (status === 417) return failure('unknown', 'a proxy rejects the Expect header'); // the next attempt has none
  const mayBeCutOff = [200, 408, 409, 410, 429].includes(status) || status >= 500;
  const problem = `status ${status} without an answer of the lock API: check the URL and any proxy`;
  return failure(mayBeCutOff ? 'unknown' : 'protocol', problem);
}

function parseBody(text: string): Body {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}

function explainCertificate(error: NodeJS.ErrnoException): Answer {
  const renew = 'its operator must renew it ("ticketing generate renew"), or this machine\'s clock is wrong';
  const advice = error.code === 'CERT_HAS_EXPIRED' ? renew : 'check the host name and the CA';
  return failure('certificate', `the server's certificate is not trusted: ${error.message}: ${advice}`, error);
}

function explain(error: NodeJS.ErrnoException, isConnected: boolean): Reply {
  if (error instanceof UntrustedError) return explainCertificate(error.cause);
  const text = `${error.code} ${error.message}`;
  if (/alert.(bad.|unknown.|unsupported.)?(certificate|ca\b|handshake|access)/i.test(text)) {
    return failure('certificate', `the server requires a valid client certificate (${error.code})`, error);
  }
  if (/wrong.version.number|packet.length.too.long|unsupported.protocol|protocol.version/i.test(text)) {
    return failure('protocol', "the server doesn't speak this TLS: check the port, or use http://", error);
  }
  if (error instanceof NotHttpError) {
    return failure('protocol', 'the answer is not HTTP: use the address of http.listen, not the lock port', error);
  }
  const isOverdue = error instanceof SilenceError;
  if (isConnected) return { ...failure('unknown', error.message, error), isOverdue };
  const advice = 'check that the server runs and has http.listen set';
  return { ...failure('unreachable', `${error.message || error.code}: ${advice}`, error), isOverdue };
}
