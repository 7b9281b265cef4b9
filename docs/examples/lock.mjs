// Holds a lock with Node's fetch, by the rules in ../http-api.md. Needs Node 20.
//
//     TICKETING_URL=http://127.0.0.1:5227 node lock.mjs

import { env } from 'node:process';

const { TICKETING_URL: url = 'http://127.0.0.1:5227', TICKETING_TOKEN: secret } = env;
if (!/^https?:/.test(url)) throw new Error('TICKETING_URL must start with http:// or https://');
const name = `lock.mjs-${crypto.randomUUID().slice(0, 8)}`; // only this process may use it
const temporary = ['waiting', 'busy', 'no_leader', 'unknown', 'superseded'];
const sleep = (/** @type {number} */ ms) => new Promise((done) => setTimeout(done, ms));

/**
 * Sends one request. `end` is when the lock ends, by performance.now().
 * @param {string} operation @param {object} body @param {number} timeout
 * @returns {Promise<{code: string, end: number, message?: string, token?: string, stamp?: string, known_ms?: number}>}
 */
async function post(operation, body, timeout) {
  const headers = { 'Content-Type': 'application/json', ...(secret && { Authorization: `Bearer ${secret}` }) };
  const sent = performance.now();
  try {
    const response = await fetch(`${url}/v1/${operation}`, { method: 'POST', headers, body: JSON.stringify({ name, ...body }), signal: AbortSignal.timeout(timeout) });
    const answer = await response.json();
    return { code: response.status === 200 ? 'ok' : 'unknown', ...answer, end: sent + (answer.valid_ms ?? 0) };
  } catch (error) {
    const reason = (error instanceof Error && error.cause) || error;
    return { code: 'unknown', message: `no answer from the server: ${reason}`, end: sent };
  }
}

/** @param {string} key @param {number} lease @param {number} wait */
async function acquire(key, lease, wait) {
  const claim = crypto.randomUUID(), deadline = performance.now() + wait;
  /** @type {string | undefined} */
  let stamp;
  for (let overdue = 1000; ; ) {
    const left = Math.max(0, Math.ceil(deadline - performance.now()));
    const poll = stamp ? 10_000 : 1000;
    const body = { key, claim, stamp, lease: `${lease}ms`, wait: `${left}ms`, poll: `${poll}ms` };
    const answer = await post('acquire', body, Math.min(left, poll) + overdue);
    if (answer.code === 'unknown') overdue = Math.min(2 * overdue, 8000); // the node may be frozen, or only slow
    if (answer.code === 'ok' && answer.end - performance.now() > lease / 2) return answer;
    if (answer.code === 'ok') Object.assign(answer, { code: 'unknown', message: 'the grant arrived too late' }); // a repeat renews it
    if (left === 0 || !temporary.includes(answer.code)) {
      await post('cancel', { key, claim }, 5000);
      throw new Error(`acquire ${key}: ${answer.message}`, { cause: answer.code });
    }
    stamp = answer.stamp ?? stamp;
    if (answer.code !== 'waiting') await sleep(100 + 200 * Math.random());
  }
}

/**
 * Releases a lock. Returns false if the server is sure that it had ended before. If no server answers, the lease expires.
 * @param {string} key @param {string} token
 */
async function release(key, token) {
  const first = performance.now();
  for (const timeout of [1000, 2000, 4000]) {
    const answer = await post('release', { key, token }, timeout);
    if (answer.code === 'ok') return true;
    if (answer.code === 'not_current' && performance.now() - first < (answer.known_ms ?? 0)) return false;
    if (!temporary.includes(answer.code)) break;
    await sleep(timeout / 4);
  }
  console.warn(`release ${key}: not confirmed`);
  return true;
}

/**
 * Calls work while it holds the lock. The signal aborts before the lock can end. Times are in milliseconds.
 * @param {string} key @param {(token: bigint, signal: AbortSignal) => Promise<void>} work
 */
export async function hold(key, work, lease = 15_000, wait = 60_000) {
  let { token = '', end } = await acquire(key, lease, wait);
  const lost = new AbortController();
  const check = () => performance.now() > end - lease / 10 && lost.abort(new Error(`lost the lock ${key}`));
  const watch = setInterval(check, lease / 20);
  const renew = setInterval(async () => {
    if (lost.signal.aborted) return;
    const answer = await post('renew', { key, token, lease: `${lease}ms` }, lease);
    if (answer.code === 'not_current') end = -Infinity;
    check();
    if (answer.code === 'ok') end = Math.max(end, answer.end);
  }, lease / 5);
  let kept;
  try {
    await work(BigInt(token), lost.signal);
    check();
    lost.signal.throwIfAborted();
  } finally {
    clearInterval(watch);
    clearInterval(renew);
    kept = await release(key, token);
  }
  if (!kept) throw new Error(`lost the lock ${key}`);
}

await hold('order-42', async (token, signal) => {
  signal.throwIfAborted(); // also pass it to fetch, timers and database calls
  console.log(`working with fencing token ${token}`);
});
