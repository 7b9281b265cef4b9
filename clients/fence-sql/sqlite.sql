-- table: Creates the table. Tokens are text with 20 digits, because SQLite's integers are too small.
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text NOT NULL PRIMARY KEY,
  token    text NOT NULL CHECK (length(token) = 20)
);

-- once: Stores a token that is greater than the stored one, and then changes one row. It always locks the database.
INSERT INTO ticketing_fences (lock_key, token) VALUES ({key}, substr('00000000000000000000' || {token}, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token;

-- many: Like once, but also accepts an equal token.
INSERT INTO ticketing_fences (lock_key, token) VALUES ({key}, substr('00000000000000000000' || {token}, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token <= excluded.token;

-- result: Reads the stored token as text.
SELECT token FROM ticketing_fences WHERE lock_key = {key};

-- empty_write: Changes nothing, but makes a driver begin its transaction if it does so only before a write.
DELETE FROM ticketing_fences WHERE 0;

-- seal: Sets the only flag that SQLite clears at the end of a transaction. The triggers of seal_triggers read it.
PRAGMA defer_foreign_keys = ON;

-- unseal: Clears the flag of seal, and keeps the transaction.
PRAGMA defer_foreign_keys = OFF;

-- seal_triggers: Returns statements that make each write fail while the flag of seal is set.
-- SQLite has no read-only transaction, and query_only would stay on when the connection returns to its pool.
-- Virtual tables can't have triggers, and their shadow tables must not: FTS5 then reports a corrupt database.
SELECT 'CREATE TEMP TRIGGER IF NOT EXISTS ' || quote('ticketing_seal ' || event || ' ' || name)
  || ' BEFORE ' || event || ' ON main.' || quote(name)
  || ' WHEN (SELECT defer_foreign_keys FROM pragma_defer_foreign_keys)'
  || ' BEGIN SELECT RAISE(ABORT, ''the fence has rejected this transaction, so it is read-only''); END'
FROM main.sqlite_master AS own, (SELECT 'INSERT' AS event UNION SELECT 'UPDATE' UNION SELECT 'DELETE')
WHERE type = 'table' AND rootpage > 0 AND name NOT GLOB 'sqlite_*' AND NOT EXISTS (
  SELECT 1 FROM main.sqlite_master WHERE type = 'table' AND rootpage = 0 AND instr(own.name, name || '_') = 1
);

-- unseal_triggers: Returns statements that remove the triggers of seal_triggers.
SELECT 'DROP TRIGGER temp.' || quote(name) FROM sqlite_temp_master
WHERE type = 'trigger' AND name GLOB 'ticketing_seal *';

-- forbid_writes: Makes the connection read-only, for a driver that can see the end of the transaction.
PRAGMA query_only = ON;

-- allow_writes: Undoes forbid_writes.
PRAGMA query_only = OFF;

-- writes_forbidden: Returns 1 after forbid_writes, otherwise 0.
PRAGMA query_only;
