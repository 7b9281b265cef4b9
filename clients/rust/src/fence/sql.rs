// Code generated from clients/fence-sql. DO NOT EDIT.

#![allow(dead_code)] // no library uses every statement

// Creates the table.
pub(super) const POSTGRESQL_TABLE: &str = "\
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text PRIMARY KEY,
  token    numeric(20) NOT NULL
)";

// Stores a token that is greater than the stored one, and then changes one row. It always locks the key's row.
// The guide shows it to programs without a library.
// Parameters: {key}, {token}.
pub(super) const POSTGRESQL_ONCE: &str = "\
INSERT INTO ticketing_fences (lock_key, token) VALUES ($1, $2::text::numeric)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token";

// Passes the arguments of try_store, all as text, in settings that end with the transaction.
// keys and tokens are arrays in PostgreSQL's syntax, which may be empty. once is true or false.
// frozen_ms is the idle time after which a predecessor counts as frozen, or 0 for never.
// Unless it is 0, the transaction's first key marks the session, because an uncommitted row hides its token.
// The mark is three shared advisory locks: the key's hash, and the halves of the token. Releases rely on that form.
// idle_ms limits the idle time of this transaction, unless it is 0.
// inspect is tables to look for an earlier use of a table, all to look for a savepoint too, or none.
// The first slice is short, so that prepare_retry can end a frozen predecessor before a timeout ends the check.
// It fails until store_outcome has reported the end of the previous store. Two checks that overlap in one
// transaction would otherwise share these settings, and one would take the other's outcome for its own.
// Parameters: {keys}, {tokens}, {once}, {frozen_ms}, {idle_ms}, {inspect}.
pub(super) const POSTGRESQL_PREPARE_STORE: &str = "\
SELECT set_config('ticketing.keys', keys, true) AS keys,
  set_config('ticketing.tokens', tokens, true) AS tokens,
  set_config('ticketing.first', '1', true) AS first_place,
  set_config('ticketing.last', cardinality(keys::text[])::text, true) AS last_place,
  set_config('ticketing.once', once, true) AS once,
  set_config('ticketing.frozen_ms', frozen_ms, true) AS frozen_ms,
  set_config('ticketing.inspect', inspect, true) AS inspect,
  set_config('ticketing.since', extract(epoch FROM clock_timestamp())::text, true) AS since,
  set_config('ticketing.lock_timeout', current_setting('lock_timeout'), true) AS lock_timeout,
  set_config('ticketing.slice_ms', least(
    100, nullif(frozen_ms::bigint, 0),
    nullif(1000 * extract(epoch FROM current_setting('lock_timeout')::interval), 0),
    nullif(ceil(500 * extract(epoch FROM current_setting('statement_timeout')::interval)), 0)
  )::integer::text, true) AS slice_ms,
  set_config('ticketing.storing', 'true', true) AS storing,
  set_config('ticketing.outcome', 'new', true) AS outcome,
  set_config('ticketing.accepted', '0', true) AS accepted,
  set_config('ticketing.blocker', '', true) AS blocker,
  set_config('ticketing.obstacle', '', true) AS obstacle,
  set_config('ticketing.warning', '', true) AS warning,
  CASE WHEN idle_ms <> '0' THEN set_config('idle_in_transaction_session_timeout', idle_ms, true) END AS idle_ms,
  CASE WHEN frozen_ms <> '0' AND token > 0
    AND current_setting('ticketing.marked', true) IS DISTINCT FROM 'true' THEN
    set_config('ticketing.marked', (
      pg_try_advisory_xact_lock_shared(1953195520, hashtext(lock_key)) AND
      pg_try_advisory_xact_lock_shared(1953195521, div(token, 4294967296)::bigint::bit(32)::integer) AND
      pg_try_advisory_xact_lock_shared(1953195522, mod(token, 4294967296)::bigint::bit(32)::integer)
    )::text, true)
  END AS marked
FROM (
  SELECT $1::text, $2::text, $3::text, $4::text, $5::text, $6::text
) AS given (keys, tokens, once, frozen_ms, idle_ms, inspect),
  LATERAL (SELECT (keys::text[])[1], (tokens::numeric[])[1]) AS head (lock_key, token)
WHERE CASE WHEN current_setting('ticketing.storing', true) = 'true' THEN
  CAST((SELECT text 'a check of this transaction has not ended: await the check, and pass all locks') AS boolean)
ELSE true END";

// Inspects the transaction. It then compares and stores each token like once, until one isn't accepted.
// It waits for a key's row only for one slice of time. If it is run again after that, it tries only that key.
// The server compiles each expression for each check, so keep them few. An assignment is cheaper than PERFORM.
pub(super) const POSTGRESQL_TRY_STORE: &str = "\
DO '
#variable_conflict use_column
DECLARE
  commit_guard refcursor;
  keys text[];
  tokens numeric[];
  xmin xid;
  is_exact boolean;
  may_be_nested boolean;
  ignored text;
BEGIN
  IF current_setting(''ticketing.storing'', true) IS DISTINCT FROM ''true'' THEN
    commit_guard := ''ticketing_check'';
    BEGIN
      MOVE commit_guard;
    EXCEPTION WHEN invalid_cursor_name THEN
      RETURN;
    END;
  END IF;
  IF current_setting(''ticketing.inspect'') <> ''none'' AND current_setting(''ticketing.outcome'') = ''new'' THEN
    BEGIN
      PERFORM set_config(''ticketing.outcome'', ''used_table'', true) FROM pg_locks
      WHERE pid = pg_backend_pid() AND locktype = ''relation'' AND relation >= 16384 AND mode <> ''SIReadLock'';
      IF FOUND THEN
        RETURN;
      END IF;
    EXCEPTION WHEN OTHERS THEN
      ignored := set_config(''ticketing.outcome'', ''uninspected'', true);
      ignored := set_config(''ticketing.warning'', SQLERRM, true);
      RETURN;
    END;
  END IF;
  keys := current_setting(''ticketing.keys'');
  tokens := current_setting(''ticketing.tokens'');
  FOR place IN current_setting(''ticketing.first'') .. current_setting(''ticketing.last'') LOOP
    BEGIN
      ignored := set_config(''lock_timeout'', current_setting(''ticketing.slice_ms''), true);
      INSERT INTO ticketing_fences (lock_key, token) VALUES (keys[place], tokens[place])
      ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
      WHERE ticketing_fences.token < excluded.token
        OR ticketing_fences.token = excluded.token AND current_setting(''ticketing.once'') = ''false''
      RETURNING set_config(''ticketing.accepted'', place::text, true), token::text = tokens[place]::text, CASE
        WHEN current_setting(''ticketing.inspect'') <> ''all'' OR NOT may_be_nested THEN false
        WHEN pg_relation_filenode(''ticketing_fences'') IS NULL THEN true
        ELSE age(xmin) <> -1
      END INTO ignored, is_exact, may_be_nested;
      ignored := set_config(''lock_timeout'', current_setting(''ticketing.lock_timeout''), true);
    EXCEPTION WHEN lock_not_available THEN
      ignored := set_config(''ticketing.outcome'', ''waiting'', true);
      ignored := set_config(''ticketing.key'', keys[place], true);
      ignored := set_config(''ticketing.token'', tokens[place]::text, true);
      ignored := set_config(''ticketing.first'', place::text, true);
      ignored := set_config(''ticketing.last'', place::text, true);
      RETURN;
    END;
    CONTINUE WHEN is_exact;
    IF NOT is_exact THEN
      RAISE datatype_mismatch USING MESSAGE = ''the table ticketing_fences has altered a token: use numeric(20)'';
    END IF;
    ignored := set_config(''ticketing.outcome'', ''rejected'', true);
    RETURN;
  END LOOP;
  IF may_be_nested THEN
    IF (SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = ''transactionid'') > 1 THEN
      ignored := set_config(''ticketing.outcome'', ''in_savepoint'', true);
      RETURN;
    END IF;
  END IF;
  ignored := set_config(''ticketing.outcome'', ''accepted'', true);
  IF commit_guard IS NOT NULL THEN
    CLOSE commit_guard;
  END IF;
END
'";

// After the outcome waiting, ends frozen predecessors, applies the caller's timeouts, and chooses the
// next slice. Run it only while the lock is held.
pub(super) const POSTGRESQL_PREPARE_RETRY: &str = "\
DO '
DECLARE
  now_ms numeric := 1000 * extract(epoch FROM clock_timestamp())::numeric;
  own_token numeric := current_setting(''ticketing.token'');
  frozen_ms numeric := nullif(current_setting(''ticketing.frozen_ms''), ''0'');
  lock_ms numeric := nullif(1000 * extract(epoch FROM current_setting(''lock_timeout'')::interval), 0);
  statement_ms numeric := nullif(1000 * extract(epoch FROM current_setting(''statement_timeout'')::interval), 0);
  short_slice_ms numeric := least(500, frozen_ms);
  slice_ms numeric := short_slice_ms + 1000 * extract(epoch FROM current_setting(''deadlock_timeout'')::interval);
  blocker text;
  blocker_token numeric;
  blocked_ms numeric;
  left_ms numeric;
  statement_left_ms numeric := statement_ms - (now_ms - 1000 * current_setting(''ticketing.since'')::numeric);
  predecessors integer[];
  predecessor integer;
  as_login boolean;
  idle_ms numeric;
  is_silent boolean;
  obstacle text;
  warning text;
BEGIN
  BEGIN
    IF NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))) THEN
      slice_ms := short_slice_ms;
    END IF;
    WITH rivals AS (
      SELECT pid, virtualtransaction AS id, bool_and(granted) OR bool_or(waits_elsewhere) AS is_past_check,
        bool_or(is_fence AND mode = ''RowExclusiveLock'') AS has_written,
        max(age(transactionid)) FILTER (WHERE mode = ''ExclusiveLock'') AS xid_age,
        array_agg(objid::bigint ORDER BY classid) FILTER (WHERE is_mark) AS mark
      FROM pg_locks, LATERAL (SELECT
        granted AND relation = ''ticketing_fences''::regclass AND mode IN (''RowShareLock'', ''RowExclusiveLock'')
          AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) AS is_fence,
        granted AND locktype = ''advisory'' AND objsubid = 2
          AND classid BETWEEN 1953195520 AND 1953195522 AS is_mark,
        locktype = ''tuple'' AND relation <> ''ticketing_fences''::regclass
          OR NOT granted AND locktype IN (''advisory'', ''relation'') AS waits_elsewhere
      ) AS kinds
      WHERE pid IS DISTINCT FROM pg_backend_pid()
      GROUP BY pid, virtualtransaction HAVING bool_or(is_fence)
    )
    SELECT array_agg(pid) FILTER (WHERE has_written AND token < own_token AND pid IS NOT NULL) OVER (), id, token
    INTO predecessors, blocker, blocker_token
    FROM rivals, LATERAL (SELECT
      CASE WHEN cardinality(mark) = 3 AND mark[1] = hashtext(current_setting(''ticketing.key''))::oid::bigint THEN
        mark[2] * 4294967296.0 + mark[3]
      END AS token
    ) AS marks
    ORDER BY xid_age IS NULL, (token IS NOT NULL AND is_past_check) DESC,
      id = current_setting(''ticketing.blocker'') DESC, xid_age DESC
    LIMIT 1;
    IF predecessors IS NULL AND blocker_token IS DISTINCT FROM own_token THEN
      obstacle := ''the blocking transaction has no mark of an earlier holder of this key''
        || '': look for it in pg_stat_activity'';
    END IF;
  EXCEPTION WHEN insufficient_privilege THEN
    obstacle := SQLERRM;
  END;
  FOREACH as_login IN ARRAY ARRAY[false, true] LOOP
    EXIT WHEN predecessors IS NULL OR frozen_ms IS NULL;
    obstacle := NULL;
    BEGIN
      SET LOCAL search_path = pg_catalog, pg_temp;
      IF as_login THEN
        SET LOCAL ROLE NONE;
      END IF;
      PERFORM pg_stat_clear_snapshot();
      FOR predecessor, idle_ms, is_silent IN
        SELECT pid, now_ms - 1000 * extract(epoch FROM state_change), wait_event_type = ''Client''
        FROM pg_stat_activity WHERE pid = ANY (predecessors) ORDER BY pid
      LOOP
        BEGIN
          IF is_silent AND idle_ms >= frozen_ms THEN
            PERFORM pg_terminate_backend(predecessor);
            warning := ''ended session '' || predecessor || '' of a frozen earlier holder'';
          ELSIF idle_ms IS NULL THEN
            obstacle := ''the role '' || current_user || '' cannot see the activity of session '' || predecessor
              || '': grant it pg_read_all_stats and pg_signal_backend'';
          END IF;
        EXCEPTION WHEN insufficient_privilege THEN
          obstacle := SQLERRM;
        END;
      END LOOP;
      RAISE raise_exception;
    EXCEPTION
      WHEN raise_exception THEN NULL;
      WHEN insufficient_privilege THEN obstacle := SQLERRM;
    END;
    EXIT WHEN obstacle IS NULL;
  END LOOP;
  blocker := coalesce(blocker, ''unknown'');
  IF blocker <> current_setting(''ticketing.blocker'') THEN
    blocked_ms := least(100, current_setting(''ticketing.slice_ms'')::numeric);
    PERFORM set_config(''ticketing.blocker'', blocker, true);
    PERFORM set_config(''ticketing.blocked_since_ms'', (now_ms - blocked_ms)::text, true);
  ELSE
    blocked_ms := now_ms - current_setting(''ticketing.blocked_since_ms'')::numeric;
  END IF;
  left_ms := least(lock_ms - blocked_ms, statement_left_ms);
  IF warning <> current_setting(''ticketing.warning'') THEN
    left_ms := least(lock_ms, statement_ms / 2);
  ELSIF left_ms <= 0 AND left_ms = statement_left_ms THEN
    RAISE query_canceled USING MESSAGE = ''canceling statement due to statement timeout'',
      DETAIL = concat_ws('': '', ''The fence waited for another transaction'', obstacle);
  ELSIF left_ms <= 0 THEN
    RAISE lock_not_available USING MESSAGE = ''canceling statement due to lock timeout'',
      DETAIL = concat_ws('': '', ''The fence waited for another transaction'', obstacle);
  END IF;
  IF warning IS NULL AND obstacle = current_setting(''ticketing.obstacle'') AND blocked_ms >= frozen_ms THEN
    warning := ''the check waits, and cannot end a frozen holder: '' || obstacle;
  END IF;
  PERFORM set_config(''ticketing.warning'', coalesce(warning, current_setting(''ticketing.warning'')), true);
  PERFORM set_config(''ticketing.obstacle'', coalesce(obstacle, ''''), true);
  PERFORM set_config(''ticketing.slice_ms'', ceil(least(slice_ms, left_ms))::text, true);
END
'";

// After try_store, returns as text its outcome, the number of accepted keys, and the latest warning.
// README.md lists the outcomes. Unless the outcome is waiting, it allows the next prepare_store.
// It reports each final outcome only once, so that no later check of the transaction can take it for its own.
// OFFSET makes it read the settings before it changes one.
pub(super) const POSTGRESQL_STORE_OUTCOME: &str = "\
SELECT outcome, accepted, warning FROM (
  SELECT CASE current_setting('ticketing.storing', true)
      WHEN 'true' THEN current_setting('ticketing.outcome') ELSE 'no_transaction'
    END AS outcome,
    coalesce(nullif(current_setting('ticketing.accepted', true), ''), '0') AS accepted,
    coalesce(current_setting('ticketing.warning', true), '') AS warning
  OFFSET 0
) AS latest, set_config('ticketing.storing', (outcome = 'waiting')::text, true)";

// Reads the stored token as text.
// Parameters: {key}.
pub(super) const POSTGRESQL_RESULT: &str = "\
SELECT token::text AS token FROM ticketing_fences WHERE lock_key = $1";

// Sets a flag until the transaction ends. With has_flag, it finds autocommit without an error.
pub(super) const POSTGRESQL_SET_FLAG: &str = "\
SELECT set_config('ticketing.in_transaction', '1', true)";

// Returns 1 if the transaction of set_flag is still open, otherwise 0 or NULL.
pub(super) const POSTGRESQL_HAS_FLAG: &str = "\
SELECT length(current_setting('ticketing.in_transaction', true))";

// After a rollback, begins a transaction that can't write, for drivers that would begin a normal one.
// SET TRANSACTION would not last if the driver puts each statement into a savepoint.
pub(super) const POSTGRESQL_SEAL: &str = "\
START TRANSACTION READ ONLY";

// Fails the transaction, so that its commit fails too.
pub(super) const POSTGRESQL_FAIL: &str = "\
SELECT CAST('the fence has rejected this transaction' AS integer)";

// Rolls the transaction back and begins another one, unknown to the driver. Fails outside a transaction.
pub(super) const POSTGRESQL_RESTART: &str = "\
ROLLBACK AND CHAIN";

// Makes the current transaction read-only.
pub(super) const POSTGRESQL_FORBID_WRITES: &str = "\
SET TRANSACTION READ ONLY";

// Fails inside a savepoint.
pub(super) const POSTGRESQL_REQUIRE_OUTERMOST: &str = "\
SELECT pg_export_snapshot()";

// Replaces the first prepare_store in a language whose caller can go on during the check.
// It makes a commit fail, because that reads the cursor to its end. So it fails at once outside a transaction.
// try_store reads only the first row. It closes the cursor if it accepts all keys at the first attempt.
// Parameters: {keys}, {tokens}, {once}, {frozen_ms}, {idle_ms}, {inspect}.
pub(super) const POSTGRESQL_FORBID_COMMIT: &str = "\
DECLARE ticketing_check NO SCROLL CURSOR WITH HOLD FOR SELECT 0 FROM (
SELECT set_config('ticketing.keys', keys, true) AS keys,
  set_config('ticketing.tokens', tokens, true) AS tokens,
  set_config('ticketing.first', '1', true) AS first_place,
  set_config('ticketing.last', cardinality(keys::text[])::text, true) AS last_place,
  set_config('ticketing.once', once, true) AS once,
  set_config('ticketing.frozen_ms', frozen_ms, true) AS frozen_ms,
  set_config('ticketing.inspect', inspect, true) AS inspect,
  set_config('ticketing.since', extract(epoch FROM clock_timestamp())::text, true) AS since,
  set_config('ticketing.lock_timeout', current_setting('lock_timeout'), true) AS lock_timeout,
  set_config('ticketing.slice_ms', least(
    100, nullif(frozen_ms::bigint, 0),
    nullif(1000 * extract(epoch FROM current_setting('lock_timeout')::interval), 0),
    nullif(ceil(500 * extract(epoch FROM current_setting('statement_timeout')::interval)), 0)
  )::integer::text, true) AS slice_ms,
  set_config('ticketing.storing', 'true', true) AS storing,
  set_config('ticketing.outcome', 'new', true) AS outcome,
  set_config('ticketing.accepted', '0', true) AS accepted,
  set_config('ticketing.blocker', '', true) AS blocker,
  set_config('ticketing.obstacle', '', true) AS obstacle,
  set_config('ticketing.warning', '', true) AS warning,
  CASE WHEN idle_ms <> '0' THEN set_config('idle_in_transaction_session_timeout', idle_ms, true) END AS idle_ms,
  CASE WHEN frozen_ms <> '0' AND token > 0
    AND current_setting('ticketing.marked', true) IS DISTINCT FROM 'true' THEN
    set_config('ticketing.marked', (
      pg_try_advisory_xact_lock_shared(1953195520, hashtext(lock_key)) AND
      pg_try_advisory_xact_lock_shared(1953195521, div(token, 4294967296)::bigint::bit(32)::integer) AND
      pg_try_advisory_xact_lock_shared(1953195522, mod(token, 4294967296)::bigint::bit(32)::integer)
    )::text, true)
  END AS marked
FROM (
  SELECT $1::text, $2::text, $3::text, $4::text, $5::text, $6::text
) AS given (keys, tokens, once, frozen_ms, idle_ms, inspect),
  LATERAL (SELECT (keys::text[])[1], (tokens::numeric[])[1]) AS head (lock_key, token)
WHERE CASE WHEN current_setting('ticketing.storing', true) = 'true' THEN
  CAST((SELECT text 'a check of this transaction has not ended: await the check, and pass all locks') AS boolean)
ELSE true END
) AS prepared UNION ALL
SELECT CAST((SELECT text 'the commit came before the end of the fence''s check: await the check') AS integer)";

// Undoes forbid_commit, if try_store hasn't. Fails in any other transaction.
pub(super) const POSTGRESQL_ALLOW_COMMIT: &str = "\
CLOSE ticketing_check";

// Creates the table, also in MariaDB.
pub(super) const MYSQL_TABLE: &str = "\
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key varchar(128) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin PRIMARY KEY,
  token    bigint unsigned NOT NULL,
  accepted boolean NOT NULL
) ENGINE=InnoDB";

// Stores a token that is greater than the stored one. It always locks the key's row.
// The row stores the result, because the number of changed rows depends on an option of the driver.
// MySQL has deprecated VALUES(), but MariaDB has no alternative.
// Parameters: {key}, {token}.
pub(super) const MYSQL_ONCE: &str = "\
INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES (?, ?, TRUE)
ON DUPLICATE KEY UPDATE accepted = token < VALUES(token), token = GREATEST(token, VALUES(token))";

// Like once, but also accepts an equal token.
// Parameters: {key}, {token}.
pub(super) const MYSQL_MANY: &str = "\
INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES (?, ?, TRUE)
ON DUPLICATE KEY UPDATE accepted = token <= VALUES(token), token = GREATEST(token, VALUES(token))";

// Reads the stored token as text, and whether the previous statement accepted its token.
// A plain SELECT could read an old snapshot, or take one before the check of a further key has waited.
// Parameters: {key}.
pub(super) const MYSQL_RESULT: &str = "\
SELECT CAST(token AS char) AS token, accepted FROM ticketing_fences WHERE lock_key = ? FOR UPDATE";

// Sets a savepoint. Outside a transaction, the server forgets it at once.
pub(super) const MYSQL_SAVEPOINT: &str = "\
SAVEPOINT ticketing_probe";

// Removes the savepoint. Fails with error 1305 outside a transaction.
pub(super) const MYSQL_RELEASE: &str = "\
RELEASE SAVEPOINT ticketing_probe";

// Returns 1 if autocommit is on, otherwise 0.
pub(super) const MYSQL_AUTOCOMMIT: &str = "\
SELECT @@autocommit + 0";

// Returns a name and a count. A savepoint raises the count if the transaction has used a table,
// because the server passes it to each storage engine in use.
pub(super) const MYSQL_SAVEPOINT_CALLS: &str = "\
SHOW SESSION STATUS LIKE 'Handler_savepoint'";

// Fails with SQLSTATE 25001 after the first use of a table, and also after BEGIN.
pub(super) const MYSQL_REQUIRE_UNUSED: &str = "\
SET TRANSACTION READ WRITE";

// Returns a name and the session's isolation level. Old versions of MariaDB know only the first name, and
// MySQL only the second.
pub(super) const MYSQL_ISOLATION: &str = "\
SHOW SESSION VARIABLES WHERE variable_name IN ('tx_isolation', 'transaction_isolation')";

// Returns the table's storage engine, which must be InnoDB.
pub(super) const MYSQL_ENGINE: &str = "\
SELECT engine FROM information_schema.tables
WHERE table_schema = DATABASE() AND table_name = 'ticketing_fences'";

// Reads the stored token as text, without a wait for its row.
// Parameters: {key}.
pub(super) const MYSQL_STORED: &str = "\
SELECT CAST(token AS char) AS token FROM ticketing_fences WHERE lock_key = ?";

// After a rollback, begins a transaction that can't write, for drivers that would begin a normal one.
pub(super) const MYSQL_SEAL: &str = "\
START TRANSACTION READ ONLY";

// Creates the table. Tokens are text with 20 digits, because SQLite's integers are too small.
pub(super) const SQLITE_TABLE: &str = "\
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text NOT NULL PRIMARY KEY,
  token    text NOT NULL CHECK (length(token) = 20)
)";

// Stores a token that is greater than the stored one, and then changes one row. It always locks the database.
// Parameters: {key}, {token}.
pub(super) const SQLITE_ONCE: &str = "\
INSERT INTO ticketing_fences (lock_key, token) VALUES (?, substr('00000000000000000000' || ?, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token";

// Like once, but also accepts an equal token.
// Parameters: {key}, {token}.
pub(super) const SQLITE_MANY: &str = "\
INSERT INTO ticketing_fences (lock_key, token) VALUES (?, substr('00000000000000000000' || ?, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token <= excluded.token";

// Reads the stored token as text.
// Parameters: {key}.
pub(super) const SQLITE_RESULT: &str = "\
SELECT token FROM ticketing_fences WHERE lock_key = ?";

// Changes nothing, but makes a driver begin its transaction if it does so only before a write.
pub(super) const SQLITE_EMPTY_WRITE: &str = "\
DELETE FROM ticketing_fences WHERE 0";

// Sets the only flag that SQLite clears at the end of a transaction. The triggers of seal_triggers read it.
pub(super) const SQLITE_SEAL: &str = "\
PRAGMA defer_foreign_keys = ON";

// Clears the flag of seal, and keeps the transaction.
pub(super) const SQLITE_UNSEAL: &str = "\
PRAGMA defer_foreign_keys = OFF";

// Returns statements that make each write fail while the flag of seal is set.
// SQLite has no read-only transaction, and query_only would stay on when the connection returns to its pool.
// Virtual tables can't have triggers, and their shadow tables must not: FTS5 then reports a corrupt database.
pub(super) const SQLITE_SEAL_TRIGGERS: &str = "\
SELECT 'CREATE TEMP TRIGGER IF NOT EXISTS ' || quote('ticketing_seal ' || event || ' ' || name)
  || ' BEFORE ' || event || ' ON main.' || quote(name)
  || ' WHEN (SELECT defer_foreign_keys FROM pragma_defer_foreign_keys)'
  || ' BEGIN SELECT RAISE(ABORT, ''the fence has rejected this transaction, so it is read-only''); END'
FROM main.sqlite_master AS own, (SELECT 'INSERT' AS event UNION SELECT 'UPDATE' UNION SELECT 'DELETE')
WHERE type = 'table' AND rootpage > 0 AND name NOT GLOB 'sqlite_*' AND NOT EXISTS (
  SELECT 1 FROM main.sqlite_master WHERE type = 'table' AND rootpage = 0 AND instr(own.name, name || '_') = 1
)";

// Returns statements that remove the triggers of seal_triggers.
pub(super) const SQLITE_UNSEAL_TRIGGERS: &str = "\
SELECT 'DROP TRIGGER temp.' || quote(name) FROM sqlite_temp_master
WHERE type = 'trigger' AND name GLOB 'ticketing_seal *'";

// Makes the connection read-only, for a driver that can see the end of the transaction.
pub(super) const SQLITE_FORBID_WRITES: &str = "\
PRAGMA query_only = ON";

// Undoes forbid_writes.
pub(super) const SQLITE_ALLOW_WRITES: &str = "\
PRAGMA query_only = OFF";

// Returns 1 after forbid_writes, otherwise 0.
pub(super) const SQLITE_WRITES_FORBIDDEN: &str = "\
PRAGMA query_only";
