// The HTTP API (docs/reference/http-api.md), as the rest of the library sees it.

import type { Signal } from './abort';
import type { Lateness } from './lateness';
import type { Tenure } from './lock';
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
  success?: { by: string; for: string; expected: boolean };
  holder?: string;
  held_ms?: number;
  holder_count?: number;
  holder_note?: string;
  reserved_ms?: number;
  stop?: boolean;
  paused_until?: string;
  by?: string;
  reason?: string;
  released?: boolean;
  late?: boolean;
  lost?: boolean;
  known_ms?: number;
  version?: string;
  results?: unknown;
  count?: number;
  holders?: { token: string; name: string; note: string }[];
}

export interface Answer {
  /** "ok", a code of the API, or one of "unreachable", "certificate", "protocol" and BATCH_REFUSED. */
  code: string;
  message: string;
  body: Body;
  /** A time before the request was sent. */
  sent: number;
  cause?: Error;
  /** The status of a response that isn't a success. */
  status?: number;
  /** The result for each entry of a batch. The other fields then repeat the one that says most about the node. */
  results?: Map<Fields, Answer>;
  /** What became of each follower, if they were sent along. */
  followers?: Answer[];
  /** The attempt wasn't sent, because no node serves. The other fields say why. */
  isUnsent?: boolean;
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

export const CANCELLED = 'the request was cancelled';

/** The codes with which a node refuses this client. */
export const REFUSALS = ['unauthorized', 'certificate', 'protocol'];
/** The codes of a node that doesn't serve. */
export const UNSERVED = ['unreachable', 'no_leader', 'unknown'];
/** The codes after which another node may succeed. */
export const NODE_FAILURES = [...UNSERVED, 'other_cluster', ...REFUSALS];
/** The library's code for a batch that a proxy or a node doesn't accept. Single requests may work there. */
export const BATCH_REFUSED = 'batch_refused';
const TEMPORARY = ['busy', 'superseded', 'not_tried', BATCH_REFUSED, ...NODE_FAILURES];
const REGARDLESS_OF_SIZE = ['no_leader', 'unauthorized', 'unreachable', 'certificate'];

/** The failures in a row that count as trying every node behind one URL, which can be a load balancer. */
export const MIN_ROUND = 3;

export const isTemporary = (answer: Answer) => TEMPORARY.includes(answer.code);

/** Reports whether a smaller request might have been spared a failure. */
export const mayDependOnSize = (answer: Answer) => !REGARDLESS_OF_SIZE.includes(answer.code);

/** Reports whether only the followed cluster may get an operation. The others are those of a holder. */
export const isExclusive = (operation: Operation) => operation === 'acquire' || operation === 'holders';

/** What all attempts of a request send besides their fields. */
export interface Content {
  headers?: Headers;
  /** Returns further headers, just before the request is written. */
  freshHeaders?: () => Headers;
  /** Returns the entries of a batch, just before the request is written. */
  entries?: () => Fields[];
  /** The caller can wait, so a proxy's error page is no reason to give up if the URL has worked before. */
  mayWait?: boolean;
}

/** Allows an acquire or a release to be an entry of a batch. */
export interface Batching {
  /** The `key` and `claim` of the caller's next keys, which an ordered batch asks for on the same terms. */
  followers: Fields[];
}

export interface Attempt extends Content {
  operation: Operation;
  fields: Fields;
  batching?: Batching;
  /** The same object for all attempts of one request. */
  request?: { readonly began: number };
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
  /** Makes the attempts that the running code starts next leave together. */
  gather?(): void;
  /** @internal Tells the fake about the keys that a call has acquired. */
  watch?(tenure: Tenure): void;
  /** Lets all requests use the renewer's connections again. */
  shareConnections?(): void;
  /** Pauses after an unsent attempt, until the time is up or a node serves again. */
  awaitService?(time: number, signal: Signal): Promise<void>;
}
