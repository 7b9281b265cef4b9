// Holds a lock with each client file in its arguments, and prints the results. The process must then end by itself.

import process from 'node:process';
import { Locks } from 'ticketing-locks';

for (const clientFile of process.argv.slice(2)) {
  const held = new Locks({ clientFile }).hold('runtime', (lock) => (lock.signal.aborted ? 'aborted' : 'held'));
  console.log(await held.catch((error) => error.code));
}
