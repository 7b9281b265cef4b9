import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { Locks } from 'ticketing-locks';

test('no certificate of the CA is skipped silently', (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'ticketing-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const ca = join(directory, 'ca.pem');
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const warningsOf = (text) => {
    writeFileSync(ca, text);
    warn.mock.resetCalls();
    new Locks({ urls: 'https://127.0.0.1:1', ca });
    return warn.mock.calls.map((call) => call.arguments[0]).join();
  };
  const [first, second] = rootCertificates;
  assert.equal(warningsOf(`\ufeff# two CAs\n${first}\n\n${second}\n`.replaceAll('\n', '\r\n')), '');
  assert.match(warningsOf(`${first}\n${second.slice(0, 100)}`), /certificate 2 /);
  assert.match(warningsOf(`${first}\n${second.replace(/^/gm, '  ')}`), /certificate 2 /);
  assert.match(warningsOf(`${first}\n${second.slice(100)}`), /certificate 2 /);
  assert.match(warningsOf(first + second), /certificate 1 /);
});

test('the local server is the default only if nothing names another one', () => {
  process.env = {};
  assert.match(new Locks().client.servers.urls.join(), /^http:\/\/127.0.0.1:5227\/?$/);
  const unset = [{ urls: [] }, { urls: undefined }, { clientFile: undefined }, { clientFile: '' }];
  for (const options of [...unset, '', new URL('https://locks.invalid'), Promise.resolve({})]) {
    assert.throws(() => new Locks(options), /no server/);
  }
  process.env.TICKETING_ADDR = 'locks.invalid:5225';
  assert.throws(() => new Locks(), /TICKETING_URL/);
});
