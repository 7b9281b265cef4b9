// How the modes of a lock are named. No side effects.
import { count } from './format.js';

/** The slots of a shared lock. */
export const unlimited = 2 ** 32 - 1;

/** @param {number} [slots] */
export function modeOf(slots) {
  if (!slots) return 'exclusive';
  return slots === unlimited ? 'shared' : `1 of ${count(slots)} slots`;
}

/**
 * Explains why a waiter of a key with shared grants doesn't get in.
 * @param {{position: number, slots?: number}} waiter @param {{holders?: number, slots?: number}} row
 */
export function obstacle({ position, slots = 1 }, { holders = 0, slots: limit = 1 }) {
  if (holders === 0) return '';
  if (slots === 1) return 'all holders must release first';
  if (holders >= limit) return `all ${count(limit)} slots are taken`;
  if (holders >= slots) return `it needs fewer than ${count(slots)} holders`;
  return position > 1 ? 'a slot is free, but earlier waiters go first' : '';
}
