// Fake sockets and fake time for a real client.

import { EventEmitter } from 'node:events';
import net from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Locks } from 'ticketing-locks';

export const NEVER = 1e9;
export const STEP = 50;
export const LEASE = 15_000;
export const RENEWAL_DUE = 4250; // after the grant
export const LEASE_END = 14_250; // the same

export const ONE_URL = ['http://a.invalid'];
export const THREE_URLS = ['http://a.invalid', 'http://b.invalid', 'http://c.invalid'];

/** The reply that closes the connection instead. */
export const RESET = { isReset: true };
export const NO_LEADER = { status: 503, body: { code: 'no_leader', message: 'no leader' } };
export const NOT_CURRENT = { code: 'not_current', message: 'not held' };

export const confirm = ({ lease }) => ({ valid_ms: parseInt(lease, 10) });

function succeed(request) {
  const resultOf = (entry) => ({ token: '1', ...confirm(entry), released: true });
  if (request.locks) return { body: { results: request.locks.map(resultOf) } };
  return { body: { ...resultOf(request), ready: true, holders: [], version: '1' } };
}

export class Network {
  #timers = new Set();
  clock = 0;
  sockets = [];
  requests = [];
  errors = [];
  warnings = [];
  /** Returns how long a new connection needs. */
  handshakeTime = () => 0;
  /** Returns how long the answer to a request needs. */
  answerTime = () => 0;
  /** Returns the status, headers and body for a request, or nothing for a success. */
  reply = () => undefined;

  constructor(t, urls = ONE_URL) {
    // Node's own mocks are too slow for this many timers and calls.
    for (const [object, name, fake] of [
      [performance, 'now', () => this.clock],
      [Date, 'now', () => this.clock],
      [Math, 'random', () => 0.5],
      [globalThis, 'setTimeout', (callback, time) => this.#setTimeout(callback, time)],
      [globalThis, 'clearTimeout', (timer) => this.#timers.delete(timer)],
      [net, 'connect', (options) => this.#connect(options)],
    ]) {
      const real = object[name];
      object[name] = fake;
      t.after(() => (object[name] = real));
    }
    const logger = { warn: (text) => this.warnings.push(text), error: (text) => this.errors.push(text) };
    this.locks = new Locks({ urls, name: 'test', logger });
  }

  get renewals() {
    return this.sent('renew');
  }

  sent(operation) {
    return this.requests.filter((request) => request.operation === operation);
  }

  #setTimeout(callback, time) {
    const timer = { due: this.clock + time, callback, unref: () => timer };
    this.#timers.add(timer);
    return timer;
  }

  #connect({ host }) {
    const socket = Object.assign(new EventEmitter(), { host, opened: this.clock, unref() {}, setNoDelay() {} });
    socket.destroy = () => (socket.isClosed = true);
    socket.write = (text) => this.#serve(socket, text);
    this.sockets.push(socket);
    later(this.handshakeTime(socket), () => socket.emit('connect'));
    return socket;
  }

  #serve(socket, text) {
    const [head, json] = text.split('\r\n\r\n');
    const [first, ...lines] = head.split('\r\n');
    const headers = Object.fromEntries(lines.map((line) => line.split(': ')));
    const operation = /v1\/(\w+)/.exec(first)[1];
    const request = { ...JSON.parse(json || '{}'), operation, headers, socket, host: socket.host, sent: this.clock };
    request.keys = request.locks?.map(({ key }) => key) ?? [request.key];
    this.requests.push(request);

    const { status = 200, header = '', body, isReset } = this.reply(request) ?? succeed(request);
    const content = Buffer.from(JSON.stringify(body ?? ''));
    const isLast = status === 503 && !headers['Ticketing-Keep-Alive'];
    const extra = [header, isLast && 'Connection: close'].filter(Boolean);
    const start = [`HTTP/1.1 ${status} -`, ...extra, `Content-Length: ${content.length}`, '', ''].join('\r\n');
    const response = Buffer.concat([Buffer.from(start), content]);
    later(this.answerTime(request), () => socket.emit(isReset ? 'close' : 'data', response));
  }

  /** Acquires handles one after the other, with a pause after each tenth. Without one, all are due together. */
  async acquire(count, { pause = 0, prefix = 'k', ...options } = {}) {
    const handles = [];
    while (handles.length < count) {
      handles.push(await this.locks.acquire(`${prefix}${handles.length}`, { maximum: Infinity, ...options }));
      if (handles.length % 10 === 0) await this.pass(pause);
    }
    return handles;
  }

  /** Starts jobs, which need a request each. They keep the process alive until `finish` has let them succeed. */
  burst(count) {
    let left = count;
    for (let i = 0; i < count; i++) void this.locks.hold(`other${i}`, { job: true }, () => {}).then(() => left--);
    const finish = async () => {
      this.handshakeTime = this.answerTime = () => 0;
      this.reply = () => undefined;
      while (left > 0) await this.pass(STEP);
    };
    return { finish };
  }

  /** Lets time pass. The event loop is blocked during each step. */
  async pass(time, step = STEP) {
    for (const end = this.clock + time; this.clock < end;) {
      this.clock += step;
      for (const timer of this.#timers) {
        if (timer.due > this.clock) continue;
        this.#timers.delete(timer);
        timer.callback();
      }
      await nextTurn();
      await nextTurn();
    }
  }

  /** Lets time pass until a promise has settled. */
  async run(promise) {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    await nextTurn();
    while (!isSettled) await this.pass(STEP);
    return promise;
  }
}

function later(time, callback) {
  if (time > 0) setTimeout(callback, time);
  else queueMicrotask(callback);
}
