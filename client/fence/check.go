package fence

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
)

// ErrNoTransaction means that the database has already ended the transaction, so each statement would be
// committed by itself. MySQL does that after a deadlock, and at statements such as CREATE TABLE.
var ErrNoTransaction = errors.New("the database has already ended the transaction")

// CheckOnce is [Fence.Once] for a transaction that you have begun, and will commit. Call it before the first read.
// After any error, it rolls tx back, so that nothing can be committed without the check.
func (f *Fence) CheckOnce(ctx context.Context, tx *sql.Tx, ticket Ticket) error {
	return f.join(ctx, tx, ticket, f.dialect.once)
}

// Check is [Fence.OneOfMany] for a transaction that you have begun, and will commit. Call it before the first read.
// After any error, it rolls tx back, so that nothing can be committed without the check.
func (f *Fence) Check(ctx context.Context, tx *sql.Tx, ticket Ticket) error {
	return f.join(ctx, tx, ticket, f.dialect.many)
}

func (f *Fence) join(ctx context.Context, tx *sql.Tx, ticket Ticket, statement string) (err error) {
	defer func() {
		if err != nil {
			tx.Rollback()
		}
	}()
	if err := f.checkTicket(ticket); err != nil {
		return err
	}
	key, token := ticket.Key(), ticket.Token()
	if err := f.dialect.verifyOpen(ctx, tx); err != nil {
		return fmt.Errorf("fence: check transaction: key %q, token %d: %w", key, token, err)
	}
	return f.check(ctx, tx, statement, key, token)
}

// verifyBySavepoint fails unless the database has an open transaction. Without one, PostgreSQL rejects the
// savepoint, and MySQL forgets it at once.
func verifyBySavepoint(ctx context.Context, tx *sql.Tx) error {
	_, err := tx.ExecContext(ctx, "SAVEPOINT ticketing_fence")
	if err == nil {
		_, err = tx.ExecContext(ctx, "RELEASE SAVEPOINT ticketing_fence")
	}
	if err == nil {
		return nil
	}
	state, hasState := errors.AsType[sqlStateError](err)
	endedInPostgreSQL := hasState && state.SQLState() == "25P01"
	endedInMySQL := strings.Contains(err.Error(), "Error 1305")
	if endedInPostgreSQL || endedInMySQL {
		return fmt.Errorf("%w: %w", ErrNoTransaction, err)
	}
	return err
}

// sqlStateError is an error of the drivers for PostgreSQL.
type sqlStateError interface {
	error
	SQLState() string
}

// verifyByBegin is verifyBySavepoint for SQLite, which allows a savepoint anywhere, but no second BEGIN. If BEGIN
// succeeds, the rollback of tx ends that transaction.
func verifyByBegin(ctx context.Context, tx *sql.Tx) error {
	_, err := tx.ExecContext(ctx, "BEGIN")
	switch {
	case err == nil:
		return ErrNoTransaction
	case strings.Contains(err.Error(), "within a transaction"):
		return nil
	}
	return err
}
