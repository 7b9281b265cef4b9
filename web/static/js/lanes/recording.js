// What the browser knows about the waits and holds of one key. It merges three sources: the stored history, the
// key's current state, and live events. All times are Unix milliseconds on the server's clock. No side effects.
import { isEnd } from '../past.js';
import { pastEvent, startOf } from '../history/entry.js';

/**
 * One acquire: its wait, and its hold if it was granted.
 * @typedef {object} Turn
 * @property {string} id
 * @property {string} client
 * @property {string} address
 * @property {string} token the fencing token, or '' if the acquire was not granted
 * @property {number} queued when the wait began
 * @property {number} decided when the wait ended, which is also when the hold began
 * @property {number} until when the hold ended, or else the last time at which it is known to have lasted
 * @property {Api.PastEvent} acquire the event that ended the wait. Its kind is "waiting" while the client is in the queue
 * @property {Api.PastEvent} [end] the event that ended the hold
 * @property {number} [deadline] when the lease expires, as far as that is known
 * @property {boolean} [reserved] the hold is a reservation, as of the key's last state
 * @property {number[]} renewals the times of the renewals that the page has seen
 */

/** A time in which short waits and holds may be missing. @typedef {{from: number, to: number}} Gap */

/** How many turns a recording keeps. Beyond that, it forgets the oldest quarter. */
export const mostTurns = 10000;

/** How many renewals of one hold, and how many gaps, a recording keeps. */
const mostRenewals = 500;
const mostGaps = 500;

/** Two sources can differ by this much about the start of one wait, in ms. */
const sameTime = 100;

/** The server ignores shorter outages than this, in ms. */
const shortestOutage = 1000;

/** The results of an acquire that end its wait without a grant. */
const refusals = new Set(
  'timeout cancelled disconnected busy rejected skipped paused redirected unknown exhausted waiter_dropped'.split(' '),
);

export class Recording {
  /** @param {string} key */
  constructor(key) {
    this.key = key;
    /** The turns that have been decided, by their IDs. @type {Map<string, Turn>} */
    this.turns = new Map();
    /** The turns that the server has sent for the page's range. Live events never push them out. @type {Set<Turn>} */
    this.ofRange = new Set();
    /** The turns that hold the key now. @type {Set<Turn>} */
    this.holding = new Set();
    /** The turns that are in the queue now. @type {Turn[]} */
    this.waiting = [];
    /** @type {Gap[]} */
    this.gaps = [];
    /** The time of the first state. Live events cover the time from then on. */
    this.opened = 0;
    /** The time of the last state. */
    this.updated = 0;
    /** The recording has forgotten the turns that ended before this time. */
    this.completeFrom = 0;
    /** When the server's history began, if it has lost nothing since. A later restart doesn't change that. */
    this.beginning = 0;
    this.hasTimeline = false;
    /** Whether live events arrive. */
    this.isLive = false;
    /** When they stopped arriving, or 0 if they never did. */
    this.stopped = 0;
    /** How many live events the server has dropped. */
    this.dropped = 0;
    /** The lengths of the leases that holders have had, in whole seconds. @type {Set<number>} */
    this.leaseSeconds = new Set();
    /** Increases with every change. */
    this.version = 0;
  }

  /** Adds an answer of GET /key. @param {Api.Key} state @param {number} now the time of that answer */
  addState(state, now) {
    this.opened ||= now;
    this.updated = now;
    for (const grant of state.grants) this.addEndedGrant(grant, now);
    this.setHolders(state.holders, now);
    this.waiting = state.queue.map((waiter) => waitingTurn(this.key, waiter, now));
    this.changed();
  }

  /** Adds an event from the feed. @param {Api.PastEvent} event */
  addLive(event) {
    if (event.kind === 'renewed') {
      this.addRenewal(event);
      return;
    }
    const turn = this.add(event);
    const endsWaitOfState = !isEnd(event) && event.at_ms > this.updated;
    if (turn && endsWaitOfState) this.leaveQueue(turn);
    this.changed();
  }

  /** Moves a turn out of the queue without waiting for the next state. @param {Turn} turn */
  leaveQueue(turn) {
    const isSameWait = (/** @type {Turn} */ waiter) =>
      waiter.address === turn.address && Math.abs(waiter.queued - turn.queued) <= sameTime;
    const waiter = this.waiting.find(isSameWait);
    this.waiting = this.waiting.filter((other) => other !== waiter);

    const holdsNow = turn.token !== '' && !turn.end;
    if (!holdsNow) return;
    // The release of a previous holder may have been dropped. Only shared grants can remain beside a new one.
    const sharing = [...this.holding].filter((other) => other.acquire.slots && turn.acquire.slots);
    this.holding = new Set([...sharing, turn]);
  }

  /** Adds the events of an answer of GET /timeline. @param {Api.PastEvent[]} events */
  addStored(events) {
    this.merge(events);
    this.changed();
  }

  /** Like addStored, for the answer that covers the page's range. @param {Api.PastEvent[]} events */
  addRange(events) {
    this.ofRange = new Set(this.merge(events));
    this.changed();
  }

  /** Adds stored events, and returns their turns. @param {Api.PastEvent[]} events */
  merge(events) {
    const gaps = this.gapsUntil(Infinity);
    // A refusal has no ID that the feed and the history share, so only one of them may supply it.
    const wasSeenLive = (/** @type {number} */ at) => at >= this.opened && !gaps.some((gap) => contains(gap, at));
    const wanted = events.filter((event) => event.token || event.tries || !wasSeenLive(event.at_ms));
    return wanted.flatMap((event) => this.add(event) ?? []);
  }

  /** Notes when the history of an answer of GET /timeline begins. @param {Api.Timeline} timeline */
  addBeginning({ nothing_lost: isWhole, now_ms: now, complete_since_ms: age }) {
    const isFirst = !this.hasTimeline;
    this.hasTimeline = true;
    if (isFirst && isWhole) this.beginning = Math.min(now - age, this.opened);
  }

  /** Notes that live events arrive from now on. @param {number} now */
  startLive(now) {
    if (this.isLive) return;
    if (this.opened) this.addGap(Math.max(this.stopped, this.opened), now);
    this.isLive = true;
  }

  /** Notes that live events no longer arrive. @param {number} time of the feed's last sign of life */
  stopLive(time) {
    if (!this.isLive) return;
    this.isLive = false;
    this.stopped = time;
  }

  /** Returns the times without live events, including one that has not ended. @param {number} now */
  gapsUntil(now) {
    const open = this.isLive ? [] : [{ from: Math.max(this.stopped, this.opened), to: now }];
    return [...this.gaps, ...open].map(({ from, to }) => /** @type {[number, number]} */ ([from, to]));
  }

  /** Notes that the server has dropped live events. @param {number} count @param {number} from @param {number} to */
  addDropped(count, from, to) {
    this.dropped += count;
    this.addGap(from, to);
  }

  /** Notes a time without live events. @param {number} from @param {number} to */
  addGap(from, to) {
    const last = this.gaps.at(-1);
    if (last && from <= last.to) {
      last.from = Math.min(last.from, from);
      last.to = Math.max(last.to, to);
    } else {
      this.gaps.push({ from, to });
    }
    if (this.gaps.length > mostGaps) this.forgetUntil(this.gaps[0].to);
    this.changed();
  }

  /** Returns all turns, with those in the queue. */
  all() {
    return [...this.turns.values(), ...this.waiting];
  }

  /** Whether a turn still waits or holds the key. @param {Turn} turn */
  isOngoing(turn) {
    return turn.acquire.kind === 'waiting' || this.holding.has(turn);
  }

  /** Returns the turn that an event belongs to, after adding the event to it. @param {Api.PastEvent} event */
  add(event) {
    if (event.tries) {
      const turn = { ...turnOf(event.id, event), queued: startOf(event) };
      this.turns.set(turn.id, turn);
      return turn;
    }
    if (refusals.has(event.kind)) {
      const turn = turnOf(`${event.kind}-${event.at_ms}-${event.address}-${event.waited_ms}`, { ...event, token: '' });
      this.turns.set(turn.id, turn);
      return turn;
    }
    const isOfGrant = event.kind === 'granted' || isEnd(event);
    if (!isOfGrant) return undefined;

    const id = `granted-${event.token}`;
    const acquire = isEnd(event) ? grantBefore(event) : { ...event, id };
    const turn = this.turns.get(id) ?? turnOf(id, acquire);
    this.turns.set(id, turn);
    // The sources differ by a few milliseconds, so the first time that is known stays, and the bar doesn't jitter.
    const saysMore = acquire.waited_ms > turn.acquire.waited_ms || Boolean(acquire.cause && !turn.acquire.cause);
    if (saysMore) turn.acquire = acquire;
    // Only the history knows the start of a hold that has lasted through an outage.
    if (acquire.at_ms <= turn.decided - shortestOutage) turn.decided = acquire.at_ms;
    turn.queued = turn.decided - turn.acquire.waited_ms;
    if (isEnd(event) && !turn.end) {
      turn.end = { ...event, id: `${event.kind}-${event.token}` };
      turn.until = Math.max(turn.decided, event.at_ms);
      this.holding.delete(turn);
    }
    if (turn.end && event.late) turn.end = { ...turn.end, late: event.late };
    return turn;
  }

  /** @param {Api.Key['grants'][number]} grant one of the key's last holders @param {number} now */
  addEndedGrant(grant, now) {
    const end = pastEvent({ ...grant, key: this.key, kind: grant.end, at_ms: now - grant.ago_ms, waited_ms: 0 });
    this.add({ ...grantBefore(end), waited_ms: grant.waited_ms });
    this.add(end);
  }

  /** @param {Api.Row[]} holders @param {number} now */
  setHolders(holders, now) {
    // A grant that an earlier state has listed is not newer, even if it seems so on the clock of a new leader.
    const grantedSince = [...this.holding].filter((turn) => turn.decided > now && turn.deadline === undefined);
    this.holding = new Set(grantedSince);
    const areAllShared = [...holders, ...grantedSince.map((turn) => turn.acquire)].every((grant) => grant.slots);
    const isOutdated = grantedSince.length > 0 && !areAllShared; // a newer grant has replaced these holders
    if (isOutdated) return;
    for (const { key, token, client, address, slots, ...holder } of holders) {
      const at = now - holder.held_for_ms;
      const turn = this.add(pastEvent({ kind: 'granted', at_ms: at, key, token, client, address, slots }));
      if (!turn || turn.end) continue; // a live event was quicker than this state
      turn.until = Math.max(turn.decided, now);
      turn.deadline = now + holder.expires_in_ms;
      turn.reserved = holder.reserved;
      this.holding.add(turn);
      this.leaseSeconds.add(Math.ceil(holder.lease_ms / 1000));
    }
  }

  /** @param {Api.PastEvent} event */
  addRenewal({ token, at_ms: at }) {
    const turn = this.turns.get(`granted-${token}`);
    if (!turn) return;
    turn.renewals = [...turn.renewals.slice(1 - mostRenewals), at];
    if (!turn.end) turn.until = Math.max(turn.until, at);
    this.changed();
  }

  changed() {
    this.version++;
    if (this.turns.size <= mostTurns) return;
    const ends = [...this.turns.values()]
      .filter((turn) => !this.ofRange.has(turn))
      .map((turn) => turn.until)
      .sort((a, b) => a - b);
    this.forgetUntil(ends[mostTurns / 4]);
  }

  /** @param {number} time */
  forgetUntil(time) {
    for (const turn of this.turns.values()) {
      const isKept = this.holding.has(turn) || this.ofRange.has(turn);
      if (turn.until <= time && !isKept) this.turns.delete(turn.id);
    }
    this.gaps = this.gaps.filter((gap) => gap.to > time);
    this.completeFrom = Math.max(this.completeFrom, time);
    this.opened = Math.max(this.opened, time);
  }
}

/** @param {[number, number]} gap @param {number} time */
function contains([from, to], time) {
  return from <= time && time <= to;
}

/** Returns the grant that the end of a hold implies. @param {Api.PastEvent} end */
function grantBefore({ key, token, client, address, slots, at_ms: at, held_for_ms: held }) {
  return pastEvent({ id: `granted-${token}`, kind: 'granted', at_ms: at - held, key, token, client, address, slots });
}

/** @param {string} id @param {Api.PastEvent} acquire @returns {Turn} */
function turnOf(id, acquire) {
  const { client, address, token, at_ms: at, waited_ms: waited } = acquire;
  return { id, client, address, token, queued: at - waited, decided: at, until: at, acquire, renewals: [] };
}

/** @param {string} key @param {Api.Waiter} waiter @param {number} now */
function waitingTurn(key, { id, client, address, waited_ms, cause, standby }, now) {
  const wait = pastEvent({ kind: 'waiting', at_ms: now, key, client, address, waited_ms, cause, standby });
  return turnOf(`waiting-${id}`, wait);
}
