// A leader election: one hold after another, until the leader's function ends by itself or the caller shuts down.

import { inspect } from 'node:util';
import type { Client } from './client';
import { StoppedError, UnavailableError } from './errors';
import { type Acquired, type Work, acquireAll, perform, release, stemsFrom, warnerOf } from './hold';
import type { Source } from './source';
import type { Terms } from './terms';
import { SECOND, sleep } from './time';

const PAUSE = SECOND; // before each new campaign

/** @internal */
export async function elect<T>(client: Client, terms: Terms, work: Work<T>, source: Source): Promise<T> {
  const { signal } = terms.options;
  for (;;) {
    const settled = await campaign(client, terms, work, source);
    if (settled?.status === 'fulfilled') return settled.value;
    if (settled) throw settled.reason;
    await sleep(PAUSE, signal);
    signal?.throwIfAborted();
  }
}

/** Returns how the function has ended by itself, or nothing. It throws only if a new campaign can't help. */
async function campaign<T>(
  client: Client,
  terms: Terms,
  work: Work<T>,
  source: Source,
): Promise<PromiseSettledResult<T> | undefined> {
  try {
    return await acquireAll(client, terms, source, (acquired) => lead(acquired, work));
  } catch (error) {
    const canPass = error instanceof UnavailableError || error instanceof StoppedError;
    if (!canPass || terms.options.signal?.aborted) throw error;
    client.warn(`${error.message}; campaigning again`);
    return undefined;
  }
}

async function lead<T>(acquired: Acquired, work: Work<T>): Promise<PromiseSettledResult<T> | undefined> {
  const { call, tenure } = acquired;
  const result = await perform(acquired, work);
  const { settled, interruption } = result;
  const loss = await release(acquired, result);
  if (!loss && !interruption) return settled;

  const wasUnnoticed = loss && !tenure.lease.loss();
  if (wasUnnoticed) call.client.warn(loss.message);
  if (settled.status === 'fulfilled') return undefined;
  const reasons = [loss, interruption?.reason, tenure.lease.signal.reason];
  const isExpected = reasons.some((reason) => reason && stemsFrom(settled.reason, reason));
  if (!isExpected) warnerOf(call)(`the former leader's function has failed: ${inspect(settled.reason)}`);
  return undefined;
}
