-- table: Creates the table.
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text PRIMARY KEY,
  token    numeric(20) NOT NULL
);

-- once: Stores a token that is greater than the stored one, and then changes one row. It always locks the key's row.
INSERT INTO ticketing_fences (lock_key, token) VALUES ({key}, {token}::text::numeric)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token;

-- many: Like once, but also accepts an equal token.
INSERT INTO ticketing_fences (lock_key, token) VALUES ({key}, {token}::text::numeric)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token <= excluded.token;

-- result: Reads the stored token as text.
SELECT token::text AS token FROM ticketing_fences WHERE lock_key = {key};

-- savepoint: Fails with SQLSTATE 25P01 outside a transaction.
SAVEPOINT ticketing_fence;

-- release: Removes the savepoint.
RELEASE SAVEPOINT ticketing_fence;

-- set_flag: Sets a flag until the transaction ends. With has_flag, it finds autocommit without an error.
SELECT set_config('ticketing.in_transaction', '1', true);

-- has_flag: Returns 1 if the transaction of set_flag is still open, otherwise 0 or NULL.
SELECT length(current_setting('ticketing.in_transaction', true));

-- used_tables: Returns more than 0 if the transaction has used a table, because that leaves a lock until its end.
-- Smaller numbers belong to the system's catalogs.
SELECT count(*) FROM pg_locks
WHERE pid = pg_backend_pid() AND locktype = 'relation' AND relation >= 16384;

-- in_savepoint: After once or many, returns more than 0 if that ran inside a savepoint, which then has a transaction
-- ID of its own. A read of the row's xmin would make transactions of other keys fail at SERIALIZABLE.
SELECT count(*) - 1 FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'transactionid';

-- mark_holder: Shows other sessions the key's hash and the halves of the token, which an uncommitted row hides.
-- The halves are signed 32-bit integers. Shared advisory locks don't wait for each other. Returns the session's ID.
SELECT pg_backend_pid(),
  pg_try_advisory_xact_lock_shared(1953195520, hashtext({key})) AND
  pg_try_advisory_xact_lock_shared(1953195521, {high}) AND
  pg_try_advisory_xact_lock_shared(1953195522, {low});

-- end_frozen: Ends the sessions that block a session, have a smaller token of its key, and have waited so many
-- seconds for their client. Returns a row for each.
WITH RECURSIVE waiter (pid) AS (
  SELECT {session}::integer
), blockers (pid) AS (
  SELECT pid FROM waiter UNION SELECT unnest(pg_blocking_pids(pid)) FROM blockers
), marks AS (
  SELECT pid, array_agg(objid::bigint ORDER BY classid) AS mark FROM pg_locks
  WHERE locktype = 'advisory' AND objsubid = 2 AND classid BETWEEN 1953195520 AND 1953195522
  GROUP BY pid HAVING count(*) = 3
)
SELECT pg_terminate_backend(theirs.pid)
FROM blockers JOIN marks theirs USING (pid) JOIN pg_stat_activity USING (pid), waiter JOIN marks mine USING (pid)
WHERE theirs.mark[1] = mine.mark[1] AND theirs.mark < mine.mark
  AND wait_event_type = 'Client' AND extract(epoch FROM clock_timestamp() - state_change) >= {seconds}::float8;

-- cancel_wait: Cancels the statement of a blocked session, for drivers that can't. The mark shows that the session is
-- still in the transaction that has this half of a token. It uses CAST because some drivers paste the number in,
-- and -1::integer::oid would negate last.
SELECT pg_cancel_backend(pid) FROM pg_locks
WHERE pid = {session}::integer AND locktype = 'advisory' AND objsubid = 2 AND classid = 1953195522
  AND objid = CAST({low} AS integer)::oid AND cardinality(pg_blocking_pids(pid)) > 0;

-- limit_idle: Limits the idle time of this transaction. The milliseconds are text.
SELECT set_config('idle_in_transaction_session_timeout', {milliseconds}, true);

-- seal: After a rollback, begins a transaction that can't write, for drivers that would begin a normal one.
-- SET TRANSACTION would not last if the driver puts each statement into a savepoint.
START TRANSACTION READ ONLY;

-- read_only: Returns on if the transaction can't write, otherwise off.
SELECT current_setting('transaction_read_only');

-- undo: Returns to the savepoint after a failed statement.
ROLLBACK TO SAVEPOINT ticketing_fence;

-- fail: Fails the transaction, so that its commit fails too.
SELECT CAST('the fence has rejected this transaction' AS integer);

-- restart: Rolls the transaction back and begins another one, unknown to the driver. Fails outside a transaction.
ROLLBACK AND CHAIN;

-- forbid_writes: Makes the current transaction read-only.
SET TRANSACTION READ ONLY;

-- require_outermost: Fails inside a savepoint.
SELECT pg_export_snapshot();
