// Plays many clients for BenchmarkOutage in internal/test/starved, which describes them.
// The arguments are the library's index.js and the number of clients.

import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const SECOND = 1000;
const CALL_INTERVAL = 5 * SECOND;
const WAIT = 5 * SECOND;
const WORK = 50;
const HOUR = 3600 * SECOND;

const { Locks } = await import(pathToFileURL(process.argv[2]).href);
const count = Number(process.argv[3]);
let granted = 0;
let lost = 0;

async function call(locks, key) {
  const work = async () => {
    granted++;
    await sleep(WORK);
  };
  await locks.hold(key, { wait: WAIT }, work).catch(() => {});
}

async function keepHolding(locks, key) {
  for (;;) {
    const handle = await locks.acquire(key, { maximum: HOUR, wait: WAIT }).catch(() => sleep(SECOND));
    if (!handle) continue;
    while (handle.remaining > 0) await sleep(SECOND);
    lost++;
    await handle.release().catch(() => {});
  }
}

async function play(number) {
  await sleep((CALL_INTERVAL * number) / count);
  const locks = new Locks();
  let calls = 0;
  setInterval(() => call(locks, `order:${number}:${calls++}`), CALL_INTERVAL);
  await keepHolding(locks, `shard:${number}`);
}

for (let number = 0; number < count; number++) void play(number);
process.stdin.on('data', () => process.stdout.write(`${granted} ${lost}\n`));
process.stdin.on('end', () => process.exit());
