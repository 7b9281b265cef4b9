// Detects a call that waits for its caller's own lock.
//
// The asynchronous context only shows where a call was started. A shared queue or a driver's callback passes one
// request's context on to another. So such a call waits like any other, and only a long wait counts as nested.

import { AsyncLocalStorage } from 'node:async_hooks';
import type { ChildProcess } from 'node:child_process';
import type { Body } from './api';
import { Children, watchChildren } from './children';
import type { Client } from './client';
import { HeldError, NestedError } from './errors';
import type { Lease } from './lease';
import type { Tenure } from './lock';
import { IS_NODE } from './runtime';
import { SECOND, after } from './time';

const NESTED_WAIT = 4 * SECOND; // Jest and Vitest give up on a test after 5 s
const ADVICE = 'locks are not reentrant, so call the work directly, or use another key';

/** Before Node 24, an enabled AsyncLocalStorage slows down every promise in the process. */
const IS_CONTEXT_COSTLY = IS_NODE && parseInt(process.versions.node) < 24;

interface Hold {
  client: Client;
  tenure: Tenure;
}

/** The holds inside whose work the current code runs, or was started. */
const context = new AsyncLocalStorage<Hold[]>();
/** The enclosing holds that have caused a warning. Each causes only one, however many calls it starts. */
const warned = new WeakSet<Hold>();
/** How many holds are running, in all contexts. */
let running = 0;

const isRunning = ({ tenure }: Hold) => !tenure.lease.ended.aborted;
const runningHolds = () => (context.getStore() ?? []).filter(isRunning);

function adopt(child: ChildProcess): void {
  for (const { tenure } of runningHolds()) {
    tenure.children ??= new Children(tenure.lease);
    tenure.children.add(child);
  }
}

/** Calls the work of a hold, so that the calls which it starts can find that hold. */
export function enclose<T>(hold: Hold, work: () => T): T {
  if (IS_NODE) watchChildren(adopt);
  running++;
  hold.tenure.lease.ended.listen(() => {
    running--;
    if (running === 0 && IS_CONTEXT_COSTLY) context.disable(); // until the next run
  });
  return context.run([...runningHolds(), hold], work);
}

export function tokensOf({ grants }: Tenure): string[] {
  return [...grants.values()].map((grant) => String(grant.token));
}

/** The holds on the same servers that seem to enclose a call. */
export class Nesting {
  readonly #holds: Hold[];

  constructor(
    private readonly client: Client,
    private readonly keys: string[],
  ) {
    const sharesServers = (other: Hold) => other.client.servers.urls.some((url) => client.servers.urls.includes(url));
    this.#holds = runningHolds().filter(sharesServers);
  }

  /** Returns the tokens that the caller keeps while it waits. A hold of the same key would show as a deadlock. */
  tokens(): string[] {
    const hasOtherKeys = ({ tenure }: Hold) => !this.keys.some((key) => tenure.grants.has(key));
    return this.#holds.filter(hasOtherKeys).flatMap(({ tenure }) => tokensOf(tenure));
  }

  /**
   * Passes on the result of an acquire. It ends the acquire if an enclosing hold keeps a needed key for NESTED_WAIT.
   * That can be a later key of the call, because the holder of this one may wait for it too.
   */
  watch(key: string, lease: Lease, acquire: Promise<Body>): Promise<Body> {
    if (this.#holds.length === 0) return acquire;

    const cancelTimer = after(NESTED_WAIT, () => {
      const own = this.keys.find((needed) => !lease.has(needed) && this.#holderOf(needed));
      const problem = `the work that has started this call still holds it after ${NESTED_WAIT / SECOND} s`;
      if (own) lease.cancel(new NestedError(own, 'nested', `${problem}: ${ADVICE}`));
    });
    return acquire.finally(cancelTimer).catch((error: unknown) => {
      if (error instanceof HeldError) this.#warnIfEnclosed(key);
      throw error;
    });
  }

  #holderOf(key: string): Hold | undefined {
    return this.#holds.find((hold) => isRunning(hold) && hold.tenure.grants.has(key));
  }

  /** A shorter wait ends as held. Callers skip their work then, which would hide a call that is really nested. */
  #warnIfEnclosed(key: string): void {
    const holder = this.#holderOf(key);
    if (!holder || warned.has(holder)) return;
    warned.add(holder);
    this.client.warn(`lock ${JSON.stringify(key)}: held, perhaps by the work that has started this call: ${ADVICE}`);
  }
}
