// Prepares the output of a run for display. No side effects.
import { keyParts } from './format.js';

// eslint-disable-next-line no-control-regex -- a terminal's code for a colour begins with the character ESC
const colours = /\x1b\[[\d;]*m/g;

/**
 * Splits output into plain and escaped parts. It keeps line breaks and tabs, and drops colours and the
 * white space at the end. All other control characters are escaped, as in keys.
 * @param {string} output
 */
export function outputParts(output) {
  const plain = output.replaceAll(colours, '').replaceAll('\r\n', '\n').trimEnd();
  return plain.split(/([\n\t]+)/).flatMap((text, i) => (i % 2 ? { text, escape: false } : keyParts(text)));
}

/** Returns the last line that has text. A progress bar ends its lines with a carriage return. @param {string} output */
export function lastLine(output) {
  const lines = output.replaceAll(colours, '').split(/[\r\n]/);
  return lines.findLast((line) => line.trim())?.trim() ?? '';
}
