// Servers in the test's own process, with real sockets.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Locks } from 'ticketing-locks';

export const logger = { warn() {} };
const GRANT = { token: '1', valid_ms: 60_000 };

/** Starts a server, and returns its port and the connections that it has accepted. */
export async function listen(t, server) {
  const sockets = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})));
  await once(server.listen({ port: 0, host: '127.0.0.1', backlog: 2048 }), 'listening');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { port: server.address().port, sockets };
}

/** Starts an HTTP server that answers with the result of a function, or not at all. */
export async function scripted(t, answer) {
  const requests = [];
  const server = http.createServer(async (request, response) => {
    const chunks = await request.toArray().catch(() => []);
    const fields = { operation: request.url.slice('/v1/'.length), ...JSON.parse(chunks.join('') || '{}') };
    requests.push(fields);
    const body = await answer(fields);
    if (body) response.writeHead(body.status ?? (body.code ? 503 : 200)).end(JSON.stringify(body));
  });
  server.keepAliveTimeout = 0;
  const { port, sockets } = await listen(t, server);
  const urls = `http://127.0.0.1:${port}`;
  return { requests, sockets, urls, locks: new Locks({ urls, logger }) };
}

export async function until(isDone) {
  const deadline = Date.now() + 60_000;
  while (!isDone()) {
    assert.ok(Date.now() < deadline, `timeout: ${isDone}`);
    await sleep(10);
  }
}

export const times = (count, call) => Promise.all(Array.from({ length: count }, (_, i) => call(i)));
export const succeed = ({ operation }) => (operation === 'acquire' ? GRANT : { released: true, ready: true });
