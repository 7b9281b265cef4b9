import type { Headers, Servers } from './api';
import type { Lease } from './lease';
import { Line, type Place } from './line';
import { Renewer } from './renewer';
import { SECOND, now } from './time';

const MAX_WAITERS = 64; // for one key; each needs a connection, so the others wait in this process
const MAX_CANCELS = 10_000; // that are not delivered yet
const WARNING_INTERVAL = 10 * SECOND; // about releases and cancels that were given up
const CANCELS = 'all cancels'; // the name of their line; no key has a space
const STARTS = 'all starts';
const MAX_TRACE_STATE = 512;

/** What the calls of one Locks object share. */
export class Client {
  /** The leases of the calls in progress. */
  readonly leases = new Set<Lease>();
  readonly renewer: Renewer;
  readonly #lines = new Map<string, Line>();
  #warnedAt = -Infinity;

  constructor(
    readonly servers: Servers,
    readonly name: string,
    readonly poll: number,
    readonly warn: (message: string) => void,
    readonly logError: (message: string) => void,
  ) {
    this.renewer = new Renewer(servers, name, warn);
  }

  /** Joins the waiters for a key. */
  join(key: string): Place {
    const forget = () => this.#lines.delete(key);
    const line = this.#lines.get(key) ?? new Line(MAX_WAITERS, forget);
    this.#lines.set(key, line);
    return line.join();
  }

  hasWaiters(key: string): boolean {
    return this.#lines.has(key);
  }

  /**
   * Joins the acquires that no server has answered yet. Thousands of them at once would leave no CPU time for renewals.
   * A call for a held key gets its first answer after a short poll, so it doesn't keep other keys waiting.
   */
  joinStarts(): Place | undefined {
    return this.servers.isFake ? undefined : this.join(STARTS);
  }

  /** Joins the cancels, unless too many wait. They outlast their callers, so an outage would pile them up. */
  joinCancels(key: string): Place | undefined {
    const waiting = this.#lines.get(CANCELS)?.size ?? 0;
    if (waiting < MAX_CANCELS) return this.join(CANCELS);
    this.warnOfGivingUp(key, `${MAX_CANCELS} cancels are waiting for a server`);
    return undefined;
  }

  /** Logs that a release or cancel won't be repeated. One warning stands for all in its interval. */
  warnOfGivingUp(key: string, reason: string): void {
    if (now() < this.#warnedAt + WARNING_INTERVAL) return;
    this.#warnedAt = now();
    const effect = `lock ${JSON.stringify(key)} and perhaps others may stay locked until their leases expire`;
    this.warn(`${effect}, because this client has given up freeing them: ${reason}`);
  }
}

interface Span {
  spanContext(): { traceId: string; spanId: string; traceFlags: number; traceState?: { serialize(): string } };
}

type Registry = Record<symbol, { context?: { active(): { getValue(key: symbol): Span | undefined } } } | undefined>;

/** Returns the W3C context of the active span. All copies of OpenTelemetry's API 1.x share it under these symbols. */
export function traceHeaders(): Headers {
  const context = (globalThis as Registry)[Symbol.for('opentelemetry.js.api.1')]?.context?.active();
  const span = context?.getValue(Symbol.for('OpenTelemetry Context Key SPAN'))?.spanContext();
  if (!span || /^0*$/.test(span.traceId)) return {};
  const traceparent = `00-${span.traceId}-${span.spanId}-${span.traceFlags.toString(16).padStart(2, '0')}`;
  if (!/^[0-9a-f-]+$/i.test(traceparent)) return {};
  const tracestate = span.traceState?.serialize() ?? '';
  const fits = /^[ -~]+$/.test(tracestate) && tracestate.length <= MAX_TRACE_STATE;
  return fits ? { traceparent, tracestate } : { traceparent };
}
