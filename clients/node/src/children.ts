// The child processes of a hold's work.
//
// An abort rejects the promise of `execFile` as soon as Node has sent SIGTERM, while the child is still working. Only a
// child that was aborted counts, because any other can be a helper that a library keeps for the life of the process.
//
// A shell doesn't pass the signal on, so its commands go on after it has exited. They have inherited its output pipes,
// and the child's event "close" comes when the last of them has ended.

import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';
import type { Readable } from 'node:stream';
import type { Lease } from './lease';
import { after } from './time';

let isSubscribed = false;

/** Reports each new child process, in the asynchronous context that starts it. Only the first call counts. */
export function watchChildren(onStart: (child: ChildProcess) => void): void {
  if (isSubscribed) return;
  isSubscribed = true;
  subscribe('child_process', (message) => onStart((message as { process: ChildProcess }).process));
}

export class Children {
  /** Something kept an aborted child's output open for a whole lease, and may still be running. */
  hasLeftovers = false;
  readonly #running = new Set<ChildProcess>();
  readonly #aborted = new Set<ChildProcess>();
  #onEnd = () => {};

  constructor(private readonly lease: Lease) {}

  get isAnyRunning(): boolean {
    return this.#running.size > 0 || this.#aborted.size > 0;
  }

  /** The process IDs of those that were aborted, but haven't ended. */
  get stopping(): (number | undefined)[] {
    return [...this.#aborted].map(({ pid }) => pid);
  }

  add(child: ChildProcess): void {
    this.#running.add(child);
    child.once('exit', () => this.#running.delete(child));
    child.on(errorMonitor as unknown as 'error', ({ name }) => {
      const hasNeverStarted = child.pid === undefined;
      if (hasNeverStarted) this.#running.delete(child);
      if (name === 'AbortError' && this.#running.has(child) && !this.lease.ended.aborted) this.#follow(child);
    });
  }

  /** Resolves when all aborted children have ended. */
  stopped(): Promise<void> {
    return new Promise((resolve) => {
      this.#onEnd = () => {
        if (this.#aborted.size === 0) resolve();
      };
      this.#onEnd();
    });
  }

  /** A daemon keeps the pipes open forever, so the child also counts as ended one lease after its exit. */
  #follow(child: ChildProcess): void {
    const closePipes = keepPipesOpen(child, this.lease);
    const forget = () => {
      this.#aborted.delete(child);
      this.#onEnd();
    };
    const giveUp = () => {
      this.hasLeftovers = true;
      closePipes();
      forget();
    };
    this.#aborted.add(child);
    child.once('close', forget);
    child.once('exit', () => child.once('close', after(this.lease.length, giveUp)));
  }
}

/**
 * `exec` and `execFile` destroy the output pipes at an abort, so "close" would come with the shell's exit. This puts
 * that off, and returns a function that makes up for it.
 *
 * A broken pipe is also what ends a command that keeps writing. So a pipe that gets output is destroyed after all,
 * unless it is the last one that can show when the lock may be released.
 */
function keepPipesOpen({ stdout, stderr }: ChildProcess, lease: Lease): () => void {
  const pipes = [stdout, stderr].filter((pipe) => pipe !== null);
  const kept = new Set<Readable>();
  const destroy = (pipe: Readable, error?: Error): Readable => {
    Reflect.deleteProperty(pipe, 'destroy');
    return pipe.destroy(error);
  };
  const onOutput = (pipe: Readable) => {
    const isLast = pipes.every((other) => other === pipe || other.destroyed);
    if (!isLast || lease.loss()) destroy(pipe);
  };
  for (const pipe of pipes) {
    pipe.destroy = (error?: Error): Readable => {
      if (error || pipe.readableEnded) return destroy(pipe, error);
      kept.add(pipe);
      pipe.removeAllListeners('data');
      pipe.on('data', () => onOutput(pipe));
      return pipe.resume();
    };
  }
  return () => {
    for (const pipe of pipes) Reflect.deleteProperty(pipe, 'destroy');
    for (const pipe of kept) pipe.destroy();
  };
}
