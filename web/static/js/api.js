// Requests to the server, except for the feed.
import { keepSecret, readSecret } from './signin/secret.js';

/** The error of a failed request, with the server's message and hint. */
export class Problem extends Error {
  /**
   * @param {number} status
   * @param {{code: string, message: string, hint: string, leader?: {id: string, admin: string}, undoes?: string,
   *   left_ms?: number, unknown_parameter?: string}} error
   */
  constructor(status, error) {
    super(error.message);
    this.status = status;
    this.isBusy = status === 429;
    this.code = error.code;
    this.hint = error.hint;
    this.leader = error.leader;
    this.unknownParameter = error.unknown_parameter;
    this.leftMs = error.left_ms;
    this.undoes = error.undoes?.split('\n');
  }
}

/** Timeouts in milliseconds, for requests, for slow actions, for uploaded files, and for a download that receives nothing. */
const answerTime = 20000,
  slowTime = 130000,
  uploadTime = 600000,
  silenceTime = 140000;

const secretHeader = 'Ticketing-Session';

/** The user of a session that began with a one-time link. */
const linkUser = 'local';

const unreachable = { code: 'unreachable', message: 'the server is unreachable', hint: 'Retrying automatically.' };
const unanswered = {
  code: 'unanswered',
  message: 'no response from the server',
  hint: 'The action may have been carried out. Check before you try again.',
};

/**
 * @template T
 * @param {string} method @param {string} path @param {(response: Response) => T | Promise<T>} read @param {object} [body]
 * @param {{headers?: Record<string, string>, signal?: AbortSignal}} [options] a signal instead of the timeout
 * @returns {Promise<T>}
 */
async function ask(method, path, read, body, { headers, signal } = {}) {
  signal ??= AbortSignal.timeout(body instanceof Blob ? uploadTime : answerTime);
  headers = { [secretHeader]: readSecret(), ...headers };
  /** @type {RequestInit} */
  const init = { method, headers, credentials: 'same-origin', cache: 'no-store', signal };
  if (body instanceof Blob) {
    init.body = body;
    init.headers = { ...headers, 'Content-Type': 'application/octet-stream' };
  } else if (body) {
    init.body = JSON.stringify(body);
    init.headers = { ...headers, 'Content-Type': 'application/json' };
  }
  let response;
  try {
    response = await fetch(`api/v1${path}`, init);
    if (response.ok) return await read(response);
  } catch {
    // also if the response is incomplete
    throw new Problem(0, method === 'GET' ? unreachable : unanswered);
  }
  const answer = await response.json().catch(() => null);
  throw new Problem(
    response.status,
    answer?.error ?? { code: 'unknown', message: `unexpected response: HTTP ${response.status}`, hint: 'Try again.' },
  );
}

/** Paths that every node can answer. Without a leader, the console asks its own node. */
const copied = /^\/(overview|jobs?|run|cluster|history|timeline|activity|audit)\b/;

/** @typedef {Record<string, string | number | undefined>} Query empty parameters are left out */

/**
 * Returns the path of a request. The parameter id fills the {id} of a route that has one.
 * @param {string} route
 * @param {Query} query
 */
export function pathOf(route, query) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  const parameters = new URLSearchParams(given.map(([name, value]) => [name, String(value)]));
  const path = route.replace('{id}', encodeURIComponent(query.id ?? ''));
  if (path !== route) parameters.delete('id');
  const text = parameters.toString();
  return text ? `${path}?${text}` : path;
}

/**
 * Requests a route once. It throws a Problem.
 * @template {keyof Api.Routes} Route
 * @param {Route} route
 * @param {Query} [query]
 * @returns {Promise<Api.Routes[Route]>}
 */
export async function get(route, query = {}) {
  try {
    return await ask('GET', pathOf(route, query), (r) => r.json());
  } catch (err) {
    if (!(err instanceof Problem)) throw err;
    const ownNodeMayKnow = copied.test(route) && err.status >= 500;
    if (!ownNodeMayKnow) throw err;
    return ask('GET', pathOf(route, { ...query, local: 1 }), (r) => r.json());
  }
}

/**
 * @param {string} path
 * @param {object} body a file is sent as it is
 * @returns {Promise<unknown>}
 */
export async function post(path, body) {
  return ask('POST', path, (r) => r.json(), body);
}

/**
 * Posts an action that waits for other nodes or services.
 * @param {string} path @param {object} body
 * @param {{token?: string, read?: (response: Response) => Promise<unknown>}} [options]
 *   token: an admin token instead of the session
 */
export async function postSlow(path, body, { token, read = (r) => r.json() } = {}) {
  const headers = token ? { Authorization: `Bearer ${token}` } : undefined;
  return ask('POST', path, read, body, { headers, signal: AbortSignal.timeout(slowTime) });
}

/**
 * Returns a file. That may take any time, and fails if nothing arrives for silenceTime.
 * @param {string} path
 * @param {object} body
 */
export async function download(path, body) {
  const silence = new AbortController();
  const watch = () => setTimeout(() => silence.abort(), silenceTime);
  let timer = watch();
  const watched = new TransformStream({
    transform(part, to) {
      clearTimeout(timer);
      timer = watch();
      to.enqueue(part);
    },
  });
  try {
    return await ask('POST', path, (r) => new Response(r.body?.pipeThrough(watched), r).blob(), body, {
      signal: silence.signal,
    });
  } finally {
    clearTimeout(timer);
  }
}

const blocked = {
  message: 'the WebSocket does not reach the server',
  hint: 'A reverse proxy must use HTTP/1.1 and forward the Upgrade and Connection headers.',
};

/**
 * Returns why the feed's WebSocket fails, or null if the server is unreachable. Browsers hide the response
 * to a failed handshake, so this sends a plain request. Status 400 means that only the upgrade is missing.
 */
export async function probeFeed() {
  const err = await ask('GET', '/feed', () => null, undefined, {
    headers: { 'Ticketing-Origin': location.origin },
  }).catch((e) => e);
  if (!(err instanceof Problem) || !err.status) return null;
  const { message, hint } = err.status === 400 ? blocked : err;
  return new Problem(0, { code: 'no_feed', message: `no live updates: ${message}`, hint });
}

/**
 * Posts a request that may begin a session, and keeps the session's secret.
 * @param {'/session' | '/session/provider/finish'} path @param {object} body
 * @returns {Promise<unknown>}
 */
export async function signIn(path, body) {
  const answer = await ask('POST', path, (r) => r.json(), body);
  const hasBegun = path === '/session' || answer.outcome === 'signed_in';
  if (hasBegun) keepSecret(answer.secret);
  return answer;
}

/**
 * Keeps a secret if it is the stored one or comes from a one-time link, and reports whether it opens a session. Anybody
 * can write a secret into a link. If a viewer could plant their own, they would know it after an admin's next sign-in.
 * @param {string} secret
 */
export async function adoptSecret(secret) {
  try {
    const { user } = await ask('GET', '/session', (r) => r.json(), undefined, { headers: { [secretHeader]: secret } });
    if (user !== linkUser && secret !== readSecret()) return false;
  } catch (err) {
    if (!(err instanceof Problem)) throw err;
    return false;
  }
  keepSecret(secret);
  return true;
}

export async function signOut() {
  await ask('DELETE', '/session', () => {});
  keepSecret('');
}
