// Runs npm pack in a temporary copy, which leaves the clone as it is: node pack.mjs [DIRECTORY].
// It prints the path of the package. Releases and tests use it.

import { execSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const SOURCES = ['src', 'package.json', 'tsconfig.json', 'build.mjs', 'LICENSE'];
const TIMEOUT = 10 * 60_000;

const copy = mkdtempSync(join(tmpdir(), 'ticketing-npm-'));
try {
  for (const name of SOURCES) cpSync(new URL(name, import.meta.url), join(copy, name), { recursive: true });
  const options = { cwd: copy, stdio: ['ignore', 'pipe', 2], encoding: 'utf8', timeout: TIMEOUT };
  const output = execSync('npm pack --no-ignore-scripts --loglevel error', options);
  const file = output.trim().split('\n').at(-1);
  const destination = resolve(process.argv[2] ?? '.', file);
  cpSync(join(copy, file), destination);
  console.log(destination);
} finally {
  rmSync(copy, { recursive: true, force: true });
}
