// What happens to a job when the process exits. The listeners exist only while a job needs them.

import type { EventEmitter } from 'node:events';
import { Aborter } from './abort';
import { SECOND, after, keepAlive, within } from './time';

/** A success that is confirmed as fast as usual leaves the application's signals alone. */
const LISTEN_AFTER = SECOND;
const SIGNALS = ['SIGINT', 'SIGTERM'];

type Warn = (message: string) => void;

/** Shares one listener among all jobs, because Node warns of a leak if an event has many. */
class ProcessEvent {
  readonly #callbacks = new Set<() => void>();
  readonly #listener = () => this.#callbacks.forEach((callback) => callback());

  constructor(readonly name: string) {}

  /** Calls back before the application's listeners, and returns a function that cancels that. */
  listen(callback: () => void): () => void {
    const emitter: EventEmitter = process;
    if (this.#callbacks.size === 0) emitter.prependListener(this.name, this.#listener);
    this.#callbacks.add(callback);
    return () => {
      this.#callbacks.delete(callback);
      if (this.#callbacks.size === 0) emitter.off(this.name, this.#listener);
    };
  }
}

const exit = new ProcessEvent('exit');
const beforeExit = new ProcessEvent('beforeExit');
const signals = SIGNALS.map((name) => new ProcessEvent(name));

/** Warns if the process exits before the returned function is called. Nothing can be sent at that point. */
export function warnOfExitInJob(warn: Warn): () => void {
  const problem = "the process is exiting inside the job, so the run doesn't count as a success and may be repeated";
  return exit.listen(() => warn(`${problem}: exit only after the library's call has returned`));
}

/**
 * Keeps a process whose event loop has run empty from exiting, until a success is delivered, `timeLeft` has run out,
 * or a signal arrives.
 */
export async function delayExit(delivery: Promise<unknown>, timeLeft: () => number, warn: Warn): Promise<void> {
  const over = new Aborter();
  const wait = () => {
    const time = timeLeft();
    if (time <= 0) return;
    abortAtSignal(over); // the application may have added a listener since
    warn(`waiting up to ${Math.ceil(time / SECOND)} s before the exit, to report the job's success`);
    void keepAlive(within(time, delivery, over)).finally(() => over.abort());
  };
  over.listen(beforeExit.listen(wait));
  over.listen(after(LISTEN_AFTER, () => abortAtSignal(over)));

  const problem = "the process is exiting before a server has confirmed the job's success, so the job may run again";
  const ignoreExit = exit.listen(() => warn(problem));
  await Promise.allSettled([delivery]);
  ignoreExit();
  over.abort();
}

/**
 * Listens only to the signals that the application handles, because the others end the process, even if its event loop
 * is blocked. The listeners are gone before the application's run, because some of those act only if they are the last.
 */
function abortAtSignal(aborter: Aborter): void {
  const isHandled = ({ name }: ProcessEvent) => process.listenerCount(name) > 0;
  for (const signal of signals.filter(isHandled)) {
    const ignoreSignal = signal.listen(() => {
      aborter.abort();
      if (!isHandled(signal)) process.kill(process.pid, signal.name); // the application has removed its listener
    });
    aborter.listen(ignoreSignal);
  }
}
