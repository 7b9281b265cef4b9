// Holds many locks for internal/test/starved, which describes the commands. The argument is the library's index.js.

import { createInterface } from 'node:readline';
import { setImmediate } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const CHECK_INTERVAL = 500;
const HOT_KEYS = 16;
const HOUR = 3_600_000;
const WORK_STEP = 5;

const { Locks } = await import(pathToFileURL(process.argv[2]).href);
const locks = new Locks();
const held = [];
let lastNumber = 0;
let failed = 0;
let least = HOUR;

function check() {
  for (const handle of held) least = Math.min(least, handle.remaining);
}

function newKey() {
  lastNumber++;
  return `order:${process.pid}:${lastNumber}`;
}

async function keep() {
  held.push(await locks.acquire(newKey(), { maximum: HOUR }));
}

async function together(count, call) {
  const results = await Promise.allSettled(Array.from({ length: count }, call));
  failed += results.filter((result) => result.status === 'rejected').length;
}

/** Repeats a synchronous step until the program ends, and lets the event loop turn in between. */
async function repeat(step) {
  for (;;) {
    await setImmediate();
    step();
  }
}

function compute() {
  const end = performance.now() + WORK_STEP;
  while (performance.now() < end) Math.random();
}

const COMMANDS = {
  async hold(count) {
    for (let number = 0; number < count; number++) await together(1, keep);
  },
  gather: (count) => together(count, keep),
  burst: (count) => together(count, () => locks.hold(newKey(), async () => {})),
  try: (count) => together(count, () => locks.hold(newKey(), { wait: 0 }, async () => {})),
  contend: (count) => together(count, (_, number) => locks.hold(`hot:${number % HOT_KEYS}`, () => setImmediate())),
  work(count) {
    for (let number = 0; number < count; number++) void repeat(compute);
  },
  block(milliseconds) {
    const cell = new Int32Array(new SharedArrayBuffer(4));
    void repeat(() => Atomics.wait(cell, 0, 0, milliseconds));
  },
  report() {},
};

setInterval(check, CHECK_INTERVAL);
for await (const line of createInterface({ input: process.stdin })) {
  const [command, count] = line.split(' ');
  await COMMANDS[command](Number(count));

  check();
  const lost = held.filter((handle) => handle.remaining === 0).length;
  process.stdout.write(`${failed} ${lost} ${Math.floor(least)}\n`);
  failed = 0;
  least = HOUR;
}
process.exit();
