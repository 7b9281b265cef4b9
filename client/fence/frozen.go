package fence

import (
	"cmp"
	"context"
	"database/sql"
	"math"
	"strconv"
	"time"
)

// DefaultFrozenAfter is the default of Fence.FrozenAfter.
const DefaultFrozenAfter = 10 * time.Second

// frozenInterval is how often a holder that waits at the check looks for a frozen predecessor.
const frozenInterval = time.Second

// Statements for PostgreSQL. The Rust library has the same ones, so each recognizes the other's marks.
const (
	// markHolder shows other sessions the key's hash and the two halves of the token, which they
	// can't read from the uncommitted row. Shared advisory locks don't wait for each other.
	markHolder = `SELECT pg_backend_pid(),
  pg_try_advisory_xact_lock_shared(1953195520, hashtext($1)) AND
  pg_try_advisory_xact_lock_shared(1953195521, $2) AND
  pg_try_advisory_xact_lock_shared(1953195522, $3)`

	// endFrozen ends the sessions that block session $1, have a smaller token of the same key, and
	// have waited $2 seconds for their client.
	endFrozen = `WITH RECURSIVE blockers (pid) AS (
  SELECT $1::integer UNION SELECT unnest(pg_blocking_pids(pid)) FROM blockers
), marks AS (
  SELECT pid, array_agg(objid::bigint ORDER BY classid) AS mark FROM pg_locks
  WHERE locktype = 'advisory' AND objsubid = 2 AND classid BETWEEN 1953195520 AND 1953195522
  GROUP BY pid HAVING count(*) = 3
)
SELECT pg_terminate_backend(theirs.pid)
FROM blockers JOIN marks theirs USING (pid) JOIN pg_stat_activity USING (pid), marks mine
WHERE mine.pid = $1::integer AND theirs.mark[1] = mine.mark[1] AND theirs.mark < mine.mark
  AND wait_event_type = 'Client' AND extract(epoch FROM clock_timestamp() - state_change) >= $2::float8`

	limitIdle = `SELECT set_config('idle_in_transaction_session_timeout', $1, true)`
)

// watchPredecessors applies IdleTimeout and FrozenAfter to tx. It ends frozen predecessors until
// stop is called, which returns the error of the last attempt.
func (f *Fence) watchPredecessors(ctx context.Context, tx *sql.Tx, key string, token uint64) (stop func() error, err error) {
	if f.dialect.endsSessions && f.IdleTimeout > 0 {
		ms := min(max(f.IdleTimeout.Milliseconds(), 1), math.MaxInt32)
		if _, err := tx.ExecContext(ctx, limitIdle, strconv.FormatInt(ms, 10)); err != nil {
			return nil, err
		}
	}
	if !f.dialect.endsSessions || f.FrozenAfter < 0 {
		return func() error { return nil }, nil
	}
	var pid int32
	if err := tx.QueryRowContext(ctx, markHolder, key, int32(token>>32), int32(token)).Scan(&pid, new(bool)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan error, 1)
	go func() { result <- f.endFrozenBlockers(ctx, pid) }()
	return func() error { cancel(); return <-result }, nil
}

// endFrozenBlockers runs endFrozen on another connection, repeatedly, until ctx ends.
func (f *Fence) endFrozenBlockers(ctx context.Context, pid int32) (last error) {
	after := cmp.Or(f.FrozenAfter, DefaultFrozenAfter)
	for {
		select {
		case <-ctx.Done():
			return last
		case <-time.After(min(frozenInterval, after)):
		}
		if _, err := f.db.ExecContext(ctx, endFrozen, pid, after.Seconds()); ctx.Err() == nil {
			last = err
		}
	}
}
