// Who held the lock when a wait ended.

import type { Body } from './api';
import type { HeldError, PeriodOverError } from './errors';

/** Copies the holder that an answer names, if any, to the error. */
export function withBlocker<E extends HeldError | PeriodOverError>(error: E, body: Body): E {
  if (!body.holder_count) return error;
  error.holder = body.holder ?? '';
  error.heldFor = body.held_ms;
  error.holderCount = body.holder_count;
  if (body.holder_note) error.holderNote = body.holder_note;
  if (body.reserved_ms) error.reservedFor = body.reserved_ms;
  return error;
}

/** Returns the end of a message, with the holder that an answer names, or "". */
export function describeBlocker({ holder, held_ms = 0, holder_count, holder_note, reserved_ms }: Body): string {
  if (!holder_count) return '';
  const who = holder ? quote(holder) : 'a client without a name';
  const others = holder_count > 1 ? `, and is one of ${holder_count} holders` : '';
  const reservation = reserved_ms ? `, and has reserved it for another ${describeAge(reserved_ms)}` : '';
  const note = holder_note ? ` (note: ${quote(holder_note)})` : '';
  return `: ${who} has held it for ${describeAge(held_ms)}${others}${reservation}${note}`;
}

/** Quotes another client's text. JSON alone would keep the characters that reverse a line or steer a terminal. */
export function quote(text: string): string {
  const escape = (character: string) => `\\u{${character.codePointAt(0)?.toString(16)}}`;
  return JSON.stringify(text).replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, escape);
}

export function describeAge(milliseconds: number): string {
  const seconds = Math.floor(milliseconds / 1000);
  const minutes = Math.floor(seconds / 60);
  if (seconds === 0) return `${milliseconds}ms`;
  if (minutes === 0) return `${(milliseconds / 1000).toFixed(1)}s`;
  return minutes < 60 ? `${minutes}m${seconds % 60}s` : `${Math.floor(minutes / 60)}h${minutes % 60}m`;
}
