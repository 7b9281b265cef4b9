// When a request leaves, and which acquires or releases share one (README.md, "Batches").

import { onAbort, whenAllAbort } from './abort';
import { type Answer, type Attempt, BATCH_REFUSED, CANCELLED, type Fields, type Operation, failure } from './api';
import { MINUTE, endOfTurn, now } from './time';

/** The most entries of a batch. Even with the longest fields, they fit into the server's 512 KiB. */
export const MAX_ENTRIES = 128;
const OFF_FOR = MINUTE;
const OFF_AFTER = 2; // failed batches in a row
const OVERLOADED = [429, 503];

interface Call {
  attempt: Attempt;
  resolve: (answer: Answer | Promise<Answer>) => void;
}

/** Whether the batches of one operation get through. */
class Switch {
  #offUntil = -Infinity;
  #failures = 0; // in a row

  get isOn(): boolean {
    return now() >= this.#offUntil;
  }

  note({ code, status = 0, results, isUnsent }: Answer): void {
    if (results) this.#failures = 0;
    if (results || isUnsent || code === 'unreachable' || OVERLOADED.includes(status)) return;
    this.#failures++;
    if (code !== BATCH_REFUSED && this.#failures < OFF_AFTER) return;
    this.#failures = 0;
    this.#offUntil = now() + OFF_FOR;
  }
}

/**
 * The first attempt in a turn of the event loop leaves at once. The others leave together at the end of the turn, in
 * batches where they may, and otherwise at least so that the server can write them to disk together.
 */
export class Batcher {
  readonly #switches = new Map<Operation, Switch>([
    ['acquire', new Switch()],
    ['release', new Switch()],
  ]);
  #queue: Call[] = [];
  #isTurnTaken = false;

  /** `send` makes one request, and never rejects. */
  constructor(private readonly send: (attempt: Attempt) => Promise<Answer>) {}

  add(attempt: Attempt): Promise<Answer> {
    if (this.#isTurnTaken) return new Promise((resolve) => this.#queue.push({ attempt, resolve }));
    this.#takeTurn();
    return this.#sendAlone(attempt);
  }

  /** Makes the attempts that the running code adds leave together, and no later than the first of them would. */
  gather(): void {
    if (this.#isTurnTaken) return;
    this.#takeTurn();
    queueMicrotask(() => this.#flush());
  }

  #takeTurn(): void {
    if (this.#isTurnTaken) return;
    this.#isTurnTaken = true;
    void endOfTurn().then(() => {
      this.#isTurnTaken = false;
      this.#flush();
    });
  }

  #mayBatch({ operation, batching, signal }: Attempt): boolean {
    return batching !== undefined && !signal?.aborted && this.#switches.get(operation)?.isOn === true;
  }

  /** The batches go first, because a call that goes alone may have queued behind one of their entries. */
  #flush(): void {
    const calls = this.#queue;
    if (calls.length === 0) return;
    this.#queue = [];
    const releases = new Map<unknown, Call>();
    const acquires = new Map<unknown, Call>();
    const alone: Call[] = [];
    for (const call of calls) {
      const { operation, fields, batching } = call.attempt;
      const byKey = operation === 'acquire' ? acquires : releases;
      const joins = this.#mayBatch(call.attempt) && batching?.followers.length === 0 && !byKey.has(fields.key);
      if (joins) byKey.set(fields.key, call);
      else alone.push(call);
    }
    for (const byKey of [releases, acquires]) {
      const group = [...byKey.values()];
      while (group.length > 0) void this.#sendTogether(group.splice(0, MAX_ENTRIES));
    }
    for (const { attempt, resolve } of alone) resolve(this.#sendAlone(attempt));
  }

  #sendAlone(attempt: Attempt): Promise<Answer> {
    const followers = attempt.batching?.followers ?? [];
    return followers.length > 0 && this.#mayBatch(attempt) ? this.#sendOrdered(attempt, followers) : this.send(attempt);
  }

  async #sendOrdered(attempt: Attempt, followers: Fields[]): Promise<Answer> {
    const first = entryOf(attempt);
    const later = followers.map((own) => ({ ...first, ...own }));
    const fields = { name: attempt.fields.name, ordered: true };
    const answer = await this.#sendBatch({ ...attempt, fields, entries: () => [first, ...later] });
    if (isRefused(answer)) return this.send(attempt);
    return { ...partOf(answer, first), followers: later.map((entry) => partOf(answer, entry)) };
  }

  /** A call that gives up ends at once, and cancels its claim itself. Only the last one closes the connection. */
  async #sendTogether(calls: Call[]): Promise<void> {
    const [first] = calls;
    if (!first) return;
    if (calls.length === 1) return first.resolve(this.send(first.attempt));

    const entries = new Map<Call, Fields>(); // those that were written
    for (const call of calls) {
      onAbort(call.attempt.signal, () =>
        call.resolve(failure(entries.has(call) ? 'unknown' : 'unreachable', CANCELLED)),
      );
    }
    const write = () => {
      for (const call of calls) if (!call.attempt.signal?.aborted) entries.set(call, entryOf(call.attempt));
      return [...entries.values()];
    };
    const onLateAnswer = (late: Answer) => {
      for (const [{ attempt }, entry] of entries) attempt.onAnswer?.(partOf(late, entry));
    };
    const { operation, fields, poll, timeout, onAnswer } = first.attempt;
    const answer = await this.#sendBatch({
      operation,
      fields: { name: fields.name },
      entries: write,
      signal: whenAllAbort(calls.map(({ attempt }) => attempt.signal)),
      poll,
      timeout,
      onAnswer: onAnswer && onLateAnswer,
    });

    this.#takeTurn(); // these callers continue together, so none of them is the first
    for (const call of calls) {
      call.resolve(isRefused(answer) ? this.send(call.attempt) : partOf(answer, entries.get(call)));
    }
  }

  async #sendBatch(batch: Attempt): Promise<Answer> {
    const answer = await this.send(batch);
    if (!batch.signal?.aborted) this.#switches.get(batch.operation)?.note(answer);
    return answer;
  }
}

/** Reports whether a batch has had no effect, and single requests may work. */
function isRefused({ code, status }: Answer): boolean {
  return code === BATCH_REFUSED && status !== 200;
}

/** Returns what the answer to a batch says about one entry. */
function partOf(answer: Answer, entry?: Fields): Answer {
  const result = entry && answer.results?.get(entry);
  if (result) return result;
  return answer.results || answer.code === BATCH_REFUSED ? failure('unknown', answer.message) : answer;
}

/** An entry has fields for what a single request says in its headers. */
function entryOf({ fields, headers = {}, freshHeaders }: Attempt): Fields {
  const entry: Fields = { ...fields, name: undefined };
  const idle = freshHeaders?.()['Ticketing-Idle-Ms'];
  if (idle) entry.idle_ms = Number(idle);
  if (headers['Ticketing-Errored']) entry.errored = true;
  if (headers.traceparent) entry.traceparent = headers.traceparent;
  if (headers.tracestate) entry.tracestate = headers.tracestate;
  return entry;
}
