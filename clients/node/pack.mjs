// Builds the npm package: node pack.mjs [DIRECTORY]. It prints the path of the result.
// It works in a temporary copy, so it needs none of the tests' packages and leaves the clone as it is.

import { execSync } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCES = ['src', 'tsconfig.json', 'LICENSE'];
const TOOLS = ['typescript', '@types/node'];
const COMMAND_TIMEOUT = 10 * 60_000;

const source = fileURLToPath(new URL('.', import.meta.url));
const destination = resolve(process.argv[2] ?? '.');
const manifest = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'));
const file = `${manifest.name}-${manifest.version}.tgz`;
const copy = mkdtempSync(join(tmpdir(), 'ticketing-npm-'));

// On Windows, npm needs a shell. Its output goes to standard error.
const run = (command) => execSync(command, { cwd: copy, stdio: ['ignore', 2, 2], timeout: COMMAND_TIMEOUT });
const writeManifest = (fields) => writeFileSync(join(copy, 'package.json'), `${JSON.stringify(fields, null, 2)}\n`);

try {
  for (const name of SOURCES) cpSync(join(source, name), join(copy, name), { recursive: true });
  const tools = Object.fromEntries(TOOLS.map((name) => [name, manifest.devDependencies[name]]));
  writeManifest({ type: manifest.type, dependencies: tools });
  run('npm install --loglevel error --prefer-offline --ignore-scripts --no-audit --no-fund');
  run('node node_modules/typescript/bin/tsc');

  writeManifest({ ...manifest, scripts: undefined, devDependencies: undefined });
  run('npm pack --loglevel error');
  mkdirSync(destination, { recursive: true });
  copyFileSync(join(copy, file), join(destination, file));
  console.log(join(destination, file));
} finally {
  rmSync(copy, { recursive: true, force: true });
}
