// Why the server rejects acquires, by the reason's name in the API. No side effects.

/** @type {Record<string, [name: string, why: string, advice?: string]>} */
const reasons = {
  acquires: [
    'Too many requests',
    'More requests arrived at once than the server could store.',
    'Check for slow disks.',
  ],
  keys: [
    'Too many keys',
    'The server had reached its limit of active keys.',
    'Look for leases that are longer than the work, and for keys that are never released.',
  ],
  waiters: [
    'Too many waiters',
    'The server had reached its limit of waiters for all keys together.',
    'Find the slow holder on the Requests page, or raise max_total_waiters.',
  ],
  key_waiters: [
    'Queue full',
    'The key had reached the limit of waiters for one key.',
    'Find the slow holder on the Requests page, or raise max_waiters.',
  ],
  draining: [
    'Node draining',
    'The node was stopping or transferring its leadership.',
    'Clients switch to another node.',
  ],
  grace_period: [
    'Grace period',
    'After a restore or a crash, the server waits up to 250 seconds before it grants locks.',
  ],
  crowded: [
    'Few connections left',
    'The server was keeping its last connections for holders.',
    'Waiters return later and keep their places.',
  ],
  not_proposed: ['Not replicated', 'The cluster did not accept the request.', 'Check that it has a leader.'],
  dropped: ['Dropped', 'An admin dropped the waiter.', 'History lists the actions of admins.'],
  denied: ['Denied', 'The client token is not allowed in this namespace.', 'The Clients page lists the namespaces.'],
  lock_quota: ['Lock quota', 'The namespace has reached its quota of locks.', 'The setting is max_locks.'],
  waiter_quota: ['Waiter quota', 'The namespace has reached its quota of waiters.', 'The setting is max_waiters.'],
  zone: ['Wrong time zone', 'The job uses a different time zone.'],
  clock: ['Wrong clock', 'The client’s clock is far from the server’s, or the job’s record has a time in the future.'],
  schedule: ['Invalid schedule', 'The schedule or its time zone is invalid.'],
  jobs_full: ['Too many jobs', 'The server has reached its limit of jobs.'],
  in_memory: ['No data directory', 'Scheduled jobs need a server with a data directory.'],
  no_takeover: ['No takeover', 'A run for the same scheduled time was stopped, and must not be repeated.'],
  level: ['Feature level too low', 'The request used a feature that the cluster hadn’t enabled yet.'],
};

/** Explains a reason. One that only a newer server knows has just a name. @param {string} reason */
export function rejectionOf(reason) {
  const [name, why = '', advice = ''] = Object.hasOwn(reasons, reason)
    ? reasons[reason]
    : [reason.replaceAll('_', ' ')];
  return { name, why, advice };
}

/**
 * Returns the reasons for which acquires were rejected. The API repeats grace_period under its former name, quiet.
 * @param {Api.Admission['rejected']} rejected
 */
export function countedReasons(rejected) {
  return Object.keys(rejected).filter((reason) => rejected[reason] > 0 && reason !== 'quiet');
}
