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

// watchPredecessors applies IdleTimeout and FrozenAfter to tx. It ends frozen predecessors until
// stop is called, which returns the error of the last attempt.
func (f *Fence) watchPredecessors(ctx context.Context, tx *sql.Tx, key string, token uint64) (stop func() error, err error) {
	if f.dialect.endsSessions && f.IdleTimeout > 0 {
		ms := min(max(f.IdleTimeout.Milliseconds(), 1), math.MaxInt32)
		if _, err := tx.ExecContext(ctx, postgreSQLLimitIdle, strconv.FormatInt(ms, 10)); err != nil {
			return nil, err
		}
	}
	if !f.dialect.endsSessions || f.FrozenAfter < 0 {
		return func() error { return nil }, nil
	}
	var pid int32
	if err := tx.QueryRowContext(ctx, postgreSQLMarkHolder, key, int32(token>>32), int32(token)).Scan(&pid, new(bool)); err != nil {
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
		if _, err := f.db.ExecContext(ctx, postgreSQLEndFrozen, pid, after.Seconds()); ctx.Err() == nil {
			last = err
		}
	}
}
