// Which lines of the user's code acquire a lock.
//
// A stack trace for each call would add a tenth to the CPU time of a short hold. So in a busy process, most calls take
// theirs only at the first renewal. V8 then lists the functions that await the call.

import { unescape } from 'node:querystring';
import { SECOND, now } from './time';

const MAX_SOURCE = 96; // bytes
const EARLY_PER_SECOND = 10;
const MAX_FILES = 3; // the first is often the application's own wrapper
const MAX_FRAMES = 16;

let earlyLeft = 0;
let refilledAt = -Infinity;

/** Reports whether a call may take its stack trace at once, and counts it. */
export function takeEarlyTurn(): boolean {
  if (Math.abs(now() - refilledAt) >= SECOND) [earlyLeft, refilledAt] = [EARLY_PER_SECOND, now()];
  earlyLeft--;
  return earlyLeft >= 0;
}

export class Source {
  #trace: { stack?: unknown } = {}; // V8 formats the stack only when it is read
  #wake?: (isNeeded: boolean) => void;

  /** Notes who has called a running method or, after `isNeededDuring`, who awaits it. */
  capture(method: (...args: never[]) => unknown): void {
    const limit = Error.stackTraceLimit;
    Reflect.set(Error, 'stackTraceLimit', MAX_FRAMES); // doesn't throw if Error is frozen
    try {
      Error.captureStackTrace(this.#trace, method);
    } catch {
      // The hold is already under way, so its call must not reject.
    }
    Reflect.set(Error, 'stackTraceLimit', limit);
  }

  /** Resolves to true at the first renewal, or to false when the hold has ended without one. */
  isNeededDuring(hold: Promise<unknown>): Promise<boolean> {
    return new Promise((resolve) => {
      this.#wake = resolve;
      const end = () => resolve(false);
      hold.then(end, end);
    });
  }

  /** Returns the text for a renewal, or "" if the line is unknown. */
  async location(): Promise<string> {
    this.#wake?.(true);
    await Promise.resolve(); // the woken call goes first
    const location = describe(this.#frames().filter(isCaller));
    return Buffer.from(location).subarray(-MAX_SOURCE).toString(); // also replaces unpaired surrogates
  }

  #frames(): string[] {
    try {
      return String(this.#trace.stack).split('\n    at');
    } catch {
      return []; // the application's Error.prepareStackTrace has failed
    }
  }
}

/** Reports whether a frame has a line outside Node itself. */
function isCaller(frame: string): boolean {
  return /:\d+:\d+\)?$/.test(frame) && !/[ (]node:/.test(frame);
}

/** Returns a text such as "locking.js:4 from orders.js:42", without the outer calls that don't fit. */
function describe([first = '', ...outer]: string[]): string {
  let text = locationOf(first);
  if (!text) return '';
  const paths = new Set([pathOf(first)]);
  for (const frame of outer) {
    const location = locationOf(frame);
    const isNewFile = location !== '' && !frame.includes('node_modules') && !paths.has(pathOf(frame));
    if (!isNewFile) continue;
    const longer = `${text} from ${location}`;
    const fits = paths.size < MAX_FILES && Buffer.byteLength(longer) <= MAX_SOURCE;
    if (!fits) break;
    paths.add(pathOf(frame));
    text = longer;
  }
  return text;
}

/** Returns a frame's path, from its first slash on. */
function pathOf(frame: string): string {
  return frame.replace(/^[^/\\]*|:\d+:\d+\)?$/g, '');
}

/**
 * Returns a text such as "orders.js:42", or "" for code without a file. It also returns "" for a package that awaits
 * the call, because the user's function has then returned, and the frames beyond belong to unrelated code.
 */
function locationOf(frame: string): string {
  const location = /[/\\]([^/\\]+):(\d+):\d+\)?$/.exec(frame);
  const isForeign = /\(eval at |[ (]data:|^ async .*node_modules/.test(frame);
  if (!location || isForeign) return '';
  const [, file = '', line] = location;
  const name = frame.includes('file://') ? unescape(file.replace(/[?#].*/, '')) : file;
  return `${name}:${line}`;
}
