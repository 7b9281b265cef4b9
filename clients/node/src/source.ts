// Which line of the user's code acquires a lock.

import { unescape } from 'node:querystring';
import type { Headers } from './api';

const MAX_SOURCE = 96; // bytes

/** One stack frame. V8 formats it only when `stack` is read, which a hold without a renewal never does. */
export interface Source {
  stack?: unknown;
}

/** Returns the caller of a method that is running. */
export function callerOf(method: (...args: never[]) => unknown): Source {
  const source = {};
  const limit = Error.stackTraceLimit;
  try {
    Error.stackTraceLimit = 1;
  } catch {
    return source; // Error is frozen, and a whole stack would cost too much
  }
  Error.captureStackTrace(source, method);
  Error.stackTraceLimit = limit;
  return source;
}

/** Returns the header for a renewal, or none if the caller has no file. */
export function sourceHeaders(source: Source): Headers {
  const frame = frameOf(source);
  const location = /[/\\]([^/\\]+):(\d+):\d+\)?$/.exec(frame);
  if (!location || /[ (]node:/.test(frame)) return {};
  const [, file = '', line] = location;
  const name = frame.includes('file://') ? unescape(file.replace(/[?#].*/, '')) : file;
  const wellFormed = Buffer.from(`${name}:${line}`).subarray(-MAX_SOURCE).toString();
  return { 'Ticketing-Source': encodeURIComponent(wellFormed) };
}

function frameOf(source: Source): string {
  try {
    return String(source.stack);
  } catch {
    return ''; // the application's Error.prepareStackTrace has failed
  }
}
