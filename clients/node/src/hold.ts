// One hold: it acquires all keys, runs the work, releases the keys, and judges the result.

import { inspect } from 'node:util';
import { onAbort } from './abort';
import { type Answer, type Body, type Fields, failure } from './api';
import { MAX_ENTRIES } from './batcher';
import type { Children } from './children';
import { type Call, Claim, leaveStarts, timeLeft, timeWaited } from './claim';
import { type Client, traceHeaders } from './client';
import { LockLostError, PeriodOverError, StoppedError, UnavailableError, UnconfirmedError } from './errors';
import { delayExit, warnOfExitInJob } from './exit';
import { Lease } from './lease';
import { Lock, type Outcome, type Tenure } from './lock';
import { Nesting, enclose, tokensOf } from './nesting';
import type { Source } from './source';
import type { Terms } from './terms';
import { SECOND, after, now, within } from './time';

// How long the caller waits for a release or cancel. Afterwards, that goes on in the background.
const RELEASE_WAIT = 5 * SECOND;
const REPORT_WAIT = 30 * SECOND; // it completes a period or starts a cooldown
const CLEANUP_WAIT = SECOND; // the result is already an error
const URGENT_WAIT = 250; // no server has answered the acquire either, or the next tick is near

const NO_COOLDOWN = 'the success was recorded after the lease had expired, so no cooldown has started';

const CHILD_WARNING = 10 * SECOND; // about an aborted child process that keeps the lock
const PROMPT_GRANT = SECOND; // a run that gets its grant this fast may start, although its period has just ended
const MAX_OUTPUT = 4096; // bytes
const MAX_CAUSES = 8; // that are searched for an abort
const ABORT_NAMES = ['AbortError', 'TimeoutError', 'CanceledError']; // the last is that of axios

/** The function that runs while you hold a lock. The lock is released when it returns or its promise settles. */
export type Work<T> = (lock: Lock) => T | PromiseLike<T>;

/** @internal A call that holds all of its keys. */
export interface Acquired {
  call: Call;
  tenure: Tenure;
  claims: Claim[];
  /** Disconnects the caller's signal from the lock's signal. */
  ignoreSignal(): void;
  /** Ends the renewals, and aborts the lock's signal. */
  leave(): void;
}

/** @internal */
export function hold<T>(client: Client, terms: Terms, work: Work<T>, source: Source): Promise<T> {
  return acquireAll(client, terms, source, async (acquired) => finish(acquired, await perform(acquired, work)));
}

/** @internal Runs the work, waits for what it has left running, and ends the renewals. */
export async function perform<T>(acquired: Acquired, work: Work<T>): Promise<Result<T>> {
  const { call, tenure } = acquired;
  const ignoreExit = call.terms.isJob ? warnOfExitInJob(warnerOf(call)) : undefined;
  if (call.terms.maximum < Infinity) tenure.lease.limit(call.terms.maximum);
  const result = await run(acquired, work);
  if (tenure.children?.isAnyRunning) await awaitChildren(acquired, tenure.children);
  ignoreExit?.();
  acquired.leave();
  return result;
}

/** @internal Returns a function that logs a warning about the call's first key. */
export function warnerOf({ client, terms }: Call): (message: string) => void {
  return (message) => client.warn(`lock ${JSON.stringify(terms.keys[0])}: ${message}`);
}

/**
 * Aborts the lock's signal, and waits until the aborted child processes have ended. A loss doesn't end that wait,
 * because the release would free a key that the server still keeps, as it does while an admin's release waits.
 */
async function awaitChildren({ call, tenure }: Acquired, children: Children): Promise<void> {
  const warn = warnerOf(call);
  tenure.lease.cancel(new LockLostError(call.terms.keys[0], 'released', releasedMessage(call.terms)));
  const cancelWarning = after(CHILD_WARNING, () => {
    warn(`not released until these aborted children and their own have ended: ${children.stopping.join(', ')}`);
  });
  await children.stopped();
  cancelWarning();
  if (children.hasLeftovers) warn('releasing, although a process that an aborted child has started is still running');
}

function releasedMessage({ isHandle }: Terms): string {
  return `released: await all work ${isHandle ? 'before you call release' : 'inside the function of hold'}`;
}

/** @internal Acquires all keys or none. It calls `use` itself, so that nothing can abort after its last check. */
export async function acquireAll<T>(
  client: Client,
  terms: Terms,
  source: Source,
  use: (acquired: Acquired) => T | Promise<T>,
): Promise<T> {
  const call = { client, terms, trace: traceHeaders(), source, began: now(), startedAt: Date.now() };
  const { signal } = terms.options;
  const nesting = new Nesting(client, terms.keys);
  for (;;) {
    signal?.throwIfAborted();
    const lease = new Lease(terms.lease, client.warn, terms.pace, () => timeWaited(call));
    const ignoreSignal = onAbort(signal, () => lease.cancel(signal?.reason));
    const claims = inByteOrder(terms.keys).map((key) => new Claim(call, lease, key));
    const tenure: Tenure = { lease, grants: new Map() };
    client.leases.add(lease);
    try {
      for (const [i, claim] of claims.entries()) {
        const holding = () => [...nesting.tokens(), ...tokensOf(tenure)];
        const acquire = claim.acquire(holding, claims.slice(i + 1, i + MAX_ENTRIES));
        const grant = await (terms.isHandle ? acquire : nesting.watch(claim.key, lease, acquire));
        tenure.grants.set(claim.key, grant);
      }
      leaveStarts(call);
      lease.signal.throwIfAborted();
      checkPeriod(call, tenure.grants.get(terms.keys[0]));
    } catch (error) {
      leaveStarts(call);
      leave();
      const cancels = Promise.all(claims.map((claim) => claim.cancel()));
      const isUrgent = error instanceof UnavailableError || error instanceof PeriodOverError;
      await within(Math.min(isUrgent ? URGENT_WAIT : CLEANUP_WAIT, timeLeft(call)), cancels);
      if (error !== lease.loss()) throw error;
      if (timeWaited(call) >= terms.wait) throw lostTooEarly(lease.loss());
      warnerOf(call)('lost before the work began, so the wait starts again');
      continue;
    }

    client.servers.watch?.(tenure);
    return use({ call, tenure, claims, ignoreSignal, leave });

    function leave() {
      ignoreSignal();
      lease.end(terms.keys[0], releasedMessage(terms));
      client.leases.delete(lease);
    }
  }
}

/** All libraries acquire keys in this order, so that two callers can't deadlock. */
function inByteOrder(keys: string[]): string[] {
  return keys.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

function lostTooEarly(cause: LockLostError | undefined): UnavailableError {
  return new UnavailableError(cause?.key ?? '', 'unknown', 'lost before the work began', { cause });
}

/** Throws if the period ended during the wait. The server grants a free key even then. */
function checkPeriod({ terms, startedAt }: Call, grant: Body | undefined): void {
  const end = Date.parse(grant?.period_end ?? '');
  const hasEnded = startedAt < end && end <= Date.now();
  if (!hasEnded || terms.options.again || Date.now() - startedAt < PROMPT_GRANT) return;
  throw new PeriodOverError(terms.keys[0], 'period_over', 'the period ended before the lock was granted');
}

/** @internal */
export interface Result<T> {
  settled: PromiseSettledResult<T>;
  /** The stop or the caller's abort, after which the work may be incomplete. */
  interruption?: { reason: unknown };
}

async function run<T>({ call, tenure }: Acquired, work: Work<T>): Promise<Result<T>> {
  const { client, terms } = call;
  const start = async () => work(new Lock(tenure, terms.keys[0]));
  const [settled] = await Promise.allSettled([enclose({ client, tenure }, start)]);
  const { stop } = tenure.lease;
  const { signal } = terms.options;
  if (stop) return { settled, interruption: { reason: stop } };
  return { settled, interruption: signal?.aborted ? { reason: signal.reason } : undefined };
}

/** @internal Reports whether an error is the reason of a signal, or the AbortError that Node makes of it. */
export function stemsFrom(error: unknown, reason: unknown): boolean {
  return error === reason || (error as Error | undefined)?.cause === reason;
}

/** Reports whether a signal or a timeout rejected the work. A request or child process that it awaited may go on. */
function isCutOff({ thrownByCheck, children }: Tenure, { settled, interruption }: Result<unknown>): boolean {
  if (children?.hasLeftovers) return true;
  if (settled.status === 'fulfilled') return false;
  let error = settled.reason as Error | undefined;
  for (let depth = 0; error && depth < MAX_CAUSES; depth++) {
    if (error === thrownByCheck) return false;
    if (ABORT_NAMES.includes(error.name)) return true;
    const isOfLock = error instanceof LockLostError || error instanceof StoppedError; // also of an enclosing one
    if (isOfLock || error === interruption?.reason) return true;
    error = error.cause as Error | undefined;
  }
  return false;
}

const isSuccess = (outcome: Outcome) => outcome === 'succeeded' || outcome === 'cut_short';

function outcomeOf({ call, tenure }: Acquired, { settled, interruption }: Result<unknown>): Outcome {
  const { lease, reported } = tenure;
  if (lease.loss()) return 'failed';
  if (call.terms.isElection && interruption) return 'succeeded'; // a clean hand-over
  const error: unknown = settled.status === 'rejected' ? settled.reason : undefined;
  const endedCleanly = settled.status === 'fulfilled' || (interruption && stemsFrom(error, interruption.reason));
  if (reported && (endedCleanly || !isSuccess(reported))) return reported;
  if (!interruption && endedCleanly) return 'succeeded';

  const reason = (interruption ? interruption.reason : error) as Error | undefined;
  const reasons = [reason, reason?.cause as Error | undefined];
  if (reasons.some((one) => one?.name === 'TimeoutError')) return 'timed_out';
  return interruption || reasons.some((one) => one instanceof StoppedError) ? 'interrupted' : 'failed';
}

function releaseFields({ isJob, options }: Terms, outcome: Outcome, { settled }: Result<unknown>): Fields {
  const fields: Fields = isJob ? { outcome } : {};
  if (settled.status === 'rejected' && options.keepOutput) {
    // The message is at the start of a stack trace.
    fields.output = Buffer.from(inspect(settled.reason))
      .subarray(0, MAX_OUTPUT)
      .toString()
      .replace(/\ufffd$/, '');
  }
  return fields;
}

/** @internal Releases the keys, and returns the loss if there was one. It throws if a success is unconfirmed. */
export async function release(acquired: Acquired, result: Result<unknown>): Promise<LockLostError | undefined> {
  const { call, tenure, claims } = acquired;
  const { client, terms } = call;
  const { lease } = tenure;
  const outcome = outcomeOf(acquired, result);
  const fields = releaseFields(terms, outcome, result);
  const hasErrored = result.settled.status === 'rejected' && !isSuccess(outcome) && outcome !== 'interrupted';
  const ending = { isSuccess: isSuccess(outcome), hasErrored, wasCutOff: isCutOff(tenure, result) };
  const needsRecord = ending.isSuccess && Boolean(terms.isPeriodic || terms.options.cooldown);
  const usualWait = needsRecord ? REPORT_WAIT : RELEASE_WAIT;
  const lacksCooldown = ({ body }: Answer) => Boolean(body.late && terms.options.cooldown);
  const isShutDown = () => terms.isElection && terms.options.signal?.aborted;
  const releaseKey = async (claim: Claim): Promise<Answer & { key: string }> => {
    const { key } = claim;
    const warn = (message: string) => client.warn(`lock ${JSON.stringify(key)}: ${message}`);
    const delivery = claim.release(fields, ending);
    if (terms.isJob && ending.isSuccess) void delayExit(delivery, () => (isShutDown() ? 0 : lease.left(key)), warn);
    const answer = await within(lease.loss() ? CLEANUP_WAIT : usualWait, delivery);
    if (answer) return { key, ...answer };

    void delivery.then((later) => lacksCooldown(later) && warn(NO_COOLDOWN));
    return { key, ...failure('unknown', lease.obstacle || 'no server answered') };
  };
  if (claims.length > 1) client.servers.gather?.();
  const answers = await Promise.all(claims.map(releaseKey));

  const taken = answers.find(({ code }) => code === 'not_current');
  const loss = lease.loss() ?? (taken && new LockLostError(taken.key, 'lost', `lost: ${taken.message}`));
  if (loss) return loss;

  for (const { key, code, message } of answers.filter(({ code }) => code !== 'ok')) {
    if (needsRecord) throw new UnconfirmedError(key, code, `the job succeeded, but may run again: ${message}`);
    if (code !== 'gone') client.warn(`lock ${JSON.stringify(key)} may stay locked until its lease expires: ${message}`);
  }
  const late = answers.find(lacksCooldown);
  if (late) throw new UnconfirmedError(late.key, 'late', NO_COOLDOWN);
  return undefined;
}

/** @internal Releases the keys, and returns the work's value or throws. A loss wins over all other errors. */
export async function finish<T>(acquired: Acquired, result: Result<T>): Promise<T> {
  const { settled, interruption } = result;
  const loss = await release(acquired, result);
  if (loss && settled.status === 'rejected') {
    if (settled.reason instanceof LockLostError) throw settled.reason;
    if (!stemsFrom(settled.reason, loss)) loss.cause = settled.reason;
  }
  if (loss) throw loss;

  if (settled.status === 'rejected') {
    const isInterruption = interruption && stemsFrom(settled.reason, interruption.reason);
    throw isInterruption ? interruption.reason : settled.reason;
  }
  // Work that was told to stop often returns normally, although it is incomplete.
  const mustTell = acquired.call.terms.isJob || interruption?.reason instanceof StoppedError;
  if (interruption && mustTell && !isSuccess(outcomeOf(acquired, result))) throw interruption.reason;
  return settled.value;
}
