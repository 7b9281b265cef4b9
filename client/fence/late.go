package fence

import (
	"context"
	"errors"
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

func unknownLateness(err error) lateness {
	return lateness("the database doesn't say whether the transaction has already used a table: " + err.Error())
}

func lateError(ticket Ticket, late lateness) error {
	return fmt.Errorf("fence: %w: key %q: %s; %s", ErrLate, ticket.Key(), late, lateAdvice)
}

// inspectPostgreSQL asks inside a savepoint. PostgreSQL rejects that outside a transaction, and it keeps a
// failed question from failing the transaction.
func inspectPostgreSQL(ctx context.Context, tx transaction) (late lateness, err error) {
	if _, err := tx.exec(ctx, postgreSQLSavepoint); err != nil {
		state, hasState := errors.AsType[sqlStateError](err)
		if hasState && state.SQLState() == "25P01" || isClosedInPgx(err) {
			return "", fmt.Errorf("%w: %w", ErrNoTransaction, err)
		}
		return "", err
	}

	var tables int64
	if err := tx.queryRow(ctx, postgreSQLUsedTables).Scan(&tables); err != nil {
		if _, undoErr := tx.exec(ctx, postgreSQLUndo); undoErr != nil {
			return "", err
		}
		late = unknownLateness(err)
	}
	if tables > 0 {
		late = usedTable
	}

	_, err = tx.exec(ctx, postgreSQLRelease)
	return late, err
}

// sqlStateError is an error of the drivers for PostgreSQL.
type sqlStateError interface {
	error
	SQLState() string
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
		return unknownLateness(beforeErr), nil
	case afterErr != nil:
		return unknownLateness(afterErr), nil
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

// findSavepoint reports whether the token was stored inside a savepoint, if the database can tell.
func (c *check) findSavepoint(ctx context.Context) (lateness, error) {
	if c.dialect.inSavepoint == "" {
		return "", nil
	}
	var savepoints int64
	if err := c.tx.queryRow(ctx, c.dialect.inSavepoint).Scan(&savepoints); err != nil || savepoints <= 0 {
		return "", err
	}
	return inSavepoint, nil
}
