// Why a lock was lost, as its error and its release say it.

import { SECOND } from './time';

/** Begins the message of an attempt that has reached its limit. */
export const TIMED_OUT = 'no answer within';

const PAUSE_CAUSE = 'or its event loop was blocked';

export interface Loss {
  reason: 'maximum' | 'no_answer' | 'stalled' | 'refused';
  /** It is 0 with "refused". */
  time: number;
}

/** Returns why a lease has run out. The obstacle is why its renewals have failed, or "". */
export function describeExpiry(loss: Loss | undefined, obstacle: string): string {
  if (!loss) return obstacle || `this process was paused, ${PAUSE_CAUSE}`;
  if (loss.reason === 'refused') return `the server no longer accepts the client token: ${obstacle}`;
  const time = `${(loss.time / SECOND).toFixed(1)} s`;
  if (loss.reason === 'stalled') return `this process was paused for at least ${time}, ${PAUSE_CAUSE}`;

  // The last attempt's limit would read like the outage's length.
  const saysMore = obstacle !== '' && !obstacle.includes(TIMED_OUT);
  return saysMore ? `no server answered for ${time}: ${obstacle}` : `no server answered for ${time}`;
}
