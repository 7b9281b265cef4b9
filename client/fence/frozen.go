package fence

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strconv"
	"sync"
	"time"
)

// DefaultFrozenAfter is the default of Fence.FrozenAfter.
const DefaultFrozenAfter = 10 * time.Second

const (
	// watchInterval is how often a holder that waits at the check asks its lock, and looks for a frozen predecessor.
	watchInterval = time.Second
	// frozenTimeout limits one attempt to end frozen predecessors, with its wait for a connection.
	frozenTimeout = 10 * time.Second
)

var errNoSecondConnection = errors.New("the pool has no second connection: allow more than one for each transaction")

// execWatched runs the statement that stores the token. While that waits for another holder, it ends frozen
// predecessors, and gives up once the lock is lost.
func (c *check) execWatched(ctx context.Context, ticket Ticket, statement string) (sql.Result, error) {
	session, err := c.mark(ctx, ticket)
	if err != nil {
		return nil, err
	}

	waiting, stop := context.WithCancel(ctx)
	var watchers sync.WaitGroup
	var gaveUp bool
	var frozenErr error
	watchers.Go(func() {
		gaveUp = awaitLoss(waiting, ticket)
		stop()
	})
	if session != 0 {
		watchers.Go(func() { frozenErr = c.endFrozenBlockers(waiting, ticket, session) })
	}
	// The token is text, because database/sql rejects a uint64 above 2^63.
	result, err := c.tx.exec(waiting, statement, ticket.Key(), strconv.FormatUint(ticket.Token(), 10))
	stop()
	watchers.Wait()

	switch {
	case err != nil && gaveUp:
		return nil, lostError{ticket.Key(), ticket.Token()}
	case err != nil && frozenErr != nil:
		return nil, fmt.Errorf("%w; cannot end a frozen holder: %w", err, frozenErr)
	}
	return result, err
}

// mark applies IdleTimeout, and shows the token to successors. It returns the session's ID, or 0 if the check must
// end no predecessor. A session can have only one mark: that of its first key, at which successors wait.
func (c *check) mark(ctx context.Context, ticket Ticket) (session int32, err error) {
	if !c.dialect.endsSessions || c.marked {
		return 0, nil
	}
	c.marked = true
	if c.IdleTimeout > 0 {
		ms := min(max(c.IdleTimeout.Milliseconds(), 1), math.MaxInt32)
		if _, err := c.tx.exec(ctx, postgreSQLLimitIdle, strconv.FormatInt(ms, 10)); err != nil {
			return 0, err
		}
	}
	if c.FrozenAfter < 0 {
		return 0, nil
	}
	high, low := int32(ticket.Token()>>32), int32(ticket.Token())
	err = c.tx.queryRow(ctx, postgreSQLMarkHolder, ticket.Key(), high, low).Scan(&session, new(bool))
	return session, err
}

// awaitLoss returns true when the lock is lost, or false when ctx ends.
func awaitLoss(ctx context.Context, ticket Ticket) bool {
	for sleep(ctx, watchInterval) {
		if isLost(ticket) {
			return true
		}
	}
	return false
}

// endFrozenBlockers ends the frozen predecessors of a session until ctx ends. It logs the first failure, and returns
// that of the last attempt.
func (f *Fence) endFrozenBlockers(ctx context.Context, ticket Ticket, session int32) (last error) {
	after := cmp.Or(f.FrozenAfter, DefaultFrozenAfter)
	for logged := false; sleep(ctx, min(watchInterval, after)); {
		err := f.endFrozen(ctx, ticket, session, after)
		if ctx.Err() != nil {
			return cmp.Or(err, last)
		}
		last = err
		if err != nil && !logged {
			logged = true
			loggerOf(ticket).LogAttrs(ctx, slog.LevelWarn, "fence: the check waits, and cannot end a frozen holder",
				slog.String("key", ticket.Key()), slog.Any("error", err))
		}
	}
	return last
}

// endFrozen is one attempt of endFrozenBlockers. The end of ctx is an error only while it waits for a connection.
func (f *Fence) endFrozen(ctx context.Context, ticket Ticket, session int32, after time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, frozenTimeout)
	defer cancel()
	conn, err := f.db.Conn(limited)
	if err != nil && limited.Err() != nil {
		return errNoSecondConnection
	}
	if err != nil {
		return err
	}
	defer conn.Close()

	if isLost(ticket) {
		return nil
	}
	if _, err := conn.ExecContext(limited, postgreSQLEndFrozen, session, after.Seconds()); ctx.Err() == nil {
		return err
	}
	return nil
}

// sleep returns true after d, or false when ctx ends.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
