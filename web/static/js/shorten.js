// Shortens keys and client names, and keeps the parts that tell similar ones apart.

/** Many keys have the same prefix, so this many characters stay at the end. */
const keyEnd = 10;
/** The pods of a Kubernetes deployment differ only in this many characters at the end. */
const hostEnd = 5;
/** The share of a client's name that its host may take from its program. */
const hostShare = 0.6;

/** @param {string} text */
const lengthOf = (text) => [...text].length;

/** @param {string} text @param {number} length of the result, at most @param {number} end characters to keep at the end */
function omitMiddle(text, length, end) {
  const letters = [...text];
  if (letters.length <= length) return text;
  const kept = Math.max(0, length - 1);
  const tail = Math.min(end, kept);
  return [...letters.slice(0, kept - tail), '…', ...letters.slice(letters.length - tail)].join('');
}

/** @param {string} key @param {number} length of the result in characters, at most */
export function shortKey(key, length) {
  return omitMiddle(key, length, Math.min(keyEnd, Math.ceil(length / 2)));
}

/**
 * Shortens a name of the form "HOST PROGRAM[PID]". The host's domain is omitted first.
 * @param {string} name @param {number} length of the result in characters, at most
 */
export function shortName(name, length) {
  const [, label, domain, program] = name.match(/^(\S+?)(\.[a-z]\S*)? (.+)$/i) ?? [];
  if (!label || !program || lengthOf(name) <= length) return shortKey(name, length);

  const mark = domain ? '…' : '';
  const hostLength = Math.max(length - 1 - lengthOf(program), Math.floor(length * hostShare));
  const host = omitMiddle(label, hostLength - mark.length, hostEnd) + mark;
  const programLength = length - 1 - lengthOf(host);
  const pid = program.match(/\[\d+\]$/)?.[0] ?? '';
  const hasRoomForPid = programLength > 2 * pid.length;
  return `${host} ${omitMiddle(program, programLength, hasRoomForPid ? pid.length : 0)}`;
}
