// The parser of client.json. It passes the cases in internal/clientlib/clientfile/testdata/cases.json.
// No error repeats a value, because each may be a secret.

import { readFileSync, statSync } from 'node:fs';

const MAX_FILE = 1 << 20; // bytes
const ADVICE = 'use the client.json that "ticketing generate" wrote';

export type ClientFile = ReturnType<typeof parseClientFile>;

/** Reads a file in UTF-8, with or without a byte order mark. */
export function readText(path: string): string {
  if (statSync(path).size > MAX_FILE) throw new RangeError(`file too large: the limit is ${MAX_FILE} bytes`);
  const data = readFileSync(path);
  if (data.includes(0)) throw new TypeError(`${path}: the text is not in UTF-8; save it as UTF-8`);
  return new TextDecoder().decode(data);
}

export function trim(text: string): string {
  return text.replace(/^[\s\u200b]+|[\s\u200b]+$/g, '');
}

export function checkedToken(text: string): string {
  const token = trim(text);
  if (/[\p{Cc}\p{Cs}\ufffd]/u.test(token)) throw new TypeError('"token" must be one line of plain text in UTF-8');
  return token;
}

export function parseClientFile(text: string) {
  const fields = parseObject(text);
  const string = (name: string): string => {
    const value = fields[name] ?? '';
    if (typeof value !== 'string') throw new TypeError(`"${name}" must be a string`);
    return value;
  };
  const strings = (name: string): string[] => {
    const value = fields[name] ?? [];
    const isList = Array.isArray(value) && value.every((entry) => typeof entry === 'string');
    if (!isList) throw new TypeError(`"${name}" must be a list of strings`);
    return value.map(trim);
  };

  const { format } = fields;
  const hasFraction = /"format"\s*:\s*\d+[.eE]/.test(text); // JSON.parse turns 1.0 into 1
  if (typeof format !== 'number' || format < 1 || format >= 2 ** 31 || hasFraction) {
    throw new TypeError(`"format" must be a whole number from 1: ${ADVICE}`);
  }
  if (format > 1) throw new TypeError(`format ${format} is too new: upgrade this client, which reads format 1`);
  const tls = fields.tls ?? false;
  if (typeof tls !== 'boolean') throw new TypeError('"tls" must be true or false');

  const file = {
    name: string('name'),
    addresses: strings('addresses'),
    urls: strings('urls'),
    tls,
    server_name: trim(string('server_name')),
    ca: string('ca'),
    token: checkedToken(string('token')),
    cert: string('cert'),
    key: string('key'),
  };
  if (!file.cert !== !file.key) throw new TypeError('"cert" and "key" must be set together');
  const needsTls = file.cert || file.server_name;
  if (needsTls && !file.ca && !tls) throw new TypeError('"cert" and "server_name" need "ca" or "tls"');
  return file;
}

function parseObject(text: string): Record<string, unknown> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new TypeError(`invalid JSON: ${ADVICE}`); // the parser's own message quotes the text
  }
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  if (!isObject) throw new TypeError(`not a JSON object: ${ADVICE}`);
  return value as Record<string, unknown>;
}
