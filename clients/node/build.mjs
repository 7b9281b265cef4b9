// Compiles src into dist. The arguments go to tsc.
//
// Node gets CommonJS for both import and require, so each class exists once. Bundlers get ES modules from dist/esm,
// because a bundle in that format can't require Node's own modules.

import { execFileSync, execSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const TOOLS = ['typescript', '@types/node'];
const ESM = 'dist/esm';

// Standard output belongs to npm pack.
const COMMAND = { stdio: ['ignore', 2, 2], timeout: 10 * 60_000 };

/** Installs the compiler outside the clone, for which npm pack and the install of a directory install nothing. */
function installTools(directory) {
  const { devDependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
  const dependencies = Object.fromEntries(TOOLS.map((name) => [name, devDependencies[name]]));
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ dependencies }));

  // The enclosing npm passes its own options on. On Windows, npm needs a shell.
  const options = '--prefix . --no-global --no-dry-run --ignore-scripts --prefer-offline --no-audit --no-fund';
  execSync(`npm install --loglevel error ${options}`, { ...COMMAND, cwd: directory });
}

function compile(tools) {
  const program = join(tools, 'node_modules/typescript/bin/tsc');
  const common = [program, '--typeRoots', join(tools, 'node_modules/@types'), '--noEmitOnError'];
  const tsc = (options) => execFileSync(process.execPath, [...common, ...options], COMMAND);
  tsc(process.argv.slice(2));
  tsc(`--outDir ${ESM} --module es2022 --moduleResolution bundler --declaration false --noCheck`.split(' '));

  // An ES module must name the whole file that it imports.
  const files = readdirSync(ESM, { recursive: true }).filter((name) => name.endsWith('.js'));
  for (const file of files.map((name) => join(ESM, name))) {
    writeFileSync(file, readFileSync(file, 'utf8').replace(/ from '(\.[\w./-]+)';$/gm, " from '$1.js';"));
  }
  writeFileSync(join(ESM, 'package.json'), '{ "type": "module" }\n');
}

rmSync(ESM, { recursive: true, force: true });
if (existsSync('node_modules/typescript')) {
  compile('.');
} else {
  const tools = mkdtempSync(join(tmpdir(), 'ticketing-tools-'));
  try {
    installTools(tools);
    compile(tools);
  } finally {
    rmSync(tools, { recursive: true, force: true });
  }
}
