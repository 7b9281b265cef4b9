// What the fence needs of each driver. The types name none of their packages, so users install only their own.

/** A Pool or Client of pg. */
interface Pg {
  query(statement: string, values: string[]): Promise<{ rows: unknown[] }>;
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/** A Knex instance or transaction. */
interface Knex {
  raw(statement: string, values: string[]): PromiseLike<unknown>;
}

/** A PrismaClient, or the argument of its interactive transaction. */
interface Prisma {
  $queryRawUnsafe(statement: string, ...values: string[]): PromiseLike<unknown>;
}

/** A pool or a transaction of pg, Knex or Prisma, on PostgreSQL. */
export type Database = Pg | Knex | Prisma;

/** Runs a statement, and returns the first column of its first row, if it has one. */
export type Query = (statement: string, ...values: string[]) => Promise<string | undefined>;

export function queryOf(database: Database): Query {
  return async (statement, ...values) => {
    const rows = await rowsOf(database, statement, values);
    if (!Array.isArray(rows)) throw new TypeError('fence: unknown database driver: use pg, Knex or Prisma');
    return rows.length === 0 ? undefined : String(Object.values(rows[0] as object)[0]);
  };
}

async function rowsOf(database: Database, statement: string, values: string[]): Promise<unknown> {
  if ('$queryRawUnsafe' in database) return database.$queryRawUnsafe(statement, ...values);
  const isKnex = 'raw' in database;
  const running = isKnex ? database.raw(statement.replace(/\$\d/g, '?'), values) : database.query(statement, values);
  const result = (await running) as { rows?: unknown };
  return result.rows;
}

const ignore = () => {};

/**
 * Keeps the process alive if a successor ends this session. A client of pg then emits an error, for which its pool
 * doesn't listen while the client is in use. The next statement fails anyway. Knex and Prisma listen themselves.
 */
export function surviveTermination(transaction: Database): void {
  if ('$queryRawUnsafe' in transaction || 'raw' in transaction) return;
  transaction.off('error', ignore);
  transaction.on('error', ignore);
}

/** Reports whether pg has given up at its query_timeout. The server may still run the statement, or never get it. */
export function isClientTimeout(error: unknown): boolean {
  return String(error).includes('Query read timeout');
}
