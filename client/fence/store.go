package fence

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// lossInterval is how often a check that waits in MySQL or SQLite asks its locks.
const lossInterval = time.Second

// storeInPostgreSQL waits for the key's row in slices, and asks the locks between them. The statements end a frozen
// predecessor themselves, on the check's own connection: see clients/fence-sql.
func (c *check) storeInPostgreSQL(ctx context.Context, ticket Ticket) (stored uint64, accepted bool, err error) {
	err = c.prepareStore(ctx, ticket)
	if err != nil {
		return 0, false, err
	}

	var logged string
	for {
		outcome, warning, err := c.tryStore(ctx)
		if err != nil {
			return 0, false, err
		}
		if warning != logged {
			logged = warning
			loggerOf(ticket).LogAttrs(ctx, slog.LevelWarn, "fence: the check was blocked",
				slog.String("key", ticket.Key()), slog.String("detail", warning))
		}

		switch outcome {
		case "accepted":
			return 0, true, nil
		case "rejected":
			stored, err = c.readStored(ctx, ticket)
			return stored, false, err
		case "waiting":
			err = c.prepareRetry(ctx)
		default:
			err = fmt.Errorf("unexpected outcome %q", outcome)
		}
		if err != nil {
			return 0, false, err
		}
	}
}

// prepareStore applies IdleTimeout, and passes the arguments of tryStore.
func (c *check) prepareStore(ctx context.Context, ticket Ticket) error {
	if c.IdleTimeout > 0 {
		_, err := c.tx.exec(ctx, postgreSQLLimitIdle, milliseconds(c.IdleTimeout))
		if err != nil {
			return err
		}
	}

	frozenAfter := "0" // never
	if c.FrozenAfter >= 0 {
		frozenAfter = milliseconds(cmp.Or(c.FrozenAfter, DefaultFrozenAfter))
	}
	_, err := c.tx.exec(ctx, postgreSQLPrepareStore, ticket.Key(), digits(ticket), strconv.FormatBool(c.once), frozenAfter)
	return err
}

// tryStore waits for one slice.
func (c *check) tryStore(ctx context.Context) (outcome, warning string, err error) {
	_, err = c.tx.exec(ctx, postgreSQLTryStore)
	if err != nil {
		return "", "", err
	}
	err = c.tx.queryRow(ctx, postgreSQLStoreOutcome).Scan(&outcome, &warning)
	return outcome, warning, err
}

// prepareRetry ends a frozen predecessor. It fails if a lock is lost, or a timeout of the caller has expired.
func (c *check) prepareRetry(ctx context.Context) error {
	lost := findLost(c.tickets)
	if lost != nil {
		return lost
	}
	_, err := c.tx.exec(ctx, postgreSQLPrepareRetry)
	return err
}

func (c *check) storeInMySQL(ctx context.Context, ticket Ticket) (stored uint64, accepted bool, err error) {
	_, err = c.upsertUntilLost(ctx, ticket, mySQLOnce, mySQLMany)
	if err != nil {
		return 0, false, err
	}
	err = c.tx.queryRow(ctx, mySQLResult, ticket.Key()).Scan(&stored, &accepted)
	return stored, accepted, err
}

func (c *check) storeInSQLite(ctx context.Context, ticket Ticket) (stored uint64, accepted bool, err error) {
	result, err := c.upsertUntilLost(ctx, ticket, sqliteOnce, sqliteMany)
	if err != nil {
		return 0, false, err
	}
	rows, err := result.RowsAffected()
	if err != nil || rows == 1 {
		return 0, rows == 1, err
	}
	stored, err = c.readStored(ctx, ticket)
	return stored, false, err
}

// upsertUntilLost runs the statement for this kind of check, and ends its context once a lock is lost.
// MySQL and SQLite have no timeout that ends with the transaction, so slices would change the caller's.
func (c *check) upsertUntilLost(ctx context.Context, ticket Ticket, once, many string) (sql.Result, error) {
	statement := many
	if c.once {
		statement = once
	}

	waiting, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	var lost error
	watcher.Go(func() {
		lost = awaitLoss(waiting, c.tickets)
		stop()
	})
	result, err := c.tx.exec(waiting, statement, ticket.Key(), digits(ticket))
	stop()
	watcher.Wait()

	if err != nil {
		return nil, cmp.Or(lost, err)
	}
	return result, nil
}

// awaitLoss returns a lostError when a lock is lost, or nil when ctx ends.
func awaitLoss(ctx context.Context, tickets []Ticket) (lost error) {
	for lost == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(lossInterval):
			lost = findLost(tickets)
		}
	}
	return lost
}

// digits returns the token as text, because database/sql rejects a uint64 above 2^63.
func digits(ticket Ticket) string { return strconv.FormatUint(ticket.Token(), 10) }

// milliseconds returns a positive duration as text, in the range of PostgreSQL's timeouts.
func milliseconds(d time.Duration) string {
	return strconv.FormatInt(min(max(d.Milliseconds(), 1), math.MaxInt32), 10)
}

// loggerOf returns the logger of a ticket's broker, or else slog's default.
func loggerOf(ticket Ticket) *slog.Logger {
	t, ok := ticket.(*client.Ticket)
	if !ok {
		return slog.Default()
	}
	return clienthook.Logger(t)
}
