// The driver for the libraries' table of cases. clients/cases/README.md has its protocol.

import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ROOT_CONTEXT, context, trace } from '@opentelemetry/api';
import * as library from 'ticketing-locks';

class WorkError extends Error {}

/** The commands of one ID, in order. */
class Task {
  /** The lock of the last hold, which may have ended. */
  lock;
  caller = new AbortController();
  #commands = [];
  #wake = () => {};

  constructor(id) {
    this.id = id;
  }

  print(...words) {
    console.log(this.id, ...words);
  }

  push(words) {
    this.#commands.push(words);
    this.#wake();
  }

  async next() {
    while (this.#commands.length === 0) await new Promise((resolve) => (this.#wake = resolve));
    return this.#commands.shift();
  }
}

const tasks = new Map();
const locks = new library.Locks();

const ENDINGS = [
  [library.StoppedError, 'stopped'],
  [library.LockLostError, 'lost'],
  [WorkError, 'failed'],
  [library.PausedError, 'paused'],
  [library.AlreadyDoneError, 'done'],
  [library.PeriodOverError, 'period-over'],
  [library.HeldError, 'held'],
  [library.NestedError, 'nested'],
  [library.UnavailableError, 'unavailable'],
  [library.UnconfirmedError, 'unconfirmed'],
  [TypeError, 'invalid'],
  [RangeError, 'invalid'],
];

function endingOf(error) {
  const byClass = ENDINGS.find(([type]) => error instanceof type)?.[1];
  if (error.holder !== undefined) {
    const name = Buffer.from(error.holder).toString('hex');
    return `${byClass} ${error.holderCount} ${error.heldFor} x${name} ${error}`;
  }
  if (byClass === 'lost' || byClass === 'unavailable') return `${byClass} ${error.message}`;
  if (byClass === 'period-over' && error.message.includes('no server answered')) return 'period-over unanswered';
  const byName = { TimeoutError: 'failed', AbortError: 'cancelled' }[error.name];
  const codes = { unauthorized: 'unauthorized', dropped: 'dropped', invalid: 'invalid', schedule: 'invalid' };
  const byCode = codes[error.code];
  return byClass ?? byName ?? byCode ?? `error ${error.message.replaceAll('\n', ' ')}`;
}

function optionsOf(given, signal) {
  const time = (seconds) => seconds && seconds * 1000;
  const flag = (text) => text && text === 'true';
  return {
    signal,
    lease: time(given.lease),
    maximum: time(given.maximum),
    wait: time(given.wait),
    slots: given.slots && Number(given.slots),
    shared: flag(given.shared),
    job: flag(given.job),
    schedule: given.schedule?.replaceAll('_', ' '),
    oncePer: time(given.period),
    zone: (given.schedule || given.period) && 'UTC',
    scheduledAt: given.at && new Date(time(given.at)),
    again: flag(given.again),
    cooldown: time(given.cooldown),
    minimum: time(given.minimum),
    stoppable: flag(given.stoppable),
    everyCall: flag(given['every-call']),
  };
}

const electOptionsOf = ({ signal, lease, maximum, stoppable }) => ({ signal, lease, maximum, stoppable });

async function work(task, keys, lock, maximum = Infinity) {
  task.lock = lock;
  task.print('held', keys.map((key) => lock.of(key).token).join(), lock.tick ? String(lock.tick / 1000) : '-');
  for (;;) {
    const [command, ...words] = await task.next();
    if (command === 'return' || command === 'forget') return command;
    if (command === 'fail' || command === 'panic') throw new WorkError('the work failed');
    if (command === 'timeout') throw new DOMException('the work timed out', 'TimeoutError');
    if (command === 'hold') {
      await hold(task, words);
    } else if (command === 'extend') {
      lock.extend(maximum);
      task.print('extended');
    } else if (command === 'release') {
      task.print('released', await lock.release().then(() => 'ok', endingOf));
    } else if (command === 'check' || command === 'await') {
      if (command === 'await' && !lock.signal.aborted) await once(lock.signal, 'abort');
      lock.check();
      task.print('valid');
    } else {
      task.print('unsupported');
    }
  }
}

/** The clients of the option `client`, by their files. */
const otherClients = new Map();

function clientOf(clientFile) {
  if (!otherClients.has(clientFile)) otherClients.set(clientFile, new library.Locks({ clientFile }));
  return otherClients.get(clientFile);
}

/** The trace context of the next call. The library reads it before its first await. */
let active = ROOT_CONTEXT;
context.setGlobalContextManager({ active: () => active });

function contextOf(traceparent) {
  const [, traceId, spanId, flags] = traceparent.split('-');
  return trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId, traceFlags: Number(flags) });
}

async function collectGarbage() {
  await nextTurn(); // the caller's variables are gone by then
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}

async function holdHandle(task, client, keys, { signal, lease, wait, slots, shared, maximum = Infinity }) {
  const handle = await client.acquire(keys, { signal, lease, wait, slots, shared, maximum });
  let lastCommand;
  try {
    lastCommand = await work(task, keys, handle, maximum);
  } finally {
    if (lastCommand === 'forget') {
      task.lock = undefined;
      void collectGarbage();
    } else {
      await handle.release();
    }
  }
}

async function hold(task, [list, ...settings]) {
  const keys = list.split(',');
  const given = Object.fromEntries(settings.map((setting) => setting.split(/=(.*)/s)));
  const options = optionsOf(given, task.caller.signal);
  const run = (lock) => work(task, keys, lock, options.maximum);
  try {
    const client = given.client ? clientOf(given.client) : locks;
    active = given.trace ? contextOf(given.trace) : ROOT_CONTEXT;
    if (given.form === 'handle') await holdHandle(task, client, keys, options);
    else if (given.elect) await client.elect(keys[0], electOptionsOf(options), run);
    else if (given.form === 'scheduler') await client.scheduled(keys[0], options, run)();
    else await client.hold(keys, options, run);
    task.print('end ok');
  } catch (error) {
    task.print('end', endingOf(error));
  }
}

async function transact(task, words) {
  const fence = await import('./fence/driver.mjs'); // the database drivers are slow to load
  await fence.transact(task, words, (id) => tasks.get(id).lock);
}

for await (const line of createInterface({ input: process.stdin })) {
  const [id, command, ...words] = line.split(' ');
  const task = tasks.get(id) ?? new Task(id);
  if (!tasks.has(id)) {
    tasks.set(id, task);
    if (command === 'hold') hold(task, words);
    else if (command === 'begin' || command === 'connect') transact(task, [command, ...words]);
    else task.print('unsupported');
  } else if (command === 'cancel') {
    task.caller.abort();
  } else {
    task.push([command, ...words]);
  }
}
process.exit();
