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
-- keys and tokens are arrays in PostgreSQL's syntax, which may be empty. once is true or false.
-- frozen_ms is the idle time after which a predecessor counts as frozen, or 0 for never.
-- Unless it is 0, the transaction's first key marks the session, because an uncommitted row hides its token.
-- The mark is three shared advisory locks: the key's hash, and the halves of the token. Releases rely on that form.
-- idle_ms limits the idle time of this transaction, unless it is 0.
-- inspect is tables to look for an earlier use of a table, all to look for a savepoint too, or none.
-- The first slice is short, so that prepare_retry can end a frozen predecessor before a timeout ends the check.
-- It fails until store_outcome has reported the end of the previous store. Two checks that overlap in one
-- transaction would otherwise share these settings, and one would take the other's outcome for its own.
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
  SELECT {keys}::text, {tokens}::text, {once}::text, {frozen_ms}::text, {idle_ms}::text, {inspect}::text
) AS given (keys, tokens, once, frozen_ms, idle_ms, inspect),
  LATERAL (SELECT (keys::text[])[1], (tokens::numeric[])[1]) AS head (lock_key, token)
WHERE CASE WHEN current_setting('ticketing.storing', true) = 'true' THEN
  CAST((SELECT text 'a check of this transaction has not ended: await the check, and pass all locks') AS boolean)
ELSE true END;

-- try_store: Inspects the transaction. It then compares and stores each token like once, until one isn't accepted.
-- It waits for a key's row only for one slice of time. If it is run again after that, it tries only that key.
-- The server compiles each expression for each check, so keep them few. An assignment is cheaper than PERFORM.
DO $$
#variable_conflict use_column
DECLARE
  commit_guard refcursor;
  keys text[];
  tokens numeric[];
  -- It stands in for the column of that name if the table is a view.
  xmin xid;
  is_exact boolean;
  may_be_nested boolean;
  ignored text;
BEGIN
  IF current_setting('ticketing.storing', true) IS DISTINCT FROM 'true' THEN
    -- Either the cursor of forbid_commit has the arguments, or they have ended with their transaction.
    commit_guard := 'ticketing_check';
    BEGIN
      MOVE commit_guard;
    EXCEPTION WHEN invalid_cursor_name THEN
      RETURN;
    END;
  END IF;
  IF current_setting('ticketing.inspect') <> 'none' AND current_setting('ticketing.outcome') = 'new' THEN
    BEGIN
      -- The use of a table leaves a lock until the transaction ends. Smaller numbers belong to the system's catalogs.
      -- An SIReadLock doesn't count, because it can be left from an earlier serializable transaction.
      PERFORM set_config('ticketing.outcome', 'used_table', true) FROM pg_locks
      WHERE pid = pg_backend_pid() AND locktype = 'relation' AND relation >= 16384 AND mode <> 'SIReadLock';
      IF FOUND THEN
        RETURN;
      END IF;
    EXCEPTION WHEN OTHERS THEN
      ignored := set_config('ticketing.outcome', 'uninspected', true);
      ignored := set_config('ticketing.warning', SQLERRM, true);
      RETURN;
    END;
  END IF;
  keys := current_setting('ticketing.keys');
  tokens := current_setting('ticketing.tokens');
  FOR place IN current_setting('ticketing.first') .. current_setting('ticketing.last') LOOP
    BEGIN
      ignored := set_config('lock_timeout', current_setting('ticketing.slice_ms'), true);
      INSERT INTO ticketing_fences (lock_key, token) VALUES (keys[place], tokens[place])
      ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
      WHERE ticketing_fences.token < excluded.token
        OR ticketing_fences.token = excluded.token AND current_setting('ticketing.once') = 'false'
      -- The write gives an ID to the transaction, to each open savepoint, and to this block, in that order.
      -- So there is no savepoint if the row's ID directly follows the transaction's.
      -- A partitioned table has no file, and can't return xmin. A later SELECT of the row would make transactions of
      -- other keys fail at SERIALIZABLE.
      RETURNING set_config('ticketing.accepted', place::text, true), token::text = tokens[place]::text, CASE
        WHEN current_setting('ticketing.inspect') <> 'all' OR NOT may_be_nested THEN false
        WHEN pg_relation_filenode('ticketing_fences') IS NULL THEN true
        ELSE age(xmin) <> -1
      END INTO ignored, is_exact, may_be_nested;
      ignored := set_config('lock_timeout', current_setting('ticketing.lock_timeout'), true);
    EXCEPTION WHEN lock_not_available THEN
      -- The rollback of the block has restored lock_timeout.
      ignored := set_config('ticketing.outcome', 'waiting', true);
      ignored := set_config('ticketing.key', keys[place], true);
      ignored := set_config('ticketing.token', tokens[place]::text, true);
      ignored := set_config('ticketing.first', place::text, true);
      ignored := set_config('ticketing.last', place::text, true);
      RETURN;
    END;
    CONTINUE WHEN is_exact;
    IF NOT is_exact THEN
      RAISE datatype_mismatch USING MESSAGE = 'the table ticketing_fences has altered a token: use numeric(20)';
    END IF;
    ignored := set_config('ticketing.outcome', 'rejected', true);
    RETURN;
  END LOOP;
  -- A gap in the IDs can also come from another session. Only the transaction and its open savepoints lock their IDs.
  IF may_be_nested THEN
    IF (SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'transactionid') > 1 THEN
      ignored := set_config('ticketing.outcome', 'in_savepoint', true);
      RETURN;
    END IF;
  END IF;
  ignored := set_config('ticketing.outcome', 'accepted', true);
  IF commit_guard IS NOT NULL THEN
    CLOSE commit_guard;
  END IF;
END
$$;

-- prepare_retry: After the outcome waiting, ends frozen predecessors, applies the caller's timeouts, and chooses the
-- next slice. Run it only while the lock is held.
DO $$
DECLARE
  now_ms numeric := 1000 * extract(epoch FROM clock_timestamp())::numeric;
  own_token numeric := current_setting('ticketing.token');
  frozen_ms numeric := nullif(current_setting('ticketing.frozen_ms'), '0');
  lock_ms numeric := nullif(1000 * extract(epoch FROM current_setting('lock_timeout')::interval), 0);
  statement_ms numeric := nullif(1000 * extract(epoch FROM current_setting('statement_timeout')::interval), 0);
  short_slice_ms numeric := least(500, frozen_ms);
  slice_ms numeric := short_slice_ms + 1000 * extract(epoch FROM current_setting('deadlock_timeout')::interval);
  blocker text;
  blocker_token numeric;
  blocked_ms numeric;
  left_ms numeric;
  statement_left_ms numeric := statement_ms - (now_ms - 1000 * current_setting('ticketing.since')::numeric);
  predecessors integer[];
  predecessor integer;
  as_login boolean;
  idle_ms numeric;
  is_silent boolean;
  obstacle text;
  warning text;
BEGIN
  BEGIN
    -- PostgreSQL finds a deadlock only in a wait that outlasts deadlock_timeout.
    -- None exists unless a session waits for this one.
    IF NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))) THEN
      slice_ms := short_slice_ms;
    END IF;
    -- The rivals are the other transactions that lock rows of this table, not of one in another schema.
    WITH rivals AS (
      SELECT pid, virtualtransaction AS id, bool_and(granted) OR bool_or(waits_elsewhere) AS is_past_check,
        bool_or(is_fence AND mode = 'RowExclusiveLock') AS has_written,
        max(age(transactionid)) FILTER (WHERE mode = 'ExclusiveLock') AS xid_age,
        array_agg(objid::bigint ORDER BY classid) FILTER (WHERE is_mark) AS mark
      FROM pg_locks, LATERAL (SELECT
        granted AND relation = 'ticketing_fences'::regclass AND mode IN ('RowShareLock', 'RowExclusiveLock')
          AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) AS is_fence,
        granted AND locktype = 'advisory' AND objsubid = 2
          AND classid BETWEEN 1953195520 AND 1953195522 AS is_mark,
        -- A transaction that waits for one of the application's locks isn't queued for the key's row.
        locktype = 'tuple' AND relation <> 'ticketing_fences'::regclass
          OR NOT granted AND locktype IN ('advisory', 'relation') AS waits_elsewhere
      ) AS kinds
      WHERE pid IS DISTINCT FROM pg_backend_pid()
      GROUP BY pid, virtualtransaction HAVING bool_or(is_fence)
    )
    -- A predecessor has this key's mark with a smaller token.
    -- Several can exist, because a check that waits has begun to write too.
    SELECT array_agg(pid) FILTER (WHERE has_written AND token < own_token AND pid IS NOT NULL) OVER (), id, token
    INTO predecessors, blocker, blocker_token
    FROM rivals, LATERAL (SELECT
      CASE WHEN cardinality(mark) = 3 AND mark[1] = hashtext(current_setting('ticketing.key'))::oid::bigint THEN
        mark[2] * 4294967296.0 + mark[3]
      END AS token
    ) AS marks
    -- The blocker has a transaction ID, and usually this key's mark. Without a mark to go by, take the oldest rival
    -- and stay with it, so that the transactions of other keys can't postpone lock_timeout forever.
    ORDER BY xid_age IS NULL, (token IS NOT NULL AND is_past_check) DESC,
      id = current_setting('ticketing.blocker') DESC, xid_age DESC
    LIMIT 1;
    IF predecessors IS NULL AND blocker_token IS DISTINCT FROM own_token THEN
      obstacle := 'the blocking transaction has no mark of an earlier holder of this key'
        || ': look for it in pg_stat_activity';
    END IF;
  EXCEPTION WHEN insufficient_privilege THEN
    obstacle := SQLERRM;
  END;
  -- After SET ROLE, the current role may lack the rights of the login role, or the other way round. So try both.
  FOREACH as_login IN ARRAY ARRAY[false, true] LOOP
    EXIT WHEN predecessors IS NULL OR frozen_ms IS NULL;
    obstacle := NULL;
    BEGIN
      -- The login role must not run a function or view that a less trusted role has created.
      SET LOCAL search_path = pg_catalog, pg_temp;
      IF as_login THEN
        SET LOCAL ROLE NONE;
      END IF;
      -- A transaction otherwise keeps its first view of pg_stat_activity.
      PERFORM pg_stat_clear_snapshot();
      -- The idle time ends before the marks were read, so a session that has moved on since then is never frozen.
      FOR predecessor, idle_ms, is_silent IN
        SELECT pid, now_ms - 1000 * extract(epoch FROM state_change), wait_event_type = 'Client'
        FROM pg_stat_activity WHERE pid = ANY (predecessors) ORDER BY pid
      LOOP
        BEGIN
          IF is_silent AND idle_ms >= frozen_ms THEN
            PERFORM pg_terminate_backend(predecessor);
            warning := 'ended session ' || predecessor || ' of a frozen earlier holder';
          ELSIF idle_ms IS NULL THEN
            obstacle := 'the role ' || current_user || ' cannot see the activity of session ' || predecessor
              || ': grant it pg_read_all_stats and pg_signal_backend';
          END IF;
        EXCEPTION WHEN insufficient_privilege THEN
          -- The role may still be allowed to end the next one.
          obstacle := SQLERRM;
        END;
      END LOOP;
      -- Every way out of this block is a rollback, which restores the role and search_path but keeps the variables.
      RAISE raise_exception;
    EXCEPTION
      WHEN raise_exception THEN NULL;
      WHEN insufficient_privilege THEN obstacle := SQLERRM;
    END;
    EXIT WHEN obstacle IS NULL;
  END LOOP;
  -- As in PostgreSQL's own waits, lock_timeout starts again with each blocker, and statement_timeout doesn't.
  -- A new blocker may have come at the very end of the slice, so no more than a first slice counts against it.
  blocker := coalesce(blocker, 'unknown');
  IF blocker <> current_setting('ticketing.blocker') THEN
    blocked_ms := least(100, current_setting('ticketing.slice_ms')::numeric);
    PERFORM set_config('ticketing.blocker', blocker, true);
    PERFORM set_config('ticketing.blocked_since_ms', (now_ms - blocked_ms)::text, true);
  ELSE
    blocked_ms := now_ms - current_setting('ticketing.blocked_since_ms')::numeric;
  END IF;
  left_ms := least(lock_ms - blocked_ms, statement_left_ms);
  IF warning <> current_setting('ticketing.warning') THEN
    -- A session has just been ended. One more slice lets the library log that, and usually gets the row.
    left_ms := least(lock_ms, statement_ms / 2);
  ELSIF left_ms <= 0 AND left_ms = statement_left_ms THEN
    RAISE query_canceled USING MESSAGE = 'canceling statement due to statement timeout',
      DETAIL = concat_ws(': ', 'The fence waited for another transaction', obstacle);
  ELSIF left_ms <= 0 THEN
    RAISE lock_not_available USING MESSAGE = 'canceling statement due to lock timeout',
      DETAIL = concat_ws(': ', 'The fence waited for another transaction', obstacle);
  END IF;
  -- An obstacle must outlast a slice. Otherwise a blocker that has just ended would be reported as one without a mark.
  IF warning IS NULL AND obstacle = current_setting('ticketing.obstacle') AND blocked_ms >= frozen_ms THEN
    warning := 'the check waits, and cannot end a frozen holder: ' || obstacle;
  END IF;
  PERFORM set_config('ticketing.warning', coalesce(warning, current_setting('ticketing.warning')), true);
  PERFORM set_config('ticketing.obstacle', coalesce(obstacle, ''), true);
  PERFORM set_config('ticketing.slice_ms', ceil(least(slice_ms, left_ms))::text, true);
END
$$;

-- store_outcome: After try_store, returns as text its outcome, the number of accepted keys, and the latest warning.
-- README.md lists the outcomes. Unless the outcome is waiting, it allows the next prepare_store.
-- It reports each final outcome only once, so that no later check of the transaction can take it for its own.
-- OFFSET makes it read the settings before it changes one.
SELECT outcome, accepted, warning FROM (
  SELECT CASE current_setting('ticketing.storing', true)
      WHEN 'true' THEN current_setting('ticketing.outcome') ELSE 'no_transaction'
    END AS outcome,
    coalesce(nullif(current_setting('ticketing.accepted', true), ''), '0') AS accepted,
    coalesce(current_setting('ticketing.warning', true), '') AS warning
  OFFSET 0
) AS latest, set_config('ticketing.storing', (outcome = 'waiting')::text, true);

-- result: Reads the stored token as text.
SELECT token::text AS token FROM ticketing_fences WHERE lock_key = {key};

-- set_flag: Sets a flag until the transaction ends. With has_flag, it finds autocommit without an error.
SELECT set_config('ticketing.in_transaction', '1', true);

-- has_flag: Returns 1 if the transaction of set_flag is still open, otherwise 0 or NULL.
SELECT length(current_setting('ticketing.in_transaction', true));

-- seal: After a rollback, begins a transaction that can't write, for drivers that would begin a normal one.
-- SET TRANSACTION would not last if the driver puts each statement into a savepoint.
START TRANSACTION READ ONLY;

-- fail: Fails the transaction, so that its commit fails too.
SELECT CAST('the fence has rejected this transaction' AS integer);

-- restart: Rolls the transaction back and begins another one, unknown to the driver. Fails outside a transaction.
ROLLBACK AND CHAIN;

-- forbid_writes: Makes the current transaction read-only.
SET TRANSACTION READ ONLY;

-- require_outermost: Fails inside a savepoint.
SELECT pg_export_snapshot();

-- forbid_commit: Replaces the first prepare_store in a language whose caller can go on during the check.
-- It makes a commit fail, because that reads the cursor to its end. So it fails at once outside a transaction.
-- try_store reads only the first row. It closes the cursor if it accepts all keys at the first attempt.
DECLARE ticketing_check NO SCROLL CURSOR WITH HOLD FOR SELECT 0 FROM (
<prepare_store>
) AS prepared UNION ALL
SELECT CAST((SELECT text 'the commit came before the end of the fence''s check: await the check') AS integer);

-- allow_commit: Undoes forbid_commit, if try_store hasn't. Fails in any other transaction.
CLOSE ticketing_check;
