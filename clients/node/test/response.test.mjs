// The parser of HTTP responses.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBatch } from '../dist/reply.js';
import { NotHttpError, parseResponse } from '../dist/response.js';

const crlf = (text) => text.replaceAll('\n', '\r\n');
const OK = 'HTTP/1.1 200 OK\n';
const CHUNKED = `${OK}Transfer-Encoding: chunked\n\n`;

/** Each has the body "{é}". */
const REUSABLE = [
  `${OK}Content-Length: 4\n\n{\xc3\xa9}`,
  `HTTP/1.1 200\ncontent-length:4 \nConnection: keep-alive\n\n{\xc3\xa9}`,
  `HTTP/1.1 100 Continue\n\n${OK}Content-Length: 4\n\n{\xc3\xa9}`,
  `${CHUNKED}2\n{\xc3\n02;name=value\n\xa9}\n0\n\n`,
  `${CHUNKED}4\n{\xc3\xa9}\n0\nTrailer: 1\n\n`,
].map(crlf);

test('a response counts only when its last byte has arrived', () => {
  for (const data of REUSABLE) {
    const { status, text, isReusable } = parseResponse(data, false);
    assert.deepEqual([status, text, isReusable], [200, '{é}', true]);
    for (let length = 0; length < data.length; length++) {
      assert.equal(parseResponse(data.slice(0, length), false), undefined);
      assert.equal(parseResponse(data.slice(0, length), true), undefined);
    }
  }
});

test('a connection is not used again after further bytes, or if the server closes it', () => {
  const last = [
    ...REUSABLE.map((data) => `${data}H`),
    crlf(`${OK}Connection: Close\nContent-Length: 0\n\n`),
    crlf('HTTP/1.0 200 OK\nContent-Length: 0\n\n'),
  ];
  for (const data of last) assert.equal(parseResponse(data, false).isReusable, false);

  const withoutLength = crlf(`${OK}\n{}`);
  assert.equal(parseResponse(withoutLength, false), undefined);
  const { text, isReusable } = parseResponse(withoutLength, true);
  assert.deepEqual([text, isReusable], ['{}', false]);
});

test('status 204 and 304 end with the headers', () => {
  for (const head of ['HTTP/1.1 204 No Content\n\n', 'HTTP/1.1 304 Not Modified\nContent-Length: 4\n\n']) {
    assert.equal(parseResponse(crlf(head), false).text, '');
  }
});

test('a response with an unclear end, or of another protocol, is rejected', () => {
  const invalid = [
    'C\x00',
    'HTTP/1.1 20 OK\n\n',
    `${OK}Content-Length\n\n`,
    `${OK}Content-Length: -1\n\n`,
    `${OK}Content-Length: 1\nContent-Length: 2\n\n{}`,
    `${OK}Content-Length: 5\nTransfer-Encoding: chunked\n\n0\n\n`,
    `${OK}Transfer-Encoding: gzip\n\n`,
    `${CHUNKED}0x2\n{}\n0\n\n`,
    `${CHUNKED}1\n{}\n0\n\n`,
  ];
  for (const data of invalid) assert.throws(() => parseResponse(crlf(data), false), NotHttpError, data);
  assert.throws(() => parseResponse(crlf(OK) + 'x'.repeat(1 << 20), false), /too large/);
});

test('fuzz: a damaged response is rejected, or has one end however it arrives', () => {
  let seed = Number(process.env.SEED) || 1;
  const random = (limit) => {
    seed = (seed * 48271) % (2 ** 31 - 1);
    return seed % limit;
  };
  const pieces = ['', '\r\n', '\r\n\r\n', '0', '1', 'f', ':', ';', ' ', '\xff', ...REUSABLE];
  for (let round = 0; round < 10_000; round++) {
    let data = REUSABLE[random(REUSABLE.length)];
    for (let edits = 1 + random(3); edits > 0; edits--) {
      const position = random(data.length + 1);
      data = data.slice(0, position) + pieces[random(pieces.length)] + data.slice(position + random(3));
    }
    try {
      const early = parseResponse(data.slice(0, random(data.length + 1)), false);
      const whole = parseResponse(data, false);
      if (early) assert.equal(whole.text, early.text);
      if (whole?.isReusable) assert.equal(parseResponse(data.slice(0, -1), false), undefined);
    } catch (error) {
      assert.ok(error instanceof NotHttpError, `${JSON.stringify(data)}: ${error.stack}`);
    }
  }
});

test('whatever a batch gets, only a result with valid_ms in a complete list confirms its entry', () => {
  const confirmation = { valid_ms: 1 };
  const values = [confirmation, null, 7, 'ok', [], {}, { code: 'ok' }, { code: 7 }, { code: 'busy', valid_ms: 1 }];
  const lists = values.flatMap((first) => [first, [first], ...values.map((second) => [first, second])]);
  const entries = [{ key: 'a' }, { key: 'b' }];
  for (const status of [200, 204, 302, 400, 410, 503]) {
    for (const results of lists) {
      const text = JSON.stringify({ results, ...confirmation });
      const reply = parseBatch('renew', entries, { status, headers: new Map(), text }, 0);
      const isComplete = status === 200 && Array.isArray(results) && results.length === entries.length;
      const expected = entries.map((_, i) => isComplete && results[i] === confirmation);
      const confirmed = entries.map((entry) => reply.results?.get(entry).code === 'ok');
      assert.deepEqual([confirmed, reply.code === 'ok'], [expected, expected.includes(true)], `${status} ${text}`);
    }
  }
});
