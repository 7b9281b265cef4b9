package fence

import (
	"context"
	"fmt"
	"strings"
)

// lateness says why a check may not protect its transaction. It is empty if the check has come first.
type lateness string

const (
	usedTable   lateness = "the transaction has already used a table, which an earlier holder may have changed since"
	inSavepoint lateness = "the check is inside a savepoint, whose rollback would leave the transaction unprotected"

	checkedTwice lateness = "the transaction has already checked this token, and was not committed"

	lateAdvice = "check first in the outermost transaction, with all tickets in one call of Protect or ProtectOnce"
)

func unknownLateness(reason string) lateness {
	return lateness("the database doesn't say whether the transaction has already used a table: " + reason)
}

func lateError(ticket Ticket, late lateness) error {
	return fmt.Errorf("fence: %w: key %q: %s; %s", ErrLate, ticket.Key(), late, lateAdvice)
}

// inspectWith returns a dialect's inspect for a database that needs statements of its own for that.
func inspectWith(ask func(context.Context, transaction) (lateness, error)) func(*check, context.Context) error {
	return func(c *check, ctx context.Context) error {
		late, err := ask(ctx, c.tx)
		if err != nil {
			return failed("check transaction", c.tickets[0], err)
		}
		if late != "" {
			return lateError(c.tickets[0], late)
		}
		return nil
	}
}

// inspectMySQL sets a savepoint. MySQL forgets it outside a transaction, and counts it only after the use of a table.
func inspectMySQL(ctx context.Context, tx transaction) (lateness, error) {
	var before, after int64
	beforeErr := tx.queryRow(ctx, mySQLSavepointCalls).Scan(new(string), &before)
	if _, err := tx.exec(ctx, mySQLSavepoint); err != nil {
		return "", err
	}
	if _, err := tx.exec(ctx, mySQLRelease); err != nil {
		if strings.Contains(err.Error(), "Error 1305") {
			return "", fmt.Errorf("%w: %w", ErrNoTransaction, err)
		}
		return "", err
	}
	afterErr := tx.queryRow(ctx, mySQLSavepointCalls).Scan(new(string), &after)

	switch {
	case beforeErr != nil:
		return unknownLateness(beforeErr.Error()), nil
	case afterErr != nil:
		return unknownLateness(afterErr.Error()), nil
	case after != before:
		return usedTable, nil
	}
	return "", nil
}

// inspectSQLite uses that SQLite allows no second BEGIN. If it succeeds, the caller's rollback ends that transaction.
// Earlier reads do no harm, because SQLite itself fails a write after an outdated read.
func inspectSQLite(ctx context.Context, tx transaction) (lateness, error) {
	_, err := tx.exec(ctx, "BEGIN")
	switch {
	case err == nil:
		return "", ErrNoTransaction
	case strings.Contains(err.Error(), "within a transaction"):
		return "", nil
	}
	return "", err
}
