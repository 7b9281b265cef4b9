// Takes free locks with this library or with redlock. tools/benchmarks/README.md describes the drivers.

import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
import Redlock from 'redlock';
import { Locks } from 'ticketing-locks';

const REDIS_LEASE = 30_000;
const KEYS_PER_CALL = Number(process.env.BENCH_KEYS_PER_CALL ?? 1);
const RANDOM_PAUSE = Number(process.env.BENCH_RANDOM_MS ?? 0);
const { BENCH_KEY, BENCH_COLD } = process.env;

const keysOf = (key) => (KEYS_PER_CALL > 1 ? Array.from({ length: KEYS_PER_CALL }, (_, n) => `${key}:${n}`) : [key]);

/** Each system returns a function that holds a key while some work runs. */
const SYSTEMS = {
  ticketing() {
    const locks = new Locks();
    return (key, work) => locks.hold(keysOf(key), work);
  },

  redis() {
    const tls = { ca: readFileSync(process.env.REDIS_CA) };
    const redlock = new Redlock([
      new Redis({ enableAutoPipelining: true, host: '127.0.0.1', port: Number(process.env.REDIS_PORT), tls }),
    ]);
    return (key, work) => redlock.using(keysOf(key), REDIS_LEASE, work);
  },
};

/** Returns a function like `holdKey` that appends a new number to each key. */
function withNewKeys(holdKey) {
  let last = 0;
  return (key, work) => {
    last++;
    return holdKey(`${key}:${last}`, work);
  };
}

function open() {
  const system = SYSTEMS[process.argv[2]]();
  return process.env.BENCH_NEW_KEYS ? withNewKeys(system) : system;
}

let hold = open();
for await (const line of createInterface({ input: process.stdin })) {
  const [callers, milliseconds] = line.split(' ').map(Number);
  const end = performance.now() + milliseconds;
  let locks = 0;
  const work = async () => {
    locks++;
    if (RANDOM_PAUSE) await sleep(1 + 4 * Math.random());
  };
  const repeat = async (_, caller) => {
    const key = BENCH_KEY ?? `node-${caller}`;
    if (BENCH_COLD) return hold(key, work);
    for (;;) {
      const pause = RANDOM_PAUSE && -RANDOM_PAUSE * Math.log(1 - Math.random());
      if (performance.now() + pause >= end) return;
      if (pause) await sleep(pause);
      await hold(key, work);
    }
  };
  if (BENCH_COLD) hold = open();
  await Promise.all(Array.from({ length: callers }, repeat));
  process.stdout.write(`${locks}\n`);
}
process.exit();
