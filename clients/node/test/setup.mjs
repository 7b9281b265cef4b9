// The servers that internal/test/nodetest starts, and helpers for the tests that use them.

import assert from 'node:assert/strict';
import { AsyncResource } from 'node:async_hooks';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { Locks } from 'ticketing-locks';

export const { TEST_URL: url, TEST_CLIENT_FILE: clientFile, TEST_OTHER_CA: otherCa } = process.env;
assert.ok(url, 'run these tests with: go test -tags e2e ./internal/test/nodetest');
export const logger = { warn() {} };
export const locks = new Locks({ urls: url, logger });

/** Runs a module in a process of its own, which must end by itself, and returns its output. */
export async function run(source, serverUrl = url) {
  const options = { env: { TICKETING_URL: serverUrl }, cwd: new URL('..', import.meta.url), timeout: 60_000 };
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', source], options);
  return stdout;
}

/** Starts a server that gives scripted answers. Without one, it drops the connection. */
export async function scripted(t, answer) {
  const requests = [];
  const server = createServer(async (request, response) => {
    const fields = JSON.parse(Buffer.concat(await request.toArray()).toString() || '{}');
    requests.push({ operation: request.url.slice('/v1/'.length), headers: request.headers, ...fields });
    const [status, body, headers] = answer(requests.at(-1), requests.length) ?? [];
    if (status) response.writeHead(status, headers).end(JSON.stringify(body));
    else response.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${server.address().port}`;
  return { requests, url, client: new Locks({ urls: url, logger }) };
}

export const GRANT = { token: '18446744073709551615', valid_ms: 15_000 };
export const RELEASED = [200, { released: true }];

/** Starts a hold that lasts until `end`. `inherit` calls a function in its context, as a shared queue does. */
export function startHold(client, key, options = {}) {
  return new Promise((resolve, reject) => {
    const work = () => {
      const inherit = AsyncResource.bind((task) => task());
      return new Promise((finish) => resolve({ inherit, end: () => (finish(), held) }));
    };
    const held = client.hold(key, options, work).catch(reject);
  });
}
