// What a response or a connection's error means.

import { type Answer, BATCH_REFUSED, type Body, type Fields, NODE_FAILURES, failure } from './api';
import { UntrustedError } from './connection';
import { NONE, type Sighting } from './identity';
import { TIMED_OUT } from './loss';
import { NotHttpError, type Response } from './response';
import { now } from './time';

/** The field that proves a success. A proxy's page can have status 200 too. */
const PROOF = {
  acquire: 'token',
  renew: 'valid_ms',
  release: 'released',
  cancel: 'released',
  holders: 'holders',
  ready: 'ready',
} as const;

/** The codes and statuses with which a single request would have been rejected too. */
const NOT_ABOUT_BATCH = ['unauthorized', 'not_cluster', 'other_cluster', 'busy', 408, 429];

export type Path = keyof typeof PROOF;

export interface Reply extends Answer, Partial<Sighting> {
  isForwarded?: boolean;
  /** The request was given up, because no answer came in time. */
  isOverdue?: boolean;
  /** The response isn't from the lock API. */
  isPage?: boolean;
}

export class SilenceError extends Error {
  constructor(since: number) {
    super(`${TIMED_OUT} ${Math.round(now() - since)} ms`);
  }
}

export function parse(operation: Path, response: Response, sent: number): Reply {
  const reply = read(response, sent);
  const { status } = response;
  const { code, message } = reply.body;
  if (status === 200 && reply.body[PROOF[operation]] !== undefined) return reply;
  const hasCode = status >= 400 && typeof code === 'string' && code !== 'ok';
  const isFromNode = hasCode && (status < 500 || NODE_FAILURES.includes(code));
  if (isFromNode) return { ...reply, code, message: String(message), status };
  return { ...explainPage(response), status, isPage: true };
}

function explainPage({ status, text }: Response): Answer {
  if (status === 400 && text.includes('HTTPS')) return failure('protocol', 'the server requires TLS: use https://');
  if (status === 417) return failure('unknown', 'a proxy rejects the Expect header'); // the next attempt has none
  const mayBeCutOff = [200, 408, 409, 410, 429].includes(status) || status >= 500;
  const problem = `status ${status} without an answer of the lock API: check the URL and any proxy`;
  return failure(mayBeCutOff ? 'unknown' : 'protocol', problem);
}

/** Parses the response to a batch with these entries. */
export function parseBatch(operation: Path, entries: Fields[], response: Response, sent: number): Reply {
  const { status } = response;
  const reply = status === 200 ? read(response, sent) : parse(operation, response, sent);
  const bodies = reply.body.results;
  const isAnswered = status === 200 && Array.isArray(bodies) && bodies.length === entries.length;
  if (!isAnswered) {
    const isAboutBatch = !NOT_ABOUT_BATCH.includes(reply.code) && !NOT_ABOUT_BATCH.includes(status);
    if (status >= 500 || !isAboutBatch) return reply;
    const problem = status === 200 ? 'status 200 without a result for each lock' : `status ${status} for a batch`;
    return { ...failure(BATCH_REFUSED, problem), sent, status };
  }

  const results = new Map(entries.map((entry, i) => [entry, resultOf(operation, bodies[i] ?? {}, sent)]));
  const all = [...results.values()];
  const first = (codes: string[]) => all.find(({ code }) => codes.includes(code));
  const foremost = first(['ok', 'waiting']) ?? first(['not_current', 'held']) ?? first(NODE_FAILURES) ?? all[0];
  return { ...reply, ...foremost, results };
}

function resultOf(operation: Path, body: Body, sent: number): Answer {
  const { code, message } = body;
  if (body[PROOF[operation]] !== undefined && code === undefined) return { code: 'ok', message: 'ok', body, sent };
  if (typeof code === 'string' && code !== 'ok') return { code, message: String(message), body, sent };
  return failure('unknown', 'a result of the batch is not from the lock API');
}

/** Returns a response as if it were a success. */
function read({ headers, text }: Response, sent: number): Reply {
  const header = headers.get('ticketing-identity') ?? '';
  const identity = /^[0-9a-f]{16}-[0-9a-f]{16}-\d{1,20}$/.test(header) ? header : NONE;
  const ageHeader = headers.get('ticketing-age-ms') ?? '';
  const age = /^\d{1,12}$/.test(ageHeader) ? Number(ageHeader) : 0;
  const isForwarded = headers.get('ticketing-forwarded') === 'true';
  return { code: 'ok', message: 'ok', body: parseBody(text), sent, identity, age, isForwarded };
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

export function explain(error: NodeJS.ErrnoException, isConnected: boolean): Reply {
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
