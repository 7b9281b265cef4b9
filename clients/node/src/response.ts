// Reads an HTTP/1.1 response. It does no I/O.

const MAX_RESPONSE = 1 << 20; // bytes
const VERSION = 'HTTP/1.';
const STATUS_LINE = /^HTTP\/1\.[01] [1-5]\d\d( |$)/;
const WITHOUT_BODY = [204, 304];
const LINE_END = '\r\n';
const BLANK_LINE = '\r\n\r\n';

export interface Response {
  status: number;
  /** By their names in lower case. The values of a repeated header are joined with commas. */
  headers: Map<string, string>;
  text: string;
  /** The connection can carry another request. */
  isReusable: boolean;
}

/** The other side doesn't speak HTTP. */
export class NotHttpError extends Error {}

/** A body in Latin-1, and the position after it. */
interface Content {
  bytes: string;
  end: number;
}

/** Parses all bytes since the request, given in Latin-1. It returns undefined while the response is incomplete. */
export function parseResponse(data: string, isClosed: boolean): Response | undefined {
  if (data.length > MAX_RESPONSE) throw new Error('the answer is too large: check the URL and any proxy');
  for (let start = 0; ;) {
    if (!VERSION.startsWith(data.slice(start, start + VERSION.length))) throw new NotHttpError('invalid status line');
    const headEnd = data.indexOf(BLANK_LINE, start);
    if (headEnd < 0) return undefined;
    const [statusLine = '', ...lines] = data.slice(start, headEnd).split(LINE_END);
    if (!STATUS_LINE.test(statusLine)) throw new NotHttpError('invalid status line');
    const status = Number(statusLine.slice(9, 12));
    start = headEnd + BLANK_LINE.length;
    if (status < 200) continue; // the real response follows

    const headers = parseHeaders(lines);
    const hasBody = !WITHOUT_BODY.includes(status);
    const content = hasBody ? readContent(data, start, headers, isClosed) : { bytes: '', end: start };
    if (!content) return undefined;

    // Bytes after the response would be taken for the answer to the next request.
    const endsCleanly = content.end === data.length && !isClosed;
    const staysOpen = statusLine.startsWith('HTTP/1.1') && !/close/i.test(headers.get('connection') ?? '');
    return { status, headers, text: decode(content.bytes), isReusable: endsCleanly && staysOpen };
  }
}

function parseHeaders(lines: string[]): Map<string, string> {
  const headers = new Map<string, string>();
  for (const line of lines) {
    const colon = line.indexOf(':');
    if (colon < 1) throw new NotHttpError('invalid header');
    const name = line.slice(0, colon).toLowerCase();
    const value = line.slice(colon + 1).trim();
    const earlier = headers.get(name);
    headers.set(name, earlier === undefined ? value : `${earlier}, ${value}`);
  }
  return headers;
}

function readContent(data: string, start: number, headers: Map<string, string>, isClosed: boolean) {
  const encoding = headers.get('transfer-encoding');
  const length = headers.get('content-length');
  if (encoding !== undefined) {
    if (encoding.toLowerCase() !== 'chunked' || length !== undefined) throw new NotHttpError('invalid encoding');
    return readChunks(data, start);
  }
  if (length === undefined) return isClosed ? { bytes: data.slice(start), end: data.length } : undefined;

  if (!/^\d+$/.test(length)) throw new NotHttpError('invalid length');
  const end = start + Number(length);
  return end <= data.length ? { bytes: data.slice(start, end), end } : undefined;
}

function readChunks(data: string, start: number): Content | undefined {
  let bytes = '';
  for (let position = start; ;) {
    const sizeEnd = data.indexOf(LINE_END, position);
    if (sizeEnd < 0) return undefined;
    const sizeLine = data.slice(position, sizeEnd);
    if (!/^[0-9a-f]+[ \t]*(;|$)/i.test(sizeLine)) throw new NotHttpError('invalid chunk size');
    const size = parseInt(sizeLine, 16);
    if (size === 0) {
      const trailersEnd = data.indexOf(BLANK_LINE, sizeEnd);
      return trailersEnd < 0 ? undefined : { bytes, end: trailersEnd + BLANK_LINE.length };
    }

    const chunkStart = sizeEnd + LINE_END.length;
    const chunkEnd = chunkStart + size;
    position = chunkEnd + LINE_END.length;
    if (position > data.length) return undefined;
    if (!data.startsWith(LINE_END, chunkEnd)) throw new NotHttpError('invalid chunk');
    bytes += data.slice(chunkStart, chunkEnd);
  }
}

function decode(bytes: string): string {
  return /[\x80-\xff]/.test(bytes) ? Buffer.from(bytes, 'latin1').toString() : bytes;
}
