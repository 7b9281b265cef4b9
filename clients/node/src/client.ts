import type { Headers, Servers } from './api';
import type { Lease } from './lease';

const MAX_WAITERS = 64; // for one key; each needs a connection, so the others wait in this process
const MAX_TRACE_STATE = 512;

/** What the calls of one Locks object share. */
export class Client {
  /** The leases of the calls in progress. */
  readonly leases = new Set<Lease>();
  readonly #lines = new Map<string, Set<() => void>>();

  constructor(
    readonly servers: Servers,
    readonly name: string,
    readonly poll: number,
    readonly warn: (message: string) => void,
  ) {}

  /** Joins the waiters for a key. `turn` resolves when this one may ask the servers. */
  join(key: string) {
    const line = this.#lines.get(key) ?? new Set();
    this.#lines.set(key, line);
    let admit = () => {};
    const turn = new Promise<void>((resolve) => (admit = resolve));
    line.add(admit);
    if (line.size <= MAX_WAITERS) admit();

    const isFirst = () => line.values().next().value === admit;
    const leave = () => {
      line.delete(admit);
      if (line.size === 0) this.#lines.delete(key);
      let admitted = 0;
      for (const next of line) {
        if (admitted++ === MAX_WAITERS) break;
        next();
      }
    };
    return { turn, isFirst, leave };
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
  const tracestate = span.traceState?.serialize() ?? '';
  const fits = /^[ -~]+$/.test(tracestate) && tracestate.length <= MAX_TRACE_STATE;
  return fits ? { traceparent, tracestate } : { traceparent };
}
