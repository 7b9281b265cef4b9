import cron from 'node-cron';
import { Locks } from 'ticketing-locks';
import { keys, work } from './work.js';

const schedule = '* * * * *';
const zone = 'UTC';
const locks = new Locks();

for (const key of keys) {
  const job = locks.scheduled(key, { schedule, zone, stoppable: true }, work);
  cron.schedule(schedule, job, { timezone: zone, missedExecutionTolerance: 30_000 });
}
console.log('ready');
