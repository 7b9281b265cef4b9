import { hostname } from 'node:os';
import { basename } from 'node:path';
import { inspect } from 'node:util';
import type { Servers } from './api';
import { Client } from './client';
import { Cluster } from './cluster';
import { elect } from './elect';
import { AlreadyDoneError, HeldError, LockError, UnconfirmedError } from './errors';
import { Handle } from './handle';
import { type Work, acquireAll, hold } from './hold';
import { checkKey } from './key';
import { type Observation, observe } from './observe';
import { type ConnectOptions, SEPARATE_OPTIONS, Settings, serviceName } from './settings';
import { Source, takeEarlyTurn } from './source';
import type { AcquireOptions, ElectOptions, HoldOptions } from './terms';
import { Terms, checkIsObject, electionTerms, handleTerms, schedulerTerms } from './terms';
import { MINUTE, SECOND, keepAlive } from './time';

const DEFAULT_POLL = 10 * SECOND; // it fits a proxy's timeout of 15 s
const MIN_POLL = 100;
const MAX_NAME = 128; // bytes

/** The options of `new Locks()`. All of them are optional. */
export interface LocksOptions extends ConnectOptions {
  /**
   * The name under which the console shows this client, as one line of up to 128 bytes. The default consists of the
   * host name, the program (or OTEL_SERVICE_NAME) and the process ID.
   */
  name?: string;
  /**
   * How long one HTTP request may wait for a lock before the library sends the next one, from 100 to 60,000
   * milliseconds. The default is 10 seconds. Behind a reverse proxy, keep it 5 seconds below the proxy's timeout.
   */
  poll?: number;
  /** Receives the library's warnings. A handle's loss goes to `error` if that exists. The default is `console`. */
  logger?: { warn(message: string): unknown; error?(message: string): unknown };
}

const OPTIONS = ['clientFile', ...SEPARATE_OPTIONS, 'name', 'poll', 'logger'];

/** @internal The option with which the fake replaces the servers. */
export const SERVERS = Symbol('servers');

/**
 * A client for one Ticketing server or cluster. Create one, and share it in the whole process. It connects on first
 * use, and you don't need to close it.
 *
 * @example
 * const locks = new Locks(); // reads TICKETING_CLIENT_FILE or TICKETING_URL
 * await locks.hold('order-42', async (lock) => {
 *   await charge(42, { signal: lock.signal });
 * });
 */
export class Locks {
  /** @internal */
  protected readonly client: Client;

  /**
   * Reads the options and the `TICKETING_*` environment variables, without connecting yet.
   *
   * @throws TypeError or RangeError if a setting is invalid, or if `urls` or `clientFile` names no server.
   */
  constructor(options: LocksOptions = {}) {
    const { name = defaultName(), poll = DEFAULT_POLL, logger = console } = options;
    const unknown = Object.keys(options).find((option) => !OPTIONS.includes(option));
    if (unknown) throw new TypeError(`unknown option ${unknown}: pass an object with ${OPTIONS.join(', ')}`);
    if (!(poll >= MIN_POLL && poll <= MINUTE)) throw new RangeError(`invalid poll: use ${MIN_POLL} to ${MINUTE} ms`);
    if (/\p{Cc}/u.test(name) || Buffer.byteLength(name) > MAX_NAME) {
      throw new TypeError(`invalid name: use one line of up to ${MAX_NAME} bytes`);
    }
    if (typeof logger?.warn !== 'function') throw new TypeError('invalid logger: pass an object with the method warn');
    const logAt = (level: 'warn' | 'error') => (message: string) => {
      const log = async () => logger[level]?.(`ticketing: ${message}`);
      log().catch(() => {}); // a broken logger must not end the renewals or the process
    };
    const warn = logAt('warn');
    const logError = typeof logger.error === 'function' ? logAt('error') : warn;
    const servers = (options as { [SERVERS]?: Servers })[SERVERS] ?? new Cluster(new Settings(options), warn);
    this.client = new Client(servers, name, poll, warn, logError);
  }

  /**
   * Acquires the lock for one key or several, calls `work`, and returns its result. This form waits for the lock
   * without a time limit.
   *
   * The library renews the lock until the promise of `work` has settled, and then releases it, so await all your work
   * inside the function. If the lock was lost in the meantime, the call rejects with a `LockLostError`.
   */
  hold<T>(keys: string | readonly string[], work: Work<T>): Promise<T>;
  /**
   * Acquires the lock for one key or several with the given options, calls `work`, and returns its result.
   *
   * The library renews the lock until the promise of `work` has settled, and then releases it, so await all your work
   * inside the function. If the lock was lost in the meantime, the call rejects with a `LockLostError`.
   *
   * If `options.wait` runs out, the call rejects with a `HeldError` when another client holds the lock, and with an
   * `UnavailableError` when no server has answered.
   */
  hold<T>(keys: string | readonly string[], options: HoldOptions, work: Work<T>): Promise<T>;
  async hold<T>(keys: string | readonly string[], options: HoldOptions | Work<T>, work?: Work<T>): Promise<T> {
    if (typeof options === 'function' && work === undefined) [options, work] = [{}, options];
    checkWork(work);
    const source = new Source();
    const result = keepAlive(hold(this.client, new Terms(keys, options as HoldOptions), work, source));
    const needsSource = takeEarlyTurn() || (await source.isNeededDuring(result));
    if (needsSource) source.capture(Locks.prototype.hold);
    return await result;
  }

  /**
   * Acquires the lock for one key or several, and returns a handle that renews it until you call `release`. Use it
   * where your code acquires and releases in separate calls. Otherwise prefer `hold`, which can't forget the release.
   *
   * If `options.wait` runs out, the call rejects with a `HeldError` when the lock is held, and with an
   * `UnavailableError` when no server has answered. It never rejects with a `NestedError`, so a call for a key that
   * your own code holds waits like any other.
   *
   * @example
   * const handle = await locks.acquire('order-42', { maximum: 60_000 });
   * try {
   *   await charge(42, { signal: handle.signal });
   * } finally {
   *   await handle.release();
   * }
   */
  async acquire(keys: string | readonly string[], options: AcquireOptions): Promise<Handle> {
    const terms = handleTerms(keys, options);
    const source = new Source();
    source.capture(Locks.prototype.acquire); // by the first renewal, nothing awaits this call
    return await keepAlive(acquireAll(this.client, terms, source, (acquired) => new Handle(acquired)));
  }

  /**
   * Returns a function that runs `work` as a job under the lock `key`. Give that function to your scheduler on every
   * host.
   *
   * The options must say what keeps other hosts from repeating a run: `schedule`, `oncePer`, `cooldown` or `minimum`.
   * With only the last two, one must be at least a second, and `wait` defaults to 0. To run the job in each call on
   * each host, set `everyCall` instead.
   *
   * The returned function never rejects. It skips the run if the job has already succeeded, is paused, or is held by
   * another client for the whole `wait`, and it logs every failure. To handle the errors yourself, use `hold`.
   *
   * `scheduled` itself throws if an option is invalid or missing. However, only the server checks the values in a
   * schedule and its time zone, so such a mistake is logged at the first run.
   */
  scheduled(key: string, options: HoldOptions, work: Work<unknown>): () => Promise<void> {
    checkWork(work);
    const terms = schedulerTerms(key, options);
    const source = new Source();
    source.capture(Locks.prototype.scheduled);
    let calls = 0;
    return async () => {
      const isRepeat = calls++ > 0;
      if (isRepeat && terms.options.scheduledAt) {
        const advice = 'leave it out, or call scheduled with a new time for each run';
        this.client.warn(`job ${JSON.stringify(key)} asks for the same tick again, because of scheduledAt: ${advice}`);
      }

      let hasStarted = false;
      const start: Work<unknown> = (lock) => {
        hasStarted = true;
        return work(lock);
      };
      try {
        await keepAlive(hold(this.client, terms, start, source));
      } catch (error) {
        const isSkip = !hasStarted && (error instanceof AlreadyDoneError || error instanceof HeldError);
        const isPlain = error instanceof LockError && (!hasStarted || error.cause === undefined);
        const result = error instanceof UnconfirmedError ? 'may run again' : 'has no recorded success';
        const problem = `job ${JSON.stringify(key)} ${hasStarted ? result : 'did not run'}`;
        if (!isSkip) this.client.warn(`${problem}: ${isPlain ? error.message : inspect(error)}`);
      }
    };
  }

  /** Takes part in a leader election without options. Prefer the form with a `signal`, which can shut down cleanly. */
  elect<T>(key: string, work: Work<T>): Promise<T>;
  /**
   * Takes part in a leader election: waits as a standby for the lock `key`, and calls `work` while this instance leads.
   * The function must end when `lock.signal` aborts. Only then does the library release the lock or campaign again.
   *
   * - If `work` returns or throws by itself, the call releases the lock, and ends in the same way.
   * - If `options.signal` aborts, the call hands over to the next candidate, and rejects with the signal's reason.
   * - After a loss or an admin's stop, the call pauses for a second and campaigns again, so `work` can run many times.
   *
   * The call outlasts any outage, and rejects with a `RejectedError` or `NestedError` if trying again can't help.
   * The server alerts if the leader is lost or fails, and nobody follows.
   */
  elect<T>(key: string, options: ElectOptions, work: Work<T>): Promise<T>;
  async elect<T>(key: string, options: ElectOptions | Work<T>, work?: Work<T>): Promise<T> {
    if (typeof options === 'function' && work === undefined) [options, work] = [{}, options];
    checkWork(work);
    const terms = electionTerms(key, options as ElectOptions);
    const source = new Source();
    source.capture(Locks.prototype.elect);
    return await keepAlive(elect(this.client, terms, work, source));
  }

  /**
   * Watches who holds a lock, without acquiring it. The generator yields the current holders and then each newer state,
   * until you leave the loop or `options.signal` aborts.
   */
  observe(key: string, options: { signal?: AbortSignal } = {}): AsyncGenerator<Observation, void> {
    checkKey(key);
    checkIsObject(options);
    return observe(this.client, key, options.signal);
  }
}

function checkWork(work: unknown): asserts work {
  if (typeof work !== 'function') throw new TypeError('the last argument must be the function with the work');
  // Its body would run after the release.
  if (/Generator/.test(work.constructor.name)) throw new TypeError('the work must not be a generator');
}

function defaultName(): string {
  const printable = (text: string, length: number) => text.replace(/[^!-~]/g, '_').slice(0, length);
  const host = printable(hostname(), 64);
  const program = serviceName() || printable(basename(process.argv[1] ?? 'node'), 48);
  const pid = `[${process.pid}]`;
  return `${host} ${program}`.slice(0, MAX_NAME - pid.length) + pid;
}
