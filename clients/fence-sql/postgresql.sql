-- table: Creates the table.
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text PRIMARY KEY,
  token    numeric(20) NOT NULL
);

-- once: Stores a token that is greater than the stored one, and then changes one row. It always locks the key's row.
-- The guide shows it to programs without a library.
INSERT INTO ticketing_fences (lock_key, token) VALUES ({key}, {token}::text::numeric)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token;

-- prepare_store: Passes the arguments of try_store, all as text, in settings that end with the transaction.
-- once is true or false. frozen_ms is the idle time after which a predecessor counts as frozen, or 0 for never.
-- Unless it is 0, the transaction's first key marks the session, because an uncommitted row hides its token.
-- The mark is three shared advisory locks: the key's hash, and the halves of the token. Releases rely on that form.
-- It fails until store_outcome has reported the end of the previous store. Two checks that overlap in one
-- transaction would otherwise share these settings, and one would take the other's outcome for its own.
SELECT set_config('ticketing.key', lock_key, true) AS lock_key,
  set_config('ticketing.token', token, true) AS token,
  set_config('ticketing.once', once, true) AS once,
  set_config('ticketing.frozen_ms', frozen_ms, true) AS frozen_ms,
  set_config('ticketing.since', extract(epoch FROM clock_timestamp())::text, true) AS since,
  set_config('ticketing.lock_timeout', current_setting('lock_timeout'), true) AS lock_timeout,
  set_config('ticketing.slice_ms', least(
    500, nullif(frozen_ms::bigint, 0),
    nullif(1000 * extract(epoch FROM current_setting('lock_timeout')::interval), 0)
  )::integer::text, true) AS slice_ms,
  set_config('ticketing.storing', 'true', true) AS storing,
  set_config('ticketing.outcome', 'new', true) AS outcome,
  set_config('ticketing.obstacle', '', true) AS obstacle,
  set_config('ticketing.warning', '', true) AS warning,
  CASE WHEN frozen_ms <> '0' AND current_setting('ticketing.marked', true) IS DISTINCT FROM 'true' THEN
    set_config('ticketing.marked', (
      pg_try_advisory_xact_lock_shared(1953195520, hashtext(lock_key)) AND
      pg_try_advisory_xact_lock_shared(1953195521, div(token::numeric, 4294967296)::bigint::bit(32)::integer) AND
      pg_try_advisory_xact_lock_shared(1953195522, mod(token::numeric, 4294967296)::bigint::bit(32)::integer)
    )::text, true)
  END AS marked
FROM (SELECT {key}::text, {token}::text, {once}::text, {frozen_ms}::text) AS given (lock_key, token, once, frozen_ms)
WHERE CASE WHEN current_setting('ticketing.storing', true) = 'true' THEN
  CAST((SELECT text 'another check of this transaction has not ended: pass all locks to one check') AS boolean)
ELSE true END;

-- try_store: Compares and stores the token like once, but waits for the key's row only for one slice of time.
-- The server compiles it for each check, so keep it short. An assignment is cheaper than PERFORM.
DO $$
DECLARE
  ignored text;
BEGIN
  ignored := set_config('lock_timeout', current_setting('ticketing.slice_ms'), true);
  INSERT INTO ticketing_fences (lock_key, token)
  VALUES (current_setting('ticketing.key'), current_setting('ticketing.token')::numeric)
  ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
  WHERE ticketing_fences.token < excluded.token
    OR ticketing_fences.token = excluded.token AND current_setting('ticketing.once') = 'false';
  ignored := set_config('ticketing.outcome', CASE WHEN FOUND THEN 'accepted' ELSE 'rejected' END, true);
  ignored := set_config('lock_timeout', current_setting('ticketing.lock_timeout'), true);
EXCEPTION WHEN lock_not_available THEN
  -- The rollback of the block has restored lock_timeout.
  ignored := set_config('ticketing.outcome', 'waiting', true);
END
$$;

-- prepare_retry: After the outcome waiting, applies the caller's timeouts, ends frozen predecessors, and chooses the
-- next slice. Run it only while the lock is held.
DO $$
DECLARE
  frozen_ms numeric := nullif(current_setting('ticketing.frozen_ms'), '0');
  waited_ms numeric :=
    1000 * (extract(epoch FROM clock_timestamp()) - current_setting('ticketing.since')::numeric);
  lock_ms numeric := nullif(1000 * extract(epoch FROM current_setting('lock_timeout')::interval), 0);
  statement_ms numeric := nullif(1000 * extract(epoch FROM current_setting('statement_timeout')::interval), 0);
  left_ms numeric := least(lock_ms, statement_ms) - waited_ms;
  short_slice_ms numeric := least(500, frozen_ms);
  slice_ms numeric := short_slice_ms + 1000 * extract(epoch FROM current_setting('deadlock_timeout')::interval);
  predecessors integer[];
  predecessor integer;
  idle_ms numeric;
  is_silent boolean;
  obstacle text;
BEGIN
  -- The caller's timeouts count for all slices together.
  IF left_ms <= 0 AND statement_ms = least(lock_ms, statement_ms) THEN
    RAISE query_canceled USING MESSAGE = 'canceling statement due to statement timeout';
  ELSIF left_ms <= 0 THEN
    RAISE lock_not_available USING MESSAGE = 'canceling statement due to lock timeout';
  END IF;
  BEGIN
    -- PostgreSQL finds a deadlock only in a wait that outlasts deadlock_timeout.
    -- None exists unless a session waits for this one.
    IF NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))) THEN
      slice_ms := short_slice_ms;
    END IF;
    -- A predecessor has this key's mark with a smaller token, and has written to this table,
    -- not to one of another schema. Several can exist, because a check that waits has begun to write too.
    SELECT array_agg(pid) INTO predecessors FROM (
      SELECT pid, array_agg(objid::bigint ORDER BY classid) FILTER (WHERE locktype = 'advisory') AS mark
      FROM pg_locks
      WHERE granted AND pid <> pg_backend_pid()
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        AND (locktype = 'advisory' AND objsubid = 2 AND classid BETWEEN 1953195520 AND 1953195522
          OR relation = 'ticketing_fences'::regclass AND mode = 'RowExclusiveLock')
      GROUP BY pid HAVING bool_or(locktype = 'relation')
    ) AS writers
    WHERE cardinality(mark) = 3 AND mark[1] = hashtext(current_setting('ticketing.key'))::oid::bigint
      AND mark[2] * 4294967296.0 + mark[3] < current_setting('ticketing.token')::numeric;
    IF predecessors IS NULL THEN
      obstacle := 'the blocking transaction has no mark of an earlier holder of this key'
        || ': look for it in pg_stat_activity';
    END IF;
    -- A transaction otherwise keeps its first view of pg_stat_activity.
    PERFORM pg_stat_clear_snapshot();
    FOR predecessor, idle_ms, is_silent IN
      SELECT pid, 1000 * extract(epoch FROM clock_timestamp() - state_change), wait_event_type = 'Client'
      FROM pg_stat_activity WHERE pid = ANY (predecessors) ORDER BY pid
    LOOP
      BEGIN
        IF is_silent AND idle_ms >= frozen_ms THEN
          PERFORM pg_terminate_backend(predecessor);
          PERFORM set_config('ticketing.warning',
            'ended session ' || predecessor || ' of a frozen earlier holder', true);
        ELSIF idle_ms IS NULL THEN
          obstacle := 'this role cannot see the activity of session ' || predecessor
            || ': grant it pg_read_all_stats and pg_signal_backend';
        END IF;
      EXCEPTION WHEN insufficient_privilege THEN
        -- The role may still be allowed to end the next one.
        obstacle := SQLERRM;
      END;
    END LOOP;
  EXCEPTION WHEN insufficient_privilege THEN
    obstacle := SQLERRM;
  END;
  -- An obstacle must outlast a slice. Otherwise a blocker that has just ended would be reported as one without a mark.
  IF obstacle = current_setting('ticketing.obstacle') AND waited_ms >= frozen_ms THEN
    PERFORM set_config('ticketing.warning',
      'the check waits, and cannot end a frozen holder: ' || obstacle, true);
  END IF;
  PERFORM set_config('ticketing.obstacle', coalesce(obstacle, ''), true);
  PERFORM set_config('ticketing.slice_ms', ceil(least(slice_ms, left_ms))::text, true);
END
$$;

-- store_outcome: After try_store, returns accepted, rejected or waiting, and the latest warning or an empty text.
-- Unless the outcome is waiting, it allows the next prepare_store.
SELECT current_setting('ticketing.outcome') AS outcome, current_setting('ticketing.warning') AS warning
FROM set_config('ticketing.storing', (current_setting('ticketing.outcome') = 'waiting')::text, true);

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

-- in_savepoint: After try_store, returns more than 0 if that ran inside a savepoint, which then has a transaction
-- ID of its own. A read of the row's xmin would make transactions of other keys fail at SERIALIZABLE.
SELECT count(*) - 1 FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'transactionid';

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

-- forbid_commit: Makes a commit fail until allow_commit, for a language whose caller can go on during the check.
-- Only the commit runs the cursor's query. So this fails at once outside a transaction.
DECLARE ticketing_check CURSOR WITH HOLD FOR
SELECT CAST((SELECT text 'the commit came before the end of the fence''s check: await the check') AS integer);

-- allow_commit: Undoes forbid_commit. Fails in any other transaction.
CLOSE ticketing_check;
