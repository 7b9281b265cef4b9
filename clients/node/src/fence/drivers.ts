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

/** Runs one statement, which has no parameters. It returns the rows as objects, or a result with `rows`. */
type Execute = (statement: string) => PromiseLike<unknown>;

/**
 * A PostgreSQL pool or transaction of pg, Knex or Prisma. For any other library, pass a function that runs one SQL
 * statement and returns its result, such as `(sql) => tx.execute(sql)`.
 */
export type Database = Pg | Knex | Prisma | Execute;

/** Runs a statement, and returns the columns of its first row as text, or none without a row. */
export type Query = (statement: string, ...values: string[]) => Promise<string[]>;

type Driver = (statement: string, values: string[]) => PromiseLike<unknown>;

const ADVICE =
  'pass pg, Knex or Prisma (tested with version 6; version 8 is not supported), ' +
  'or a function that runs a statement, as in (sql) => tx.execute(sql)';

/** Adapts what a Fence is made from. It throws a TypeError for an unknown object. */
export function poolQuery(pool: Database): Query {
  const query = queryOf(driverOf(pool));

  // Drizzle and Kysely use the clients of such a pool, but don't show them to the fence.
  const isPgPool = isPg(pool) && 'totalCount' in pool;
  if (isPgPool) {
    const events = pool as unknown as NodeJS.EventEmitter;
    events.off('acquire', surviveTermination).on('acquire', surviveTermination);
  }
  return query;
}

/** Adapts what a check is given. It throws a TypeError for an unknown object. */
export function transactionQuery(transaction: Database): Query {
  const query = queryOf(driverOf(transaction));
  if (isPrisma(transaction) || isKnex(transaction) || isExecute(transaction)) return query;
  if (!isPg(transaction)) throw refusal(nameOf(transaction), ADVICE);
  surviveTermination(transaction);
  return query;
}

const has = (value: unknown, method: string) => typeof (value as Record<string, unknown>)?.[method] === 'function';

const isPrisma = (value: unknown): value is Prisma => has(value, '$queryRawUnsafe');
const isKnex = (value: unknown): value is Knex => has(value, 'raw');
const isExecute = (value: unknown): value is Execute => typeof value === 'function';
const isPg = (value: unknown): value is Pg => has(value, 'query') && has(value, 'on') && has(value, 'off');

function driverOf(database: Database): Driver {
  if (has(database, 'unsafe')) throw refusal('the sql of postgres.js', 'pass (sql) => tx.unsafe(sql)');
  if (has(database, 'escapeId')) throw refusal(`${nameOf(database)} of MySQL`, 'the fence needs PostgreSQL');

  if (isPrisma(database)) return (statement, values) => database.$queryRawUnsafe(statement, ...values);
  if (isKnex(database)) {
    const dialect = (database as { client?: { dialect?: string } }).client?.dialect ?? 'postgresql';
    if (dialect !== 'postgresql') throw refusal(`Knex on ${dialect}`, 'the fence needs PostgreSQL');
    return (statement, values) => database.raw(statement.replace(/\$\d/g, '?'), values);
  }
  if (isExecute(database)) return (statement, values) => database(withLiterals(statement, values));
  if (has(database, 'query')) return (statement, values) => database.query(statement, values);
  throw refusal(nameOf(database), ADVICE);
}

function refusal(name: string, advice: string): TypeError {
  return new TypeError(`fence: cannot use ${name}: ${advice}`);
}

/** Never prints the value, which may be a URL with a password. */
function nameOf(value: unknown): string {
  return value === undefined || value === null ? String(value) : `this ${value.constructor?.name || 'object'}`;
}

/**
 * Replaces the parameters, which each library passes in its own way. All characters but letters and digits become
 * escapes, so no key can end its literal, or look like a library's placeholder.
 */
function withLiterals(statement: string, values: string[]): string {
  const escape = (character: string) => `\\U${character.codePointAt(0)?.toString(16).padStart(8, '0')}`;
  const literals = values.map((value) => `E'${value.replace(/[^A-Za-z0-9]/gu, escape)}'`);
  return statement.replace(/\$(\d)/g, (parameter, number) => literals[number - 1] ?? parameter);
}

function queryOf(driver: Driver): Query {
  return async (statement, ...values) => {
    const [row] = rowsOf(await driver(statement, values));
    return Object.values(row ?? {}).map(String);
  };
}

/** Refuses any other shape, because a misread result could pass for an accepted token. */
function rowsOf(result: unknown): object[] {
  const isSequelize = Array.isArray(result) && result.length === 2 && Array.isArray(result[0]); // rows and metadata
  const rows: unknown = isSequelize ? result[0] : ((result as { rows?: unknown } | undefined)?.rows ?? result);
  const areObjects = Array.isArray(rows) && rows.every((row) => typeof row === 'object' && row);
  if (areObjects) return rows;
  throw new TypeError('fence: a statement gave no rows: return them as an array of objects, or as { rows }');
}

const ignore = () => {};

/**
 * Keeps the process alive if a successor ends this session. A client of pg then emits an error, for which its pool
 * doesn't listen while the client is in use. The next statement fails anyway. Knex and Prisma listen themselves.
 */
function surviveTermination(client: Pg): void {
  client.off('error', ignore);
  client.on('error', ignore);
}

/** Returns the query_timeout of a client of pg, or of the one in a Knex transaction. Without one, it is Infinity. */
export function clientTimeoutOf(transaction: Database): number {
  type Settings = { query_timeout?: unknown };
  type Owner = { connectionParameters?: Settings; client?: { connectionSettings?: Settings } };
  const { connectionParameters, client } = transaction as Owner;
  const settings = isKnex(transaction) ? client?.connectionSettings : connectionParameters;
  return Number(settings?.query_timeout) || Infinity;
}

/** Reports whether pg has given up at its query_timeout. The server may still run the statement, or never get it. */
export function isClientTimeout(error: unknown): boolean {
  const cause = (error as Error | undefined)?.cause; // Drizzle wraps the driver's errors
  return [error, cause].some((one) => String(one).includes('Query read timeout'));
}
