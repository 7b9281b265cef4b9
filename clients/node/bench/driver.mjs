// Takes free locks with this library, with redlock, or with bare requests. cmd/peers/README.md describes the drivers.

import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import https from 'node:https';
import { createInterface } from 'node:readline';
import { createSecureContext } from 'node:tls';
import Redis from 'ioredis';
import Redlock from 'redlock';
import { Locks } from 'ticketing-locks';

const REDIS_LEASE = 30_000;

/** Each system returns a function that holds a key while some work runs. */
const SYSTEMS = {
  ticketing() {
    const locks = new Locks();
    return (key, work) => locks.hold(key, work);
  },

  redis() {
    const tls = { ca: readFileSync(process.env.REDIS_CA) };
    const redlock = new Redlock([new Redis({ host: '127.0.0.1', port: Number(process.env.REDIS_PORT), tls })]);
    return (key, work) => redlock.using([key], REDIS_LEASE, work);
  },

  /** Sends the two requests of a lock, and does nothing else. */
  bare() {
    const file = JSON.parse(readFileSync(process.env.TICKETING_CLIENT_FILE, 'utf8'));
    const { hostname, port } = new URL(file.urls[0]);
    const agent = new https.Agent({ keepAlive: true, secureContext: createSecureContext({ ca: file.ca }) });
    const headers = { authorization: `Bearer ${file.token}`, 'content-type': 'application/json' };
    const post = (path, body) =>
      new Promise((resolve) => {
        const request = https.request({ agent, hostname, port, path, method: 'POST', headers }, (response) => {
          let text = '';
          response.on('data', (chunk) => (text += chunk));
          response.on('end', () => resolve(JSON.parse(text)));
        });
        request.end(JSON.stringify(body));
      });
    return async (key, work) => {
      const { token, message } = await post('/v1/acquire', { key, claim: randomUUID() });
      if (!token) throw new Error(message);
      await work();
      await post('/v1/release', { key, token });
    };
  },
};

const hold = SYSTEMS[process.argv[2]]();
for await (const line of createInterface({ input: process.stdin })) {
  const [callers, milliseconds] = line.split(' ').map(Number);
  const end = performance.now() + milliseconds;
  let locks = 0;
  const work = async () => {
    locks++;
  };
  const repeat = async (_, caller) => {
    while (performance.now() < end) await hold(`node-${caller}`, work);
  };
  await Promise.all(Array.from({ length: callers }, repeat));
  process.stdout.write(`${locks}\n`);
}
process.exit();
