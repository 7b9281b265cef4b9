package fence

import (
	"cmp"
	"context"
	"database/sql"
	"strconv"
	"sync"
	"time"
)

// lossInterval is how often a check that waits in MySQL or SQLite asks its locks.
const lossInterval = time.Second

func (c *check) storeInMySQL(ctx context.Context, tickets []Ticket) (done int, err error) {
	ticket := tickets[0]
	if _, err := c.upsertUntilLost(ctx, ticket, mySQLOnce, mySQLMany); err != nil {
		return 0, err
	}
	var stored uint64
	var accepted bool
	if err := c.tx.queryRow(ctx, mySQLResult, ticket.Key()).Scan(&stored, &accepted); err != nil {
		return 0, failed("check token", ticket, err)
	}
	if !accepted {
		return 1, rejection(ticket, stored)
	}
	return 1, nil
}

func (c *check) storeInSQLite(ctx context.Context, tickets []Ticket) (done int, err error) {
	ticket := tickets[0]
	result, err := c.upsertUntilLost(ctx, ticket, sqliteOnce, sqliteMany)
	if err != nil {
		return 0, err
	}
	rows, err := result.RowsAffected()
	if err != nil {
		return 0, failed("check token", ticket, err)
	}
	if rows != 1 {
		return 1, c.explainRejection(ctx, ticket)
	}
	return 1, nil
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
		return nil, cmp.Or(lost, failed("check token", ticket, err))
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
