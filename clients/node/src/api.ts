// The HTTP API (docs/reference/http-api.md), as the rest of the library sees it.

import type { Signal } from './abort';
import type { Lateness } from './lateness';
import { now } from './time';

export type Operation = 'acquire' | 'renew' | 'release' | 'cancel' | 'holders';
export type Fields = Record<string, unknown>;
export type Headers = Record<string, string>;

/** The fields of all answers that this library reads. */
export interface Body {
  code?: string;
  message?: string;
  ready?: boolean;
  token?: string;
  valid_ms?: number;
  exclusive?: boolean;
  durable?: boolean;
  stamp?: string;
  tick?: string;
  period_end?: string;
  warning?: string;
  ignored?: string;
  success?: { by: string; for: string; expected: boolean };
  stop?: boolean;
  paused_until?: string;
  by?: string;
  reason?: string;
  released?: boolean;
  lost?: boolean;
  known_ms?: number;
  version?: string;
  count?: number;
  holders?: { token: string; name: string; note: string }[];
}

export interface Answer {
  /** "ok", a code of the API, or one of "unreachable", "certificate" and "protocol". */
  code: string;
  message: string;
  body: Body;
  /** A time before the request was sent. */
  sent: number;
  cause?: Error;
  /** The attempt has timed out but is still open, and `onAnswer` will get its result. */
  isPending?: boolean;
  /** A server that the client doesn't follow has taken the acquire, and got a cancel of its claim. */
  isTakenBack?: boolean;
  /** Two clusters have served only briefly. A call that can't wait any longer fails with "not_cluster". */
  isConflict?: boolean;
}

export function failure(code: string, message: string, cause?: Error): Answer {
  return { code, message, body: {}, sent: now(), cause };
}

/** The codes with which a node refuses this client. */
export const REFUSALS = ['unauthorized', 'certificate', 'protocol'];
/** The codes after which another node may succeed. */
export const NODE_FAILURES = ['unreachable', 'no_leader', 'unknown', 'other_cluster', ...REFUSALS];
const TEMPORARY = ['busy', 'superseded', ...NODE_FAILURES];

export const isTemporary = (answer: Answer) => TEMPORARY.includes(answer.code);

/** Reports whether only the followed cluster may get an operation. The others are those of a holder. */
export const isExclusive = (operation: Operation) => operation === 'acquire' || operation === 'holders';

export interface Attempt {
  operation: Operation;
  fields: Fields;
  headers?: Headers;
  /** Returns further headers, just before the request is written. */
  freshHeaders?: () => Headers;
  /** Closes the connection. */
  signal?: Signal;
  /** How long the server may wait before it answers. */
  poll?: number;
  /** How late the answer may be. */
  timeout: number;
  /** Asks the node to confirm the request, and replaces the timeout if it does. */
  slowTimeout?: number;
  /** Earlier attempts have failed. */
  isRepeat?: boolean;
  /** Keeps the connection open after the timeout, and gets an answer that arrives then. */
  onAnswer?: (answer: Answer) => void;
}

/** The real servers, or the fake. */
export interface Servers {
  readonly urls: string[];
  readonly isFake?: boolean;
  readonly lateness?: Lateness;
  /** Makes one attempt. It never rejects. */
  send(attempt: Attempt): Promise<Answer>;
}
