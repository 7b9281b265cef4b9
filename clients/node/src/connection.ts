import * as dns from 'node:dns';
import * as net from 'node:net';
import * as tls from 'node:tls';
import { type Response, parseResponse } from './response';
import { IS_NODE } from './runtime';
import { after } from './time';

/** The codes of a failed check of a certificate. Deno doesn't set authorizationError for them. */
const UNTRUSTED = /^(CERT_|UNABLE_TO_)|SELF_SIGNED/;

/** All sockets read into this buffer, because each copies its bytes out at once. */
const READ_BUFFER = Buffer.alloc(16 * 1024);

/** The server's certificate has failed its check. */
export class UntrustedError extends Error {
  constructor(override readonly cause: Error) {
    super(cause.message);
  }
}

/** What a connection tells its pool. */
export interface Owner {
  /** It can carry a request: for the first time, or again. */
  onFree(connection: Connection): void;
  /** It has ended, for whatever reason. This is its last call. */
  onClose(connection: Connection, error: Error): void;
}

/**
 * One socket, which carries one request at a time, and doesn't keep the process alive.
 *
 * It doesn't use node:http, which needs more processor time than the rest of a hold, and ends a handshake together with
 * its request. A response belongs to the last request, because anything but one whole response closes the connection.
 */
export class Connection {
  readonly #socket: net.Socket;
  readonly #owner: Owner;
  #received = '';
  #onResult?: (result: Response | Error) => void;
  #isLookingUp: boolean;
  #hasDialLimit = false;
  #isClosed = false;

  constructor(url: URL, options: tls.ConnectionOptions, owner: Owner, rotation: number) {
    const isSecure = url.protocol === 'https:';
    const host = url.hostname.replace(/^\[|\]$/g, '');
    const port = Number(url.port) || (isSecure ? 443 : 80);
    const reading = readDirectly((bytes) => this.#read(bytes, false));
    const common = { ...reading, ...rotateAddresses(rotation) };
    const socket = isSecure
      ? connectTls(host, port, { ...options, ...common })
      : net.connect({ host, port, ...common });
    this.#socket = socket;
    this.#owner = owner;
    this.#isLookingUp = !net.isIP(host);

    socket.unref();
    socket.once('lookup', () => (this.#isLookingUp = false));
    socket.once('connect', () => socket.unref()); // Node forgets that when it tries the host's next address
    socket.once(isSecure ? 'secureConnect' : 'connect', () => {
      if (this.#isClosed) return;
      const mismatch = isSecure && checkName(socket as tls.TLSSocket, host, options);
      if (mismatch) return this.close(new UntrustedError(mismatch));
      socket.setNoDelay(true);
      owner.onFree(this);
    });
    socket.on('data', (chunk: Buffer) => this.#read(chunk.toString('latin1'), false)); // see readDirectly
    socket.on('end', () => this.#read('', true));
    socket.on('close', () => this.close());
    socket.on('error', (error: NodeJS.ErrnoException) => {
      const isUntrusted = (socket as tls.TLSSocket).authorizationError || UNTRUSTED.test(error.code ?? '');
      this.close(isUntrusted ? new UntrustedError(error) : error);
    });
  }

  /**
   * Closes the connection unless the host accepts it within a time, because Node keeps the process alive until then.
   * The time starts after the name lookup, which Node can't cancel anyway.
   */
  limitDial(time: number): void {
    if (this.#hasDialLimit) return;
    this.#hasDialLimit = true;
    const closeIfDialing = () => {
      if (this.#socket.connecting) this.close(new Error('the host does not accept the connection'));
    };
    const startTimer = () => after(time, closeIfDialing);
    if (this.#isLookingUp) this.#socket.once('lookup', startTimer);
    else if (this.#socket.connecting) startTimer();
  }

  /** Sends a request on a free connection, and calls back once. */
  send(request: string, onResult: (result: Response | Error) => void): void {
    this.#onResult = onResult;
    this.#socket.write(request);
  }

  /** Whether a part of the response has arrived, such as "100 Continue". */
  get hasInput(): boolean {
    return this.#received !== '';
  }

  /** Ends the connection, and its request with the error. */
  close(error?: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket.destroy();
    const reason = error ?? new Error('the connection was closed');
    this.#owner.onClose(this, reason);
    this.#finish(reason);
  }

  #read(bytes: string, isEnd: boolean): void {
    if (!this.#onResult) return this.close();
    this.#received += bytes;
    let response: Response | undefined;
    try {
      response = parseResponse(this.#received, isEnd);
    } catch (error) {
      return this.close(error as Error);
    }

    if (response) this.#finish(response);
    if (response?.isReusable) this.#owner.onFree(this);
    else if (response || isEnd) this.close();
  }

  #finish(result: Response | Error): void {
    const onResult = this.#onResult;
    this.#onResult = undefined;
    this.#received = '';
    onResult?.(result);
  }
}

/**
 * Returns the option with which a socket passes its input straight to a function, in Latin-1. That needs less CPU time
 * than a stream. Bun and Deno imitate Node's sockets, so they get no such option, and emit the usual `data` events.
 */
function readDirectly(onBytes: (bytes: string) => void): { onread?: net.OnReadOpts } {
  const callback = (length: number) => {
    onBytes(READ_BUFFER.toString('latin1', 0, length));
    return true;
  };
  return IS_NODE ? { onread: { buffer: READ_BUFFER, callback } } : {};
}

/** Returns the option that rotates the addresses of a host name. Node tries them in order, until one accepts. */
function rotateAddresses(rotation: number): { lookup?: net.LookupFunction } {
  const lookup: net.LookupFunction = (host, options, callback) => {
    dns.lookup(host, options, (error, found, family) => {
      if (!Array.isArray(found)) return callback(error, found, family);
      const first = rotation % found.length;
      callback(error, [...found.slice(first), ...found.slice(0, first)]);
    });
  };
  return IS_NODE ? { lookup } : {};
}

/** It leaves the certificate's name to checkName, because Bun 1.3 checks no name beside a secureContext. */
function connectTls(host: string, port: number, options: tls.ConnectionOptions): tls.TLSSocket {
  const servername = net.isIP(host) ? undefined : host;
  return tls.connect({ host, port, servername, ...options, checkServerIdentity: () => undefined });
}

/** Returns an error if the server's certificate is for another name. */
function checkName(socket: tls.TLSSocket, host: string, options: tls.ConnectionOptions): Error | undefined {
  const check = options.checkServerIdentity ?? tls.checkServerIdentity;
  return check(host, socket.getPeerCertificate());
}
