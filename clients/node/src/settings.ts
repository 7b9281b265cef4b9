// URLs, the client token and TLS: from a client file or from separate settings, never both (docs/internals/CLIENT.md).

import { X509Certificate } from 'node:crypto';
import { statSync } from 'node:fs';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { type ConnectionOptions, checkServerIdentity, createSecureContext } from 'node:tls';
import { type ClientFile, checkedToken, parseClientFile, readText, trim } from './client-file';
import { messageOf } from './errors';
import { filesOfOtherServers } from './installed';

/** The options that say which servers to use and how to authenticate. */
export interface ConnectOptions {
  /**
   * The path of a client file (`client.json`), which has the servers' URLs, their CA certificate and a client token.
   * You can't combine it with the other connection options. Unless you pass `urls`, the default is the environment
   * variable TICKETING_CLIENT_FILE.
   */
  clientFile?: string;
  /**
   * The URL of one server's HTTP API, such as "https://locks.example:5227", or the URLs of the nodes of one cluster.
   * The default is the environment variable TICKETING_URL, or else a server on this machine, unless a client file for
   * another server is installed.
   */
  urls?: string | readonly string[];
  /** The client token, the secret that lets a program acquire locks. The default is the variable TICKETING_TOKEN. */
  token?: string;
  /**
   * The path of a file that contains the client token. You can replace the file while the program runs. The default is
   * the environment variable TICKETING_TOKEN_FILE.
   */
  tokenFile?: string;
  /** The path of a PEM file with the CA certificates to trust. The default is the variable TICKETING_CA. */
  ca?: string;
  /** The path of a PEM file with the client's certificate. The default is the variable TICKETING_CLIENT_CERT. */
  clientCert?: string;
  /** The path of a PEM file with that certificate's private key. The default is the variable TICKETING_CLIENT_KEY. */
  clientKey?: string;
}

const DEFAULT_ADDRESS = '127.0.0.1:5227';

const VARIABLES = {
  urls: 'TICKETING_URL',
  token: 'TICKETING_TOKEN',
  tokenFile: 'TICKETING_TOKEN_FILE',
  ca: 'TICKETING_CA',
  clientCert: 'TICKETING_CLIENT_CERT',
  clientKey: 'TICKETING_CLIENT_KEY',
} as const;

export const SEPARATE_OPTIONS = Object.keys(VARIABLES) as (keyof typeof VARIABLES)[];

type Content = Omit<ClientFile, 'name' | 'addresses'>;

/** One valid version of the settings. */
export interface Version {
  urls: string[];
  ca: string;
  token: string;
  tls: ConnectionOptions;
}

export function variable(name: string): string {
  return trim(process.env[name] ?? '');
}

/** Returns OTEL_SERVICE_NAME as one word, or "" if it isn't usable. */
export function serviceName(): string {
  const name = variable('OTEL_SERVICE_NAME');
  const isUsable = /^(?!unknown_service)[A-Za-z0-9][A-Za-z0-9._:/@ -]{0,63}$/.test(name);
  return isUsable ? name.replaceAll(' ', '-') : '';
}

/** The settings, which follow their files. */
export class Settings {
  /** The last valid version. */
  newest: Version;
  /** Why the files are invalid at the moment, or "". */
  problem = '';
  /** What messages call the settings. */
  readonly name: string;
  readonly #files: string[];
  readonly #read: () => Content;
  #stamp: string;
  #content = '';

  constructor(options: ConnectOptions) {
    const path = chosenClientFile(options);
    const source = path ? fromClientFile(checkedPath('clientFile', path)) : fromSeparateSettings(options);
    this.name = source.name;
    this.#files = source.files;
    this.#read = source.read;
    this.#stamp = stampOf(this.#files);
    try {
      this.newest = this.#load();
    } catch (error) {
      throw new TypeError(`${this.name}: ${messageOf(error)}`);
    }
  }

  /** Reads the files again if they have changed. While one is missing or invalid, the last version stays. */
  reload(): void {
    try {
      const stamp = stampOf(this.#files);
      if (stamp === this.#stamp) return;
      this.newest = this.#load();
      this.#stamp = stamp;
      this.problem = '';
    } catch (error) {
      this.problem = messageOf(error);
    }
  }

  #load(): Version {
    const content = this.#read();
    const text = JSON.stringify(content);
    const version = text === this.#content ? this.newest : versionOf(content);
    this.#content = text;
    return version;
  }
}

function stampOf(files: string[]): string {
  const stats = files.map((file) => statSync(file, { throwIfNoEntry: false }));
  return stats.map((stat) => [stat?.ino, stat?.size, stat?.ctimeMs]).join();
}

function chosenClientFile(options: ConnectOptions): string {
  const others: string[] = SEPARATE_OPTIONS.filter((name) => options[name] !== undefined);
  let [source, path] = ['clientFile', options.clientFile ?? ''];
  if (!path && options.urls === undefined) {
    source = 'TICKETING_CLIENT_FILE';
    path = variable(source);
    others.push(...[...Object.values(VARIABLES), 'TICKETING_ADDR'].filter(variable));
  }
  if (path && others.length > 0) {
    const reason = 'the client file has the URLs, the CA and the token; remove one of the two';
    throw new TypeError(`${source} and ${others[0]} cannot be used together: ${reason}`);
  }
  return path;
}

/** Node's own TLS options take a file's content. An error about such a "path" would repeat the key or the token. */
function checkedPath(name: string, path: string): string {
  const isContent = /^\s*\{\s*"|-----BEGIN|\n/.test(path);
  if (isContent) throw new TypeError(`invalid ${name}: give the path of the file, not its content`);
  return resolve(path);
}

function fromClientFile(path: string) {
  const read = (): Content => {
    const file = parseClientFile(readText(path));
    if (file.urls.length > 0) return file;
    throw new TypeError('no "urls": Node needs the HTTP API; set http = true in cluster.toml, and render again');
  };
  return { name: `the client file ${path}`, files: [path], read };
}

/** Reports whether the default may be the wrong server, as after `{ urls: process.env.UNSET }`. */
function triesToNameServer(options: ConnectOptions): boolean {
  const isPlain = Object.prototype.toString.call(options) === '[object Object]'; // not a URL or a promise
  const hasVariable = Boolean(variable(VARIABLES.urls) || variable('TICKETING_ADDR'));
  return !isPlain || hasVariable || 'urls' in options || 'clientFile' in options;
}

function defaultAddress(): string {
  const files = filesOfOtherServers();
  if (files.length === 0) return DEFAULT_ADDRESS;
  const other = `TICKETING_CLIENT_FILE=${files.join(' or ')} to use that server`;
  const local = `TICKETING_URL=http://${DEFAULT_ADDRESS} to use the one on this machine`;
  throw new TypeError(
    `no server is named, and a client file for another server is installed: set ${other}, or ${local}`,
  );
}

function fromSeparateSettings(options: ConnectOptions) {
  const setting = (name: keyof typeof VARIABLES) => String(options[name] ?? variable(VARIABLES[name]));
  const pathOf = (name: keyof typeof VARIABLES) => setting(name) && checkedPath(name, setting(name));
  const textOf = (path: string) => path && readText(path);

  const urls = setting('urls').split(',').map(trim).filter(Boolean);
  if (!triesToNameServer(options)) urls.push(defaultAddress());
  if (urls.length === 0) throw new TypeError('no server: set TICKETING_CLIENT_FILE or TICKETING_URL, or pass urls');
  if (options.token && options.tokenFile) throw new TypeError('pass either token or tokenFile');
  const token = setting('token');
  const tokenFile = options.token === undefined ? pathOf('tokenFile') : '';
  const [ca, cert, key] = [pathOf('ca'), pathOf('clientCert'), pathOf('clientKey')];

  const read = (): Content => {
    const pem = { ca: textOf(ca), cert: textOf(cert), key: textOf(key || cert) };
    const content = { urls, ...pem, token: checkedToken(tokenFile ? readText(tokenFile) : token) };
    if (tokenFile && !content.token) throw new TypeError(`${tokenFile} has no client token`);
    if (ca && !content.ca) throw new TypeError(`${ca} has no certificate`);
    return { ...content, tls: Boolean(cert), server_name: '' };
  };
  return { name: 'the configuration', files: [tokenFile, ca, cert, key].filter(Boolean), read };
}

function versionOf(content: Content): Version {
  const { ca, cert, key, token, server_name: name } = content;
  const urls = [...new Set(content.urls.map((url) => checkedUrl(url, content)))];
  if (ca && !ca.includes('-----BEGIN CERTIFICATE-----')) throw new TypeError('the CA is not a certificate in PEM');
  warnOfDamagedCa(ca);

  const tls: ConnectionOptions = { rejectUnauthorized: true }; // whatever NODE_TLS_REJECT_UNAUTHORIZED says
  const trust = ca && { ca, allowPartialTrustChain: true }; // the CA may be an intermediate one
  const context = { ...trust, ...(cert && { cert, key }) };
  if (ca || cert) tls.secureContext = createSecureContext(context);
  Object.assign(tls, context); // Bun ignores secureContext
  if (name) tls.checkServerIdentity = (_, certificate) => checkServerIdentity(name, certificate);
  if (name && !isIP(name)) tls.servername = name;
  return { urls, ca, token, tls };
}

/** Node silently skips a certificate that it can't read, and may skip those after it. */
function warnOfDamagedCa(ca: string): void {
  const parts = ca.split(/^(?=[^#\n]*BEGIN CERTIFICATE)|(?<=^[^#\n]*END CERTIFICATE.*\r?\n)/m);
  const blocks = parts.filter((part) => /^[^#\n]*(BEGIN|END) CERTIFICATE/m.test(part));
  for (const [i, block] of blocks.entries()) {
    try {
      new X509Certificate(block);
    } catch {
      process.emitWarning(`ticketing: certificate ${i + 1} of the CA is ignored: copy it again, without indentation`);
    }
  }
}

function checkedUrl(text: string, content: Content): string {
  if (/[@?#]/.test(text)) throw new TypeError('invalid URL: remove the user, password and query');
  const needsTls = Boolean(content.ca || content.tls);
  const full = /^[^/]+:\d+$/.test(text) ? `${needsTls ? 'https' : 'http'}://${text}` : text;
  if (!/^https?:\/\//.test(full) || !URL.canParse(full)) {
    throw new TypeError(`invalid URL "${text}": use a form such as https://locks.example:5227`);
  }
  const url = new URL(full);
  const isLoopback = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/.test(url.hostname);
  const exposesToken = content.token !== '' && !isLoopback;
  if (url.protocol === 'http:' && (needsTls || exposesToken)) {
    throw new TypeError(`invalid URL "${text}": use https:// with a CA, and with a client token except on localhost`);
  }
  return url.href.replace(/\/+$/, '');
}
