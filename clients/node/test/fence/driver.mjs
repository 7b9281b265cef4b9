// The transactions of the driver for the table of cases. clients/cases/README.md has their protocol.

import { AlreadyAppliedError, Fence, StaleError, UnprotectedError } from '../../dist/fence/index.js';
import { DRIVERS, targetOf } from './databases.mjs';

const CONNECTIONS = 4;

class Rollback extends Error {}

const databases = new Map();

async function open(driver, url) {
  const database = await DRIVERS[driver](url, CONNECTIONS);
  const fence = new Fence(database.pool, { frozenAfter: 1000 });
  await fence.migrate();
  return { ...database, fence };
}

function resultOf(error) {
  if (error instanceof Rollback) return 'ok';
  if (error instanceof StaleError || error instanceof AlreadyAppliedError) return error.code;
  if (error instanceof UnprotectedError) return 'refused';
  return `error ${error.message.replaceAll('\n', ' ')}`;
}

/** Runs "begin" or "connect", and the task's commands until the end of that transaction. */
export async function transact(task, [start, driver, url], lockOf) {
  const name = `${driver} ${url}`;
  if (!databases.has(name)) databases.set(name, open(driver, url));
  const answer = async (action) => task.print(await Promise.resolve(action).then(() => 'ok', resultOf));

  // The start of a transaction or savepoint answers here, and its end answers when the driver's call has returned.
  const serve = async (database, handle) => {
    const work = (inner) => serve(database, inner);
    const target = targetOf(database, handle);
    task.print('ok');
    for (;;) {
      const [command, ...words] = await task.next();
      const [argument, once] = words;
      if (command === 'commit') return;
      if (command === 'rollback') throw new Rollback();
      if (command === 'fence') await answer(database.fence.check(target, lockOf(argument), { once: Boolean(once) }));
      else if (command === 'execute') await answer(database.execute(handle)(words.join(' ')));
      else await answer(database[command](handle, command === 'savepoint' ? work : argument));
    }
  };
  await answer(databases.get(name).then((database) => database[start]((handle) => serve(database, handle))));
}
