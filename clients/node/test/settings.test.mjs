import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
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

test("the local server is no default if another server's client file is installed", (t) => {
  const home = mkdtempSync(join(tmpdir(), 'ticketing-'));
  t.after(() => rmSync(home, { recursive: true }));
  mkdirSync(join(home, '.config/ticketing'), { recursive: true });
  const path = join(home, '.config/ticketing/app.json');
  const install = (fields) => writeFileSync(path, JSON.stringify({ format: 1, ...fields }));
  process.env = { HOME: home };

  const local = { addresses: ['localhost:5225'], urls: ['http://127.0.0.1:5227'] };
  for (const fields of [local, { addresses: ['127.0.0.1'] }, { urls: local.urls }]) {
    install(fields);
    assert.doesNotThrow(() => new Locks());
  }
  const others = [{ addresses: ['locks.invalid:5225'] }, { urls: ['http://localhost:6227'] }, { tls: true }];
  for (const fields of [...others, { format: 2 }, { addresses: [], urls: [] }]) {
    install({ ...local, ...fields });
    assert.throws(() => new Locks(), { message: new RegExp(`^no server is named.*TICKETING_CLIENT_FILE=${path} `) });
  }
  assert.doesNotThrow(() => new Locks({ urls: local.urls }));
});
