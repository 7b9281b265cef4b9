// Measures the waits of processes on one key, beside redlock. tools/benchmarks/node.sh runs it.
// Arguments: the addresses of Ticketing's HTTP API and of Redis, the number of rounds, and the seconds of each.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import Redis from 'ioredis';
import Redlock from 'redlock';
import { Locks } from 'ticketing-locks';

const WORKERS = 16;
const WORK = 5; // ms inside the lock, and again between two turns
const LEASE = 15_000;
const WARM_UP = 0.2; // of a measurement's length, before it
const FIRST_USE = 1000; // ms before the first round, in which each library connects and is compiled
const KEY = 'bench';
const OURS = 'Ticketing';
/** What differs from redlock's defaults, apart from the unlimited retries. */
const PEERS = {
  'redlock, default (retries after 100 to 300 ms)': {},
  'redlock, retries after 5 to 15 ms': { retryDelay: 10, retryJitter: 5 },
};

const [ticketingAddress, redisAddress, rounds, seconds] = process.argv.slice(2);

/** Returns the milliseconds of a clock that all processes share. */
const now = () => Number(process.hrtime.bigint()) / 1e6;

function work() {
  const locks = new Locks({ urls: `http://${ticketingAddress}` });
  const redis = new Redis(`redis://${redisAddress}`);
  const holds = { [OURS]: (task) => locks.hold(KEY, { lease: LEASE }, task) };
  for (const [name, settings] of Object.entries(PEERS)) {
    const redlock = new Redlock([redis], { ...settings, retryCount: -1 });
    holds[name] = (task) => redlock.using([KEY], LEASE, task);
  }
  process.on('message', async ({ system, start, end }) => process.send(await takeTurns(holds[system], start, end)));
  process.on('disconnect', () => process.exit());
  process.send('ready');
}

/** Returns the waits that end after the start. That includes the last one, so a starved worker counts. */
async function takeTurns(hold, start, end) {
  const waits = [];
  while (now() < end) {
    const began = now();
    await hold(async () => {
      const granted = now();
      if (granted > start) waits.push(granted - began);
      await sleep(WORK);
    });
    await sleep(WORK);
  }
  return waits;
}

const replies = (workers) => Promise.all(workers.map(async (worker) => (await once(worker, 'message'))[0]));

async function measure(workers, system, length) {
  const start = now() + length * WARM_UP;
  for (const worker of workers) worker.send({ system, start, end: start + length });
  const waits = (await replies(workers)).flat().sort((a, b) => a - b);
  const percentile = (part) => waits[Math.ceil(waits.length * part) - 1];
  const rate = (1000 * waits.length) / (now() - start);
  return { rate, median: percentile(0.5), p99: percentile(0.99), longest: percentile(1) };
}

/** Returns the median, with the lowest and the highest value. */
function summary(values, digits) {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  const median = (sorted[Math.floor(middle)] + sorted[Math.ceil(middle)]) / 2;
  return `${median.toFixed(digits)} (${sorted[0].toFixed(digits)} to ${sorted.at(-1).toFixed(digits)})`;
}

function printTable(systems, results) {
  const row = (...cells) => console.log(`| ${cells.join(' | ')} |`);
  const headings = ['locks/s', 'median wait, ms', 'p99 wait, ms', 'longest wait, ms', "Ticketing's p99 / this p99"];
  row(`${WORKERS} processes on one key`, ...headings);
  row('---', ...headings.map(() => '---:'));
  for (const system of systems) {
    const column = (figure) => results.map((round) => round[system][figure]);
    const cells = ['rate', 'median', 'p99', 'longest'].map((figure) => summary(column(figure), 0));
    const ratios = results.map((round) => round[OURS].p99 / round[system].p99);
    row(system, ...cells, summary(ratios, 2));
  }
}

async function compare() {
  const workers = Array.from({ length: WORKERS }, () => fork(fileURLToPath(import.meta.url), process.argv.slice(2)));
  for (const worker of workers) {
    worker.on('exit', (code) => {
      if (code !== 0) throw new Error('a worker has failed');
    });
  }
  await replies(workers);
  const systems = [OURS, ...Object.keys(PEERS)];
  for (const system of systems) await measure(workers, system, FIRST_USE);
  const results = [];
  while (results.length < Number(rounds)) {
    const round = {};
    for (const system of systems) round[system] = await measure(workers, system, Number(seconds) * 1000);
    results.push(round);
  }
  for (const worker of workers) worker.disconnect();
  printTable(systems, results);
}

if (process.send) work();
else await compare();
