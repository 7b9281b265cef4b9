import * as http from 'node:http';
import * as https from 'node:https';
import type { TLSSocket } from 'node:tls';
import { type Answer, type Attempt, type Body, NODE_FAILURES, failure } from './api';
import { NONE, type Sighting } from './identity';
import type { Version } from './settings';
import { SECOND, after, now, onAbort } from './time';

const MAX_IDLE = 8; // connections
const MAX_IDLE_TIME = 30 * SECOND; // below the timeouts of the server and of common load balancers
const MAX_ANSWER = 1 << 20; // characters

/** The field that proves a success. A proxy's page can have status 200 too. */
const PROOF = {
  acquire: 'token',
  renew: 'valid_ms',
  release: 'released',
  cancel: 'released',
  holders: 'holders',
  ready: 'ready',
} as const;

type Exchange = Omit<Attempt, 'operation'> & { operation: keyof typeof PROOF };

export interface Reply extends Answer, Partial<Sighting> {
  isForwarded?: boolean;
}

/** One URL, with the credentials of one version of the settings. It uses node:https, because fetch takes no CA. */
export class Endpoint {
  readonly url: string;
  /** When a request last failed here. */
  failed = -Infinity;
  /** When this node last showed that it is not the leader. */
  notLeader = -Infinity;
  readonly #version: Version;
  readonly #module: typeof http | typeof https;
  readonly #agent: http.Agent;

  constructor(url: string, version: Version) {
    this.url = url;
    this.#version = version;
    this.#module = url.startsWith('https:') ? https : http;
    const pool = { keepAlive: true, maxFreeSockets: MAX_IDLE, timeout: MAX_IDLE_TIME };
    this.#agent = new this.#module.Agent({ ...pool, maxCachedSessions: 0, ...version.tls });
  }

  /** Makes the next request use a new connection, which a load balancer may lead to another node. */
  closeIdle(): void {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket?.destroy();
  }

  /** Returns what the node announces, or undefined if it doesn't serve. It sends no client token. */
  async identify(timeout: number): Promise<Sighting | undefined> {
    const reply = await this.send({ operation: 'ready', fields: {}, timeout });
    if (reply.code !== 'ok') this.closeIdle();
    return reply.code === 'ok' ? { identity: reply.identity ?? NONE, age: reply.age } : undefined;
  }

  /** Sends one request. It never rejects. */
  send(exchange: Exchange): Promise<Reply> {
    if (exchange.signal?.aborted) return Promise.resolve(failure('unreachable', 'the request was cancelled'));
    return new Promise<Reply>((resolve) => this.#send(exchange, resolve)).catch((error) => explain(error, false));
  }

  #send({ operation, fields, headers, signal, poll = 0, timeout }: Exchange, resolve: (reply: Reply) => void): void {
    const sent = now();
    const request = this.#module.request(`${this.url}/v1/${operation}`, {
      agent: this.#agent,
      ...(operation !== 'ready' && { method: 'POST', headers: { ...this.#headers(), ...headers } }),
    });
    let isConnected = false;

    const finish = (reply: Reply) => {
      cancelTimer();
      ignoreSignal();
      resolve(reply);
    };
    const fail = (error: Error) => {
      const isUntrusted = Boolean((request.socket as TLSSocket | null)?.authorizationError);
      finish(isUntrusted ? explainCertificate(error) : explain(error, isConnected));
      request.destroy();
    };
    const giveUp = () => fail(new Error(`no answer within ${Math.round(now() - sent)} ms`));
    let cancelTimer = after(timeout, giveUp);
    const ignoreSignal = onAbort(signal, giveUp);

    // The poll counts only on a connection, because a frozen node doesn't answer the handshake.
    const connected = () => {
      isConnected = true;
      cancelTimer();
      cancelTimer = after(poll + timeout, giveUp);
    };
    request.on('socket', (socket) => {
      socket.unref();
      if (socket.connecting) socket.once(this.#module === https ? 'secureConnect' : 'connect', connected);
      else connected();
    });
    request.on('error', fail);
    request.on('response', (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('error', fail);
      response.on('data', (chunk: string) => {
        text += chunk;
        if (text.length > MAX_ANSWER) fail(new Error('the answer is too large: check the URL and any proxy'));
      });
      response.on('end', () => finish({ ...parse(operation, response, text), sent }));
    });
    request.end(operation === 'ready' ? undefined : Buffer.from(JSON.stringify(fields)));
  }

  #headers(): http.OutgoingHttpHeaders {
    const token = Buffer.from(this.#version.token).toString('latin1'); // Node writes headers in Latin-1
    return { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
  }
}

function parse(operation: keyof typeof PROOF, response: http.IncomingMessage, text: string): Reply {
  const { statusCode: status = 0, headers } = response;
  const header = String(headers['ticketing-identity']);
  const identity = /^[0-9a-f]{16}-[0-9a-f]{16}-\d{1,20}$/.test(header) ? header : NONE;
  const ageHeader = String(headers['ticketing-age-ms']);
  const age = /^\d{1,12}$/.test(ageHeader) ? Number(ageHeader) : 0;
  const body = parseBody(text);
  const reply = { body, identity, age, isForwarded: headers['ticketing-forwarded'] === 'true', sent: 0 };

  if (status === 200 && body[PROOF[operation]] !== undefined) return { ...reply, code: 'ok', message: 'ok' };
  const { code, message } = body;
  const hasCode = status >= 400 && typeof code === 'string' && code !== 'ok';
  if (hasCode && (status < 500 || NODE_FAILURES.includes(code))) return { ...reply, code, message: String(message) };

  if (status === 400 && text.includes('HTTPS')) return failure('protocol', 'the server requires TLS: use https://');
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

function explain(error: NodeJS.ErrnoException, isConnected: boolean): Answer {
  const text = `${error.code} ${error.message}`;
  if (/alert.(bad.|unknown.|unsupported.)?(certificate|ca\b|handshake|access)/i.test(text)) {
    return failure('certificate', `the server requires a valid client certificate (${error.code})`, error);
  }
  if (/wrong.version.number|packet.length.too.long|unsupported.protocol|protocol.version/i.test(text)) {
    return failure('protocol', "the server doesn't speak this TLS: check the port, or use http://", error);
  }
  if (text.startsWith('HPE_')) {
    return failure('protocol', 'the answer is not HTTP: use the address of http.listen, not the lock port', error);
  }
  if (isConnected) return failure('unknown', error.message, error);
  const advice = 'check that the server runs and has http.listen set';
  return failure('unreachable', `${error.message || error.code}: ${advice}`, error);
}
