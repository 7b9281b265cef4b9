import type { Body } from './api';
import type { Client } from './client';
import { UnavailableError } from './errors';
import { Request } from './request';
import { duration } from './terms';
import { SECOND, keepAlive } from './time';

const MAX_POLL = 5 * SECOND; // an observer notices a silent server after this time

/** The holders of a lock at one moment, as `Locks.observe` yields them. They may have changed by the time you look. */
export interface Observation {
  /** The holders with their fencing tokens, names and notes. If there are more than 64, these are the oldest 64. */
  holders: { token: bigint; name: string; note: string }[];
  /** The total number of holders, including any that `holders` leaves out. */
  count: number;
  /** Set if no server answers. The other fields then repeat the last known state, which may be outdated. */
  cutOff?: UnavailableError;
}

export async function* observe(client: Client, key: string, signal?: AbortSignal): AsyncGenerator<Observation, void> {
  const request = new Request(client.servers, 'holders', signal, { mayWait: true });
  const poll = Math.min(client.poll, MAX_POLL);
  let state: Observation = { holders: [], count: 0 };
  let version: string | undefined;
  try {
    while (!signal?.aborted) {
      const isCurrent = version !== undefined && request.failures === 0;
      const sent = isCurrent ? request.send({ key, version, wait: duration(poll) }, { poll }) : request.send({ key });
      const answer = await keepAlive(sent);
      if (signal?.aborted) return;
      if (answer.code === 'ok') {
        if (answer.body.version === version && !state.cutOff) continue;
        version = answer.body.version;
        state = observationOf(answer.body);
        yield state;
        continue;
      }

      request.throwIfHopeless(key, answer);
      if (request.failures >= request.round && !state.cutOff) {
        state = { ...state, cutOff: new UnavailableError(key, answer.code, answer.message) };
        yield state;
      }
      await keepAlive(request.pause(Infinity));
    }
  } finally {
    request.close();
  }
}

function observationOf({ holders = [], count = 0 }: Body): Observation {
  return { holders: holders.map(({ token, name, note }) => ({ token: BigInt(token), name, note })), count };
}
