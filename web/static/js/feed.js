// The feed: a WebSocket with live data. It reconnects automatically. Start at Feed.
import { Table } from './feed-rows.js';

/** The WebSocket's subprotocol. A message is one frame, or an array of event frames. */
export const protocol = 'ticketing.console.v2';

// Bounds of the delay before the feed reconnects, in ms.
export const retryMin = 500;
export const retryMax = 15000;

/** The feed reconnects after this time without a frame, in ms. The server sends one every second. */
export const frameTimeout = 5000;

/** How often the offset between the clocks is measured again, in ms, because clocks drift. */
export const clockSpan = 60000;

/**
 * The data that a page needs.
 * @typedef {object} Subscription
 * @property {(import('./feed-rows.js').Query & {offset: number, limit: number}) | null} query
 * @property {boolean} events
 * @property {string} event_key
 * @property {boolean} [renewals]
 */

/**
 * The Unix times between which events were dropped.
 * @typedef {{from_ms?: number, to_ms?: number}} DropTimes
 */

/**
 * What the server sends, as in admin/feed/frame.go.
 * @typedef {{type: 'hello', epoch: string, node: string, leader: string, now: number}
 *   | {type: 'snapshot'} & import('./feed-rows.js').Snapshot
 *   | {type: 'delta'} & import('./feed-rows.js').Delta
 *   | {type: 'event', event: Api.Event}
 *   | {type: 'dropped', dropped: number} & DropTimes
 *   | {type: 'stats', now: number, stats: Api.Stats}
 *   | {type: 'bye', reason?: string}} Frame
 */

/**
 * The functions of the browser that a feed needs. Tests replace them.
 * @typedef {{open: () => WebSocketLike, now: () => number, random: () => number,
 *   after: (ms: number, f: () => void) => number, cancel: (timer: number) => void}} World
 * @typedef {Pick<WebSocket, 'send' | 'close' | 'onopen' | 'onmessage' | 'onclose'>} WebSocketLike
 *
 * @typedef {{changed: () => void, rows: (table: Table) => void, event: (event: Api.Event) => void,
 *   dropped: (n: number, times: DropTimes) => void,
 *   stats: (stats: Api.Stats) => void, ended: (reason?: string) => void}} Listener
 */

export class Feed {
  /** @param {World} world @param {Listener} listener */
  constructor(world, listener) {
    this.world = world;
    this.listener = listener;
    /** @type {'connecting' | 'open' | 'lost' | 'stopped'} */
    this.state = 'connecting';
    this.table = new Table();
    /** @type {Subscription} */
    this.subscription = { query: null, events: false, event_key: '' };
    this.epoch = '';
    this.node = '';
    this.leader = '';
    this.lastFrame = 0; // when the last frame arrived, on the browser's clock
    this.offset = 0; // browser's clock minus server's clock
    this.fastest = [Infinity, Infinity]; // smallest difference in the previous and the current span
    this.span = 0; // start of the current span, on the browser's clock
    this.attempts = 0;
    /** @type {WebSocketLike | null} */
    this.socket = null;
    /** @type {string | undefined} */
    this.reason = '';
    this.subscribed = false; // whether this connection has sent its first request
    /** @type {number | null} */
    this.timer = null;
    this.awaitingSnapshot = false; // waiting for a snapshot; deltas belong to the previous subscription
  }

  start() {
    this.stop();
    this.state = this.epoch ? 'lost' : 'connecting';
    this.connect();
  }

  stop() {
    if (this.timer) this.world.cancel(this.timer);
    this.timer = null;
    this.drop();
    this.state = 'stopped';
    this.listener.changed();
  }

  drop() {
    const socket = this.socket;
    this.socket = null;
    if (!socket) return;
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
  }

  connect() {
    const socket = this.world.open();
    this.socket = socket;
    this.reason = '';
    this.subscribed = false;
    socket.onopen = () => {
      this.lastFrame = this.world.now();
      const type = this.epoch ? 'resume' : 'subscribe';
      this.send({ type, ...this.subscription, epoch: this.epoch, seq: this.table.seq });
      this.subscribed = true;
      this.watchTimeout();
    };
    socket.onmessage = (message) => {
      for (const frame of [JSON.parse(message.data)].flat()) this.receive(frame);
    };
    socket.onclose = () => this.lost();
  }

  // Reconnects if no frame arrives for too long.
  watchTimeout() {
    if (this.timer) this.world.cancel(this.timer);
    this.timer = this.world.after(1000, () => {
      this.timer = null;
      if (!this.socket) return;
      if (this.world.now() - this.lastFrame > frameTimeout) {
        this.drop();
        this.lost();
        return;
      }
      this.watchTimeout();
    });
  }

  lost() {
    this.socket = null;
    if (this.timer) this.world.cancel(this.timer);
    this.timer = null;
    if (this.state === 'stopped') return;
    this.state = this.lastFrame ? 'lost' : 'connecting';
    const pause = Math.min(retryMax, retryMin * 2 ** this.attempts);
    this.attempts++;
    this.timer = this.world.after(pause * (0.5 + this.world.random() / 2), () => {
      this.timer = null;
      this.connect();
    });
    this.listener.ended(this.reason);
    this.listener.changed();
  }

  /** @param {object} frame */
  send(frame) {
    this.socket?.send(JSON.stringify(frame));
  }

  /** @param {Subscription} subscription */
  subscribe(subscription) {
    if (JSON.stringify(subscription) === JSON.stringify(this.subscription)) return;
    this.subscription = subscription;
    if (this.socket && this.subscribed) {
      // possibly before the server's hello
      this.awaitingSnapshot = subscription.query !== null;
      this.send({ type: 'subscribe', ...subscription });
    } else {
      this.epoch = ''; // the next connection can't resume the old subscription
      this.awaitingSnapshot = false;
    }
  }

  /**
   * Updates the offset of the clocks. The frame with the smallest difference was transmitted fastest, so
   * it is the most accurate. Old frames are ignored, because clocks drift while a console is open for days.
   * @param {number} difference @param {boolean} anew
   */
  updateOffset(difference, anew) {
    if (anew || this.lastFrame - this.span > clockSpan) {
      this.fastest = [anew ? Infinity : this.fastest[1], Infinity];
      this.span = this.lastFrame;
    }
    this.fastest[1] = Math.min(this.fastest[1], difference);
    this.offset = Math.min(...this.fastest);
  }

  /** @param {Frame} frame */
  receive(frame) {
    this.lastFrame = this.world.now();
    if ('now' in frame) this.updateOffset(this.lastFrame - frame.now, frame.type === 'hello');
    switch (frame.type) {
      case 'hello':
        if (frame.epoch !== this.epoch) this.table = new Table();
        this.epoch = frame.epoch;
        this.node = frame.node;
        this.leader = frame.leader;
        this.state = 'open';
        this.attempts = 0;
        this.listener.changed();
        return;
      case 'snapshot':
        if (frame.part === 1) this.awaitingSnapshot = false;
        if (this.table.snapshot(frame)) this.listener.rows(this.table);
        return;
      case 'delta':
        if (this.awaitingSnapshot) {
          this.table.seq = frame.seq; // of the previous subscription
        } else if (this.table.delta(frame)) {
          this.listener.rows(this.table);
        } else {
          this.send({ type: 'subscribe', ...this.subscription }); // requests a new snapshot
          this.awaitingSnapshot = true;
        }
        return;
      case 'event':
        this.listener.event(frame.event);
        return;
      case 'dropped':
        this.listener.dropped(frame.dropped, frame);
        return;
      case 'stats':
        this.listener.stats(frame.stats);
        return;
      case 'bye':
        this.reason = frame.reason;
    }
  }
}
