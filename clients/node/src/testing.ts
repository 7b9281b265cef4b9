// A fake for unit tests.

import { EventEmitter, once } from 'node:events';
import { type Answer, type Attempt, type Body, type Servers } from './api';
import { describeBlocker } from './blocker';
import { StoppedError } from './errors';
import { calendarMistake } from './fake-calendar';
import type { Outcome, Tenure } from './lock';
import { Locks, type LocksOptions, SERVERS } from './locks';
import { DAY, after, now, within } from './time';

/** The fields of the requests that the fake reads. */
interface Fields {
  key: string;
  name: string;
  claim?: string;
  token?: string;
  version?: string;
  wait?: string;
  note?: string;
  slots?: number;
  shared?: boolean;
  stoppable?: boolean;
  schedule?: string;
  zone?: string;
  scheduled_at?: string;
  started_at?: string;
  again?: boolean;
  skip_paused?: boolean;
  outcome?: Outcome;
}

class Key {
  grants: (Fields & { token: string; since: number })[] = [];
  outcomes: Outcome[] = [];
  isDone = false;
  isPaused = false;
  version = 0;
}

let fakes = 0;
let lastToken = BigInt(Date.now()) * 1000n; // a fence's table can outlive a test

const answer = (code: string, body: Body = {}): Answer => ({
  code,
  message: `the fake says ${code}`,
  body,
  sent: now(),
});
const slotsOf = ({ shared, slots = 1 }: Fields) => (shared ? Infinity : slots);

/** Returns the fields that name the oldest among the holders with the fewest slots. The key must be held. */
function blockerOf({ grants }: Key): Body {
  const { name, note, since } = grants.reduce((first, grant) => (slotsOf(grant) < slotsOf(first) ? grant : first));
  const age = Math.max(Math.floor(now() - since), 1);
  return { holder: name, holder_note: note, held_ms: age, holder_count: grants.length };
}

class FakeServer implements Servers {
  readonly urls = [`fake:${++fakes}`];
  readonly isFake = true;
  readonly #keys = new Map<string, Key>();
  readonly #changes = new EventEmitter().setMaxListeners(0);

  key(name: string): Key {
    const key = this.#keys.get(name) ?? new Key();
    this.#keys.set(name, key);
    return key;
  }

  change(name: string, change: Partial<Key>): void {
    const key = this.key(name);
    Object.assign(key, change, { version: key.version + 1 });
    this.#changes.emit('change');
  }

  grant(fields: Fields): Body {
    const token = String(++lastToken);
    this.change(fields.key, { grants: [...this.key(fields.key).grants, { ...fields, token, since: now() }] });
    const tick = fields.schedule && (fields.scheduled_at ?? fields.started_at?.replace(/[\d.]+Z$/, '00Z'));
    return { token, valid_ms: Infinity, exclusive: slotsOf(fields) === 1, durable: true, tick };
  }

  revoke(name: string, token: string | undefined): void {
    this.change(name, { grants: this.key(name).grants.filter((grant) => grant.token !== token) });
  }

  /** Frees the keys of a lost lock a lease after its last renewal, because the fake's leases are endless. */
  watch({ lease, grants }: Tenure): void {
    const expire = () => grants.forEach(({ token }, key) => this.revoke(key, token));
    lease.renewalsEnded.listen(() => {
      if (lease.loss()) after(lease.length, expire);
    });
  }

  async send({ operation, fields: untyped, poll = 0, signal }: Attempt): Promise<Answer> {
    const fields = untyped as unknown as Fields;
    const key = this.key(fields.key);
    const awaitChange = async () => {
      const listening = new AbortController();
      await within(poll, once(this.#changes, 'change', { signal: listening.signal }), signal);
      listening.abort();
    };

    if (operation === 'acquire') {
      const result = this.#acquire(key, fields);
      if (result.code === 'waiting') await awaitChange();
      return result;
    }
    if (operation === 'holders') {
      if (fields.version === String(key.version)) await awaitChange();
      const holders = key.grants.map(({ token, name, note = '' }) => ({ token, name, note }));
      return answer('ok', { holders, count: holders.length, version: String(key.version) });
    }
    return this.#release(key, fields);
  }

  #acquire(key: Key, fields: Fields): Answer {
    const mistake = calendarMistake(fields.schedule, fields.zone);
    if (mistake) return { ...answer('schedule'), message: mistake };
    if (key.isDone && fields.zone && !fields.again) return answer('done');
    const isFree = key.grants.length < Math.min(slotsOf(fields), ...key.grants.map(slotsOf));
    if (isFree && !key.isPaused) return answer('ok', this.grant(fields));
    const tomorrow = new Date(Date.now() + DAY).toISOString();
    const pause = key.isPaused && { paused_until: tomorrow, by: 'a test' };
    const period = fields.zone && { period_end: tomorrow }; // so that the real clock ends no wait
    const hasNoTime = fields.wait === '0ms' || fields.wait === '1ms';
    const isOver = hasNoTime || (key.isPaused && fields.skip_paused);
    if (!isOver) return answer('waiting', { ...pause, ...period, stamp: 'fake' }); // a stamp allows long polls
    const held = answer('held', { ...(pause || blockerOf(key)), ...period });
    return { ...held, message: held.message + describeBlocker(held.body) };
  }

  /** Also cancels. The leases are endless, so nothing renews. */
  #release(key: Key, { key: name, token, claim, outcome }: Fields): Answer {
    const grant = key.grants.find((one) => (token ? one.token === token : one.claim === claim));
    if (outcome) key.outcomes.push(outcome);
    if (!grant) return answer('not_current');
    if (grant.zone && (outcome === 'succeeded' || outcome === 'cut_short')) key.isDone = true;
    this.revoke(name, grant.token);
    return answer('ok');
  }
}

/**
 * An in-memory replacement for `Locks`, for unit tests that shouldn't need a server.
 *
 * Its locks exclude each other as real ones do, but waiters get them in no particular order. Renewals never fail, and
 * `cooldown` and `minimum` have no effect. A job that has succeeded is skipped until you call `nextPeriod`.
 * Fake timers advance a `maximum`, and the keys are free one lease after it.
 */
export class FakeLocks extends Locks {
  readonly #server: FakeServer;

  constructor(options: Pick<LocksOptions, 'name' | 'logger'> = {}) {
    const server = new FakeServer();
    super({ ...options, [SERVERS]: server } as LocksOptions);
    this.#server = server;
  }

  /** Simulates another client that holds the lock, until you call the returned function. The lock must be free. */
  occupy(key: string): () => void {
    if (this.#server.key(key).grants.length > 0) throw new Error(`cannot occupy "${key}": it is held`);
    const { token } = this.#server.grant({ key, name: 'another client' });
    return () => this.#server.revoke(key, token);
  }

  /** Makes the holders of a key lose their lock. Their `lock.signal` has aborted by the time this call returns. */
  lose(key: string): void {
    for (const lease of this.#leasesOf(key)) lease.lose(key, 'the test took it away');
    this.#server.change(key, { grants: [] });
  }

  /**
   * Asks the holders of a key to stop, as an admin would. Their work must be `stoppable`, and their `lock.signal` has
   * aborted by the time this call returns.
   */
  stop(key: string): void {
    const leases = this.#leasesOf(key);
    const isStoppable = this.#server.key(key).grants.every((grant) => grant.stoppable);
    if (!isStoppable) throw new Error(`cannot stop "${key}": its holder is not stoppable`);
    for (const lease of leases) lease.askToStop(new StoppedError(key, 'stopped', 'stopped by a test'));
  }

  /** Pauses a job until you call `resume`, as an admin would. A run that is in progress continues. */
  pause(key: string): void {
    this.#server.change(key, { isPaused: true });
  }

  /** Resumes a job that `pause` has paused. */
  resume(key: string): void {
    this.#server.change(key, { isPaused: false });
  }

  /** Moves a job on to its next scheduled time or period, so that it runs again after a success. */
  nextPeriod(key: string): void {
    this.#server.change(key, { isDone: false });
  }

  /** Returns the outcomes of a job's runs, the oldest first. */
  outcomes(key: string): Outcome[] {
    return [...this.#server.key(key).outcomes];
  }

  #leasesOf(key: string) {
    const leases = [...this.client.leases].filter((lease) => lease.has(key));
    if (leases.length === 0) throw new Error(`the code under test doesn't hold "${key}"`);
    return leases;
  }
}
