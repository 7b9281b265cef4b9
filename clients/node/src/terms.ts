// The options of a hold, and their checks.

import { inspect } from 'node:util';
import type { Fields } from './api';
import { checkKey } from './key';
import { variable } from './settings';
import { DAY, HOUR, MINUTE, SECOND } from './time';

/** The options of `hold` and `scheduled`. All durations are in milliseconds. */
export interface HoldOptions {
  /**
   * How many milliseconds to wait for the lock. By default there is no limit, except that a job stops waiting when its
   * next scheduled time or `oncePer` period begins.
   *
   * With 0, the call gives up at once if the lock is held, but during an outage it keeps looking for a server for up to
   * 30 seconds. In a request handler, use a short positive wait instead.
   */
  wait?: number;
  /**
   * How long the lock stays held if this process dies, from 1,000 to 250,000 milliseconds. The library renews the
   * lease for you, so it doesn't limit how long your work may take.
   *
   * The default is 15 seconds. So that a job survives a server's reboot, `schedule` and `oncePer` raise it to a quarter
   * of the job's interval, up to 120 seconds.
   */
  lease?: number;
  /**
   * How many milliseconds the work may hold the lock. By default there is no limit. After that time, the lock counts as
   * lost and is no longer renewed, so work that hangs frees its keys within one more lease. `Lock.extend` restarts it.
   */
  maximum?: number;
  /** Aborting this signal ends the wait for the lock. If the work has started, it also aborts `lock.signal`. */
  signal?: AbortSignal;
  /** Makes the lock a semaphore that this many callers can hold at the same time. The default is 1. */
  slots?: number;
  /** Acquires a shared (read) lock. Any number of callers can hold it together, but not with an exclusive holder. */
  shared?: boolean;
  /** A text of up to 256 bytes that other clients can read with `observe`, such as this holder's address. */
  note?: string;
  /** Lets an admin ask the work to stop, which aborts `lock.signal`. The default is false. */
  stoppable?: boolean;
  /**
   * Keeps the lock unavailable to others for at least this many milliseconds after you acquired it, even if the work
   * ends sooner, fails or crashes. The limit is 7 days.
   */
  minimum?: number;
  /**
   * Records the outcome of each run, so that it appears on the console's Jobs page. `schedule`, `oncePer`, `cooldown`,
   * `overdue`, `warnAfter`, `alertAfter` and `keepOutput` all turn this on.
   */
  job?: boolean;
  /**
   * The job's cron schedule, with five fields, such as "0 2 * * mon-fri". The job succeeds once for each scheduled
   * time, and the other hosts skip that run. The library starts no timer, so your scheduler must still make the call.
   */
  schedule?: string;
  /**
   * Lets the job succeed once per calendar minute, hour, day or week, and skips further runs in that period. A number
   * is a period in milliseconds, and must be whole seconds that divide a day evenly. Use either this or `schedule`.
   */
  oncePer?: 'minute' | 'hour' | 'day' | 'week' | number;
  /**
   * The time zone of `schedule` or `oncePer`, such as "Europe/Berlin". The default is the host's time zone, but a
   * schedule uses the environment variable CRON_TZ if that is set.
   */
  zone?: string;
  /** When this run was due, which decides the scheduled time or period that it counts for. The default is now. */
  scheduledAt?: Date;
  /** Runs the job even if it has already succeeded for this scheduled time or period. */
  again?: boolean;
  /**
   * Triggers an alert if no host has started the job this many milliseconds after a scheduled time. It needs
   * `schedule`, and the default is 5 minutes.
   */
  lateAfter?: number;
  /**
   * Triggers an alert if the job hasn't succeeded for this many milliseconds. The server remembers the limit even if
   * you remove this option, so pass Infinity to clear it.
   */
  overdue?: number;
  /**
   * Reports a run as slow if it takes longer than this many milliseconds, but lets it continue. By default, the server
   * derives the limit from the job's recent successful runs.
   */
  warnAfter?: number;
  /** Triggers an alert only after the job has failed in this many periods in a row, from 1 (the default) to 1,000. */
  alertAfter?: number;
  /**
   * Sends up to 4 KiB of the error that the work throws to the server, which shows it on the run's page in the console.
   * Keep secrets out of such errors.
   */
  keepOutput?: boolean;
  /** Keeps the lock unavailable for this many milliseconds after the work has succeeded. The limit is 7 days. */
  cooldown?: number;
  /**
   * Lets `scheduled` accept a job without `schedule`, `oncePer`, `cooldown` and `minimum`. Each call on each host then
   * runs the job, one at a time.
   */
  everyCall?: boolean;
}

/** The options of `acquire`. All durations are in milliseconds. */
export interface AcquireOptions extends Pick<HoldOptions, 'lease' | 'slots' | 'shared' | 'note'> {
  /**
   * How many milliseconds you may hold the lock, or Infinity for no limit. After that time, the lock counts as lost and
   * is no longer renewed, so a forgotten handle frees its keys within one more lease. `Handle.extend` restarts it.
   */
  maximum: number;
  /**
   * How many milliseconds to wait for the lock. By default there is no limit. With 0, the call gives up at once if the
   * lock is held, and after 3 seconds during an outage.
   */
  wait?: number;
  /** Aborting this signal ends the wait for the lock. It has no effect once the lock is acquired. */
  signal?: AbortSignal;
}

/** The options of `elect`. All durations are in milliseconds. */
export interface ElectOptions extends Pick<HoldOptions, 'lease' | 'maximum' | 'note' | 'stoppable'> {
  /** Abort this signal at shutdown. It ends the wait for the lock, or aborts `lock.signal` if this instance leads. */
  signal?: AbortSignal;
}

const DEFAULT_LEASE = 15 * SECOND;
const MAX_JOB_LEASE = 120 * SECOND; // the longest default; it outlasts an ordinary reboot of a single server
const LEASES_IN_INTERVAL = 4; // leaves most of a job's interval to the host that takes over from a dead one
const MAX_COOLDOWN = 7 * DAY; // also of a minimum
const MAX_WARN_AFTER = 365 * DAY; // it makes a job a service, whose runs aren't expected to end
const EARLY = 6 * SECOND; // how early a scheduler may fire
const SIX_FIELDS = /^\s*[\d*][^\s;]*(\s+[^\s;]+){5}/; // the form of node-cron and NestJS; the server checks the rest
const PERIODS = { minute: MINUTE, hour: HOUR, day: DAY, week: 7 * DAY };

/** The type of each option, the range of its number, or its check. */
const RULES: Record<keyof HoldOptions, string | [number, number] | typeof checkMaximum> = {
  wait: [0, Infinity],
  lease: [SECOND, 250 * SECOND],
  maximum: checkMaximum,
  signal: 'object',
  slots: [1, 2 ** 32 - 1],
  shared: 'boolean',
  note: 'string',
  stoppable: 'boolean',
  minimum: [0, MAX_COOLDOWN],
  job: 'boolean',
  schedule: 'string',
  oncePer: [SECOND, 7 * DAY],
  zone: 'string',
  scheduledAt: 'object',
  again: 'boolean',
  lateAfter: [SECOND, 400 * DAY],
  overdue: [0, Infinity],
  warnAfter: [0, MAX_WARN_AFTER],
  alertAfter: [1, 1000],
  keepOutput: 'boolean',
  cooldown: [0, MAX_COOLDOWN],
  everyCall: 'boolean',
};

const HANDLE_OPTIONS = ['maximum', 'wait', 'lease', 'signal', 'slots', 'shared', 'note'];
const ELECTION_OPTIONS = ['lease', 'maximum', 'note', 'stoppable', 'signal'];

export const duration = (time: number) => `${Math.ceil(time)}ms`;

/** A number or a signal in place of the options has no fields, so it would be ignored in silence. */
export function checkIsObject(options: unknown): void {
  if (Object.prototype.toString.call(options) === '[object Object]') return;
  throw new TypeError('invalid options: pass an object with named options');
}

function checkNames(options: object, method: string, accepted: string[]): void {
  checkIsObject(options);
  const unknown = Object.keys(options).find((name) => !accepted.includes(name));
  if (unknown) throw new TypeError(`unknown option ${unknown}: ${method} accepts ${accepted.join(', ')}`);
}

/** Checks the arguments of `acquire`. */
export function handleTerms(keys: string | readonly string[], options: Partial<AcquireOptions> = {}): Terms {
  checkNames(options, 'acquire', HANDLE_OPTIONS);
  checkMaximum(options.maximum);
  return new Terms(keys, options, 'handle');
}

/** Checks the arguments of `elect`. */
export function electionTerms(key: string, options: ElectOptions): Terms {
  checkKey(key);
  checkNames(options, 'elect', ELECTION_OPTIONS);
  return new Terms(key, { ...options, job: true, warnAfter: MAX_WARN_AFTER }, 'election');
}

/** Checks the arguments of `scheduled`, which must keep other hosts from repeating a run. */
export function schedulerTerms(key: string, options: HoldOptions): Terms {
  checkIsObject(options);
  const terms = new Terms(key, { ...options, job: true });
  if (terms.isPeriodic) return terms;

  const { cooldown = 0, minimum = 0 } = options;
  const guard = Math.max(cooldown, minimum);
  const name = guard === cooldown ? 'cooldown' : 'minimum';
  // A shorter time was meant as seconds, and wouldn't keep a run from being repeated.
  if (guard > 0 && !options.everyCall) checkRange(name, guard, [SECOND, MAX_COOLDOWN]);
  // A waiter would repeat the run when the cooldown ends.
  if (guard > 0) return new Terms(key, { ...terms.options, wait: options.wait ?? 0 });
  const advice = 'pass schedule, oncePer, cooldown or minimum, or everyCall: true if you want that';
  rejectIf(!options.everyCall, `every host would run this job: ${advice}`);
  return terms;
}

/** @internal */
export function checkMaximum(maximum: unknown): void {
  if (typeof maximum === 'number' && maximum > 0) return;
  const advice = 'pass how many milliseconds the lock may be held, or Infinity for no limit';
  throw new RangeError(`invalid maximum ${inspect(maximum)}: ${advice}`);
}

/** The checked arguments of a hold, a handle or an election. */
export class Terms {
  readonly keys: [string, ...string[]];
  readonly options: HoldOptions;
  /** The job's period, or the shortest time that its schedule can have between two runs. Otherwise it is 0. */
  readonly #interval: number;
  readonly lease: number;
  /** A long default lease is renewed like the usual one, because renewals bring the news of a stop or a loss. */
  readonly pace: number;
  readonly wait: number;
  readonly maximum: number;
  readonly isHandle: boolean;
  readonly isElection: boolean;
  readonly isJob: boolean;
  /** The job has a schedule or a period. */
  readonly isPeriodic: boolean;
  /** The fields that all acquires of the hold have. */
  readonly fields: Fields;
  readonly #period?: number;
  readonly #zone?: string;

  constructor(keys: string | readonly string[], options: HoldOptions, form?: 'handle' | 'election') {
    const [first, ...others] = new Set<string>(Array.isArray(keys) ? keys : [keys]);
    this.keys = [first ?? '', ...others];
    this.keys.forEach(checkKey);
    checkIsObject(options);
    const { schedule, oncePer, overdue, minimum, warnAfter, alertAfter, slots = 1, shared } = options;
    this.#period = typeof oncePer === 'string' ? (PERIODS[oncePer] ?? oncePer) : oncePer;
    for (const [name, value] of Object.entries({ ...options, oncePer: this.#period })) checkOption(name, value);

    this.options = { ...options };
    this.#interval = schedule ? shortestGap(schedule) * MINUTE : (this.#period ?? 0);
    this.lease = options.lease ?? defaultLease(this.#interval);
    this.pace = options.lease ?? DEFAULT_LEASE;
    this.wait = options.wait ?? Infinity;
    this.maximum = options.maximum ?? Infinity;
    this.isHandle = form === 'handle';
    this.isElection = form === 'election';
    this.isPeriodic = schedule !== undefined || oncePer !== undefined;
    const impliesJob = overdue || warnAfter || alertAfter || options.keepOutput || options.cooldown;
    this.isJob = Boolean(options.job || this.isPeriodic || impliesJob);
    this.#checkCombinations();

    const zone = options.zone || (schedule && variable('CRON_TZ'));
    this.#zone = this.isPeriodic ? zone || localZone() : undefined;
    const fields: Fields = {
      lease: duration(this.lease),
      slots: slots > 1 && slots,
      shared,
      note: options.note,
      stoppable: options.stoppable,
      minimum: minimum && duration(minimum),
      job: this.isJob,
      schedule,
      once_per: this.#period && duration(this.#period),
      zone: this.#zone,
      scheduled_at: options.scheduledAt?.toISOString(),
      again: options.again,
      skip_paused: this.isPeriodic,
      late_after: options.lateAfter && duration(options.lateAfter),
      overdue: overdue && duration(overdue === Infinity ? 0 : overdue),
      warn_after: warnAfter && duration(warnAfter),
      alert_after: alertAfter,
    };
    this.fields = {};
    for (const name in fields) {
      if (fields[name]) this.fields[name] = fields[name];
    }
  }

  /** Returns how soon after a time the job's period can end. It counts until a server names the real end. */
  earliestEnd(time: number): number {
    if (!this.#period) {
      const minute = Math.floor((time + EARLY) / MINUTE) * MINUTE;
      return minute + this.#interval;
    }
    const clock = new Date(time).toLocaleTimeString('en-GB', { timeZone: this.#zone });
    const sinceMidnight = Date.parse(`1970-01-01T${clock}Z`) + (time % SECOND);
    const period = Math.min(this.#period, DAY);
    return time + period - (sinceMidnight % period);
  }

  #checkCombinations(): void {
    const { schedule, oncePer, lateAfter, zone, scheduledAt, again, shared, slots = 1, minimum } = this.options;
    const { signal } = this.options;
    const period = this.#period ?? DAY;
    const isEvenPeriod = period === PERIODS.week || (DAY % period === 0 && period % SECOND === 0);
    const isExclusive = !shared && slots <= 1;
    rejectIf(schedule?.trim() === '', 'schedule is empty');
    rejectIf(schedule && SIX_FIELDS.test(schedule), 'schedule has over five fields: leave out the seconds');
    rejectIf(signal && !('throwIfAborted' in signal), 'signal must be an AbortSignal, such as controller.signal');
    rejectIf(schedule && oncePer, 'use either schedule or oncePer');
    rejectIf(!isEvenPeriod, 'oncePer must be a week, or whole seconds that divide a day');
    rejectIf(lateAfter && !schedule, 'lateAfter needs schedule');
    const hasTiming = zone || scheduledAt || again;
    rejectIf(hasTiming && !this.isPeriodic, 'zone, scheduledAt and again need schedule or oncePer');
    rejectIf(this.isPeriodic && this.keys.length > 1, 'schedule and oncePer need exactly one key');
    rejectIf(shared && slots > 1, 'use either slots or shared');
    rejectIf(!isExclusive && (this.isJob || minimum), 'a job and a minimum need an exclusive lock');
  }
}

function defaultLease(interval: number): number {
  const share = Math.floor(interval / LEASES_IN_INTERVAL / SECOND) * SECOND;
  return Math.min(Math.max(share, DEFAULT_LEASE), MAX_JOB_LEASE);
}

function rejectIf(isMistake: unknown, mistake: string): void {
  if (isMistake) throw new TypeError(`invalid options: ${mistake}`);
}

function checkOption(name: string, value: unknown): void {
  // A misspelled option would let a job run on every instance.
  if (!Object.hasOwn(RULES, name)) throw new TypeError(`unknown option ${name}: use ${Object.keys(RULES).join(', ')}`);
  const rule = RULES[name as keyof HoldOptions];
  if (value === undefined) return;
  if (typeof rule === 'function') return rule(value);
  if (typeof rule !== 'string') return checkRange(name, value, rule);
  if (typeof value !== rule || value === null) throw new TypeError(`invalid ${name}: its type must be ${rule}`);
}

function checkRange(name: string, value: unknown, [low, high]: [number, number]): void {
  if (typeof value === 'number' && value >= low && value <= high) return;
  const names = name === 'oncePer' ? `${Object.keys(PERIODS).join(', ')} or ` : '';
  const advice = `use ${names}a number from ${low} to ${high}; times are milliseconds`;
  throw new RangeError(`invalid ${name} ${inspect(value)}: ${advice}`);
}

function localZone(): string {
  const zone: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (zone && zone !== 'Etc/Unknown') return zone;
  throw new TypeError('cannot find the name of the local time zone: pass it, as in zone: "Europe/Berlin"');
}

/** Returns the shortest distance between two minutes of a schedule's first field. Only the server reads the rest. */
export function shortestGap(schedule: string): number {
  const minutes = new Set<number>();
  for (const part of schedule.split(';')) {
    const [field = ''] = part.trim().split(/\s/);
    for (const item of field.startsWith('@') ? ['0'] : field.split(',')) {
      const [, low, high, step] = /^(\d+)(?:-(\d+))?(?:\/(\d+))?$/.exec(item.replace(/^[*?]/, '0-59')) ?? [];
      const [first, last, stride] = [Number(low), Number(high ?? (step ? 59 : low)), Number(step ?? 1)];
      if (!(first <= last && last <= 59 && stride >= 1)) return 1;
      for (let minute = first; minute <= last; minute += stride) minutes.add(minute);
    }
  }
  const sorted = [...minutes].sort((a, b) => a - b);
  return Math.min(...sorted.map((minute, i) => (sorted[i + 1] ?? Math.min(...sorted) + 60) - minute));
}
