import test from 'node:test';
import assert from 'node:assert/strict';
import { lastLine, outputParts } from '../static/js/output-text.js';

const shown = (output) =>
  outputParts(output)
    .map((part) => (part.escape ? `«${part.text}»` : part.text))
    .join('');

test('output keeps its lines, its tabs and its markup as text', () => {
  assert.equal(shown('  a\tb\r\n\n<b>c</b> 日本\n\n'), '  a\tb\n\n<b>c</b> 日本');
});

test('colours are dropped, and other control characters are escaped', () => {
  assert.equal(shown('\x1b[1;31mERROR\x1b[0m: no table'), 'ERROR: no table');
  assert.equal(shown('10%\r90%\x1b[2J\0\u202egnp'), '10%«\\r»90%«\\x1b»[2J«\\x00\\u{202e}»gnp');
});

test('the last line is the last one with text, also after a progress bar', () => {
  assert.equal(lastLine('loading\n10%\r\x1b[31m  no such table\x1b[0m\r\n\x1b[0m\n \n'), 'no such table');
  assert.equal(lastLine('\n'), '');
});
