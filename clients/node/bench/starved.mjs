// Holds many locks for internal/test/starved, which describes the commands. The argument is the library's index.js.

import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';

const CHECK_INTERVAL = 500;
const HOUR = 3_600_000;

const { Locks } = await import(pathToFileURL(process.argv[2]).href);
const locks = new Locks();
const held = [];
let failed = 0;
let least = HOUR;

function check() {
  for (const handle of held) least = Math.min(least, handle.remaining);
}

async function hold(count) {
  for (let number = 0; number < count; number++) {
    try {
      held.push(await locks.acquire(`shard:${number}`, { maximum: HOUR }));
    } catch {
      failed++;
    }
  }
}

async function burst(count, options) {
  const call = (_, number) => locks.hold(`order:${number}`, options, async () => {});
  const results = await Promise.allSettled(Array.from({ length: count }, call));
  failed += results.filter((result) => result.status === 'rejected').length;
}

setInterval(check, CHECK_INTERVAL);
for await (const line of createInterface({ input: process.stdin })) {
  const [command, count] = line.split(' ');
  if (command === 'hold') await hold(Number(count));
  else await burst(Number(count), command === 'try' ? { wait: 0 } : {});

  check();
  const lost = held.filter((handle) => handle.remaining === 0).length;
  process.stdout.write(`${failed} ${lost} ${Math.floor(least)}\n`);
  failed = 0;
  least = HOUR;
}
process.exit();
