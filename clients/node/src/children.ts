// The child processes of a hold's work.
//
// An abort rejects the promise of `execFile` as soon as Node has sent SIGTERM, while the child is still working. Only a
// child that was aborted counts, because any other can be a helper that a library keeps for the life of the process.

import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';

let isSubscribed = false;

/** Reports each new child process, in the asynchronous context that starts it. Only the first call counts. */
export function watchChildren(onStart: (child: ChildProcess) => void): void {
  if (isSubscribed) return;
  isSubscribed = true;
  subscribe('child_process', (message) => onStart((message as { process: ChildProcess }).process));
}

export class Children {
  readonly #running = new Set<ChildProcess>();
  readonly #aborted = new Set<ChildProcess>();
  #onExit = () => {};

  get isAnyRunning(): boolean {
    return this.#running.size > 0;
  }

  /** The process IDs of those that were aborted, but are still running. */
  get stopping(): (number | undefined)[] {
    return [...this.#aborted].map(({ pid }) => pid);
  }

  add(child: ChildProcess): void {
    const forget = () => {
      this.#running.delete(child);
      this.#aborted.delete(child);
      this.#onExit();
    };
    this.#running.add(child);
    child.once('exit', forget);
    child.on(errorMonitor as unknown as 'error', ({ name }) => {
      if (child.pid === undefined)
        forget(); // it has never started
      else if (name === 'AbortError' && this.#running.has(child)) this.#aborted.add(child);
    });
  }

  /** Resolves when no aborted child is running. */
  stopped(): Promise<void> {
    return new Promise((resolve) => {
      this.#onExit = () => {
        if (this.#aborted.size === 0) resolve();
      };
      this.#onExit();
    });
  }
}
