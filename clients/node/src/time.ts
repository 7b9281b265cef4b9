// The clock, timers and signals. All times are milliseconds. No timer here keeps the process alive but keepAlive's.
//
// A test's fake timers replace only setTimeout here. They can neither stop nor advance `now`, by which leases count.

import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';
import { type Signal, onAbort } from './abort';

// When fake timers fire several timeouts at once, the real setImmediate lets each take effect before the next.
const { setImmediate, clearImmediate, setInterval, clearInterval } = timers;

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** Timers stand still while the machine is suspended, so a holder reads the clock at least this often. */
export const TICK = SECOND;

const UPTIME_STEP = 10;
let wallOffset = -Infinity;
let bootOffset = 0;

/**
 * Reads a monotonic clock that also counts while the machine is suspended. On Linux, only the uptime does. Reading it
 * is slow, so that happens only after the wall clock has jumped, as it does when the machine wakes up.
 */
export function now(): number {
  const elapsed = performance.now();
  const offset = Date.now() - elapsed;
  if (process.platform === 'linux' && Math.abs(offset - wallOffset) > UPTIME_STEP) {
    wallOffset = offset;
    bootOffset = Math.max(bootOffset, Math.round(uptime() * SECOND) - performance.now());
  }
  return elapsed + bootOffset;
}

let keptAlive = 0; // promises; they share one timer, which saves CPU time in a busy process
let keepAliveTimer: NodeJS.Timeout | undefined;

/** Keeps the process alive until a promise has settled. */
export function keepAlive<T>(promise: Promise<T>): Promise<T> {
  if (keptAlive === 0) keepAliveTimer = setInterval(() => {}, HOUR);
  keptAlive++;

  // Unlike `finally`, this needs no further promises.
  return promise.then(
    (value) => {
      endKeepAlive();
      return value;
    },
    (error: unknown) => {
      endKeepAlive();
      throw error;
    },
  );
}

function endKeepAlive(): void {
  keptAlive--;
  if (keptAlive === 0) clearInterval(keepAliveTimer);
}

/** Calls back after a time, and returns a function that cancels that. */
export function timer(time: number, callback: () => void): () => void {
  if (time > 2 ** 31 - 1) return () => {}; // Node would call back at once
  const timeout = setTimeout(callback, Math.max(1, time)).unref();
  return () => clearTimeout(timeout);
}

/** Works like `timer`, but data that has arrived in time is read first. */
export function after(time: number, callback: () => void): () => void {
  let immediate: NodeJS.Immediate | undefined;
  const cancelTimer = timer(time, () => (immediate = setImmediate(callback)));
  return () => {
    cancelTimer();
    clearImmediate(immediate);
  };
}

let turnEnd: Promise<void> | undefined;

/** Resolves when the event loop has handled the input that is ready. All callers of one turn resume together. */
export function endOfTurn(): Promise<void> {
  turnEnd ??= new Promise((resolve) => {
    setImmediate(() => {
      turnEnd = undefined;
      resolve();
    });
  });
  return turnEnd;
}

/** Returns the result of a promise, or undefined once the time is up or the signal aborts. */
export function within<T>(time: number, promise: Promise<T>, signal?: Signal): Promise<T | undefined> {
  if (signal?.aborted) return Promise.resolve(undefined);
  if (time === Infinity && !signal) return promise;
  return new Promise((resolve, reject) => {
    const end = (result?: T) => {
      cancelTimer();
      ignoreSignal();
      resolve(result);
    };
    const cancelTimer = after(time, end);
    const ignoreSignal = onAbort(signal, end);
    promise.then(end, (error: unknown) => {
      reject(error);
      end();
    });
  });
}

/** Waits until the time is up or the signal aborts. It never rejects. */
export function sleep(time: number, signal?: Signal): Promise<unknown> {
  return within(time, new Promise(() => {}), signal);
}
