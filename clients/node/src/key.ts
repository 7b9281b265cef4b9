// Which keys are valid, and the key for any other name (docs/internals/CLIENT.md, "Names and keys").

import { createHash } from 'node:crypto';

const MAX_KEY = 128; // bytes
const DIGEST_LENGTH = 32; // hexadecimal digits
const MAX_START = MAX_KEY - DIGEST_LENGTH - 1; // bytes
const LONE_SURROGATE = /(\p{Cs})/u;

function isKey(key: unknown): boolean {
  return typeof key === 'string' && /^[^ \r\n\p{Cs}]+$/u.test(key) && Buffer.byteLength(key) <= MAX_KEY;
}

export function checkKey(key: string): void {
  if (isKey(key)) return;
  const advice = `use 1 to ${MAX_KEY} bytes without spaces or line breaks, or convert the name with keyFor`;
  throw new TypeError(`invalid key ${JSON.stringify(key)}: ${advice}`);
}

/**
 * Turns any name, such as "Nightly report", into a valid key. A key has 1 to 128 bytes without spaces or line breaks.
 *
 * A name that is already a valid key is returned unchanged. Any other name is shortened and gets a hash as a suffix.
 * The libraries for the other languages return the same key for the same name.
 */
export function keyFor(name: string): string {
  if (typeof name !== 'string') throw new TypeError('invalid name: its type must be string');
  if (isKey(name)) return name;
  const digest = createHash('sha256').update(encode(name)).digest('hex');
  return `${readableStart(name)}~${digest.slice(0, DIGEST_LENGTH)}`;
}

/** Returns the whole characters within the first MAX_START bytes, with "_" for those that a key can't contain. */
function readableStart(name: string): string {
  let start = '';
  let bytes = 0;
  for (const character of name) {
    bytes += Buffer.byteLength(character);
    if (bytes > MAX_START) break;
    if (!LONE_SURROGATE.test(character)) start += character;
  }
  return start.replace(/[ \r\n]/g, '_');
}

/** Encodes UTF-8. Buffer alone replaces every lone surrogate with U+FFFD, so different names would get one key. */
function encode(name: string): Buffer {
  const encodePart = (part: string) => {
    if (!LONE_SURROGATE.test(part)) return Buffer.from(part);
    const unit = part.charCodeAt(0);
    return Buffer.of(0xe0 | (unit >> 12), 0x80 | ((unit >> 6) & 0x3f), 0x80 | (unit & 0x3f));
  };
  return Buffer.concat(name.split(LONE_SURROGATE).map(encodePart));
}
