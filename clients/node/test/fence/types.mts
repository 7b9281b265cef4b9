// The fence takes each driver's own types without a cast. This file is only compiled.

import type { PrismaClient } from '@prisma/client';
import type { Knex } from 'knex';
import type { Client, Pool } from 'pg';
import { Fence } from '../../dist/fence/index.js';
import type { Lock } from '../../dist/index.js';

export async function check(lock: Lock, pool: Pool, client: Client, knex: Knex, prisma: PrismaClient) {
  await new Fence(pool).check(await pool.connect(), lock);
  await new Fence(pool).check(client, [lock], { once: true });
  await knex.transaction((trx) => new Fence(knex).check(trx, lock));
  await prisma.$transaction((tx) => new Fence(prisma).check(tx, lock));

  const extended = prisma.$extends({});
  await extended.$transaction((tx) => new Fence(extended).check(tx, lock));

  // @ts-expect-error A query is not a transaction.
  await new Fence(knex).check(prisma.row, lock);
}
