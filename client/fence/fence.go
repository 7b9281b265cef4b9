package fence

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// Errors to test for with errors.Is. After any other error of Once and OneOfMany, nothing was
// committed and you can retry the call.
var (
	// ErrStale means that a newer holder of the same lock has already written, or that the lock has ended. In the
	// second case, the error also matches client.ErrLost. Nothing was committed. Stop the work, because another holder
	// may be doing it.
	ErrStale = errors.New("stale fencing token")
	// ErrApplied means that a transaction with this ticket was already committed. This one
	// was not. If you retried after an error, the earlier call succeeded. Only Once
	// and ProtectOnce return ErrApplied.
	ErrApplied = errors.New("already applied")
	// ErrIndeterminate means that the commit failed, and the transaction may or may not be
	// applied. To find out, call Once again with the same ticket: ErrApplied means that it
	// was applied. After OneOfMany, check the data.
	ErrIndeterminate = errors.New("outcome of the commit unknown")
	// ErrSingleProcess means that the server keeps its locks only in memory, and loses them when
	// it restarts. Nothing was sent to the database. See Fence.AllowSingleProcess.
	ErrSingleProcess = errors.New("the lock server keeps its locks only in memory")
	// ErrNotExclusive means that the lock is shared or has several slots. Other clients can hold it at the same time,
	// so a fence can't protect it. Nothing was sent to the database.
	ErrNotExclusive = errors.New("the lock is not exclusive")
	// ErrNoTransaction means that the database has already ended the transaction, so each statement would be
	// committed by itself. MySQL does that after a deadlock, and at statements such as CREATE TABLE.
	ErrNoTransaction = errors.New("the database has already ended the transaction")
	// ErrLate means that the transaction used a table before Protect or ProtectOnce, or that the call is inside a
	// savepoint. The fence can detect a savepoint only in PostgreSQL. SQLite allows an earlier read, because it rejects
	// a write after an outdated read by itself. ProtectOnce also returns ErrLate if the transaction has already
	// checked the fencing token.
	ErrLate = errors.New("the check comes too late")
)

// Ticket is a held lock, such as a *client.Ticket. If your own type wraps a *client.Ticket, also forward the methods
// Exclusive and Lost. Without them, the fence assumes that the lock is exclusive and still held.
type Ticket interface {
	Key() string
	Token() uint64
	Domain() client.Domain
}

// DefaultFrozenAfter is the default of Fence.FrozenAfter.
const DefaultFrozenAfter = 10 * time.Second

// Fence protects the transactions of one database. It is safe for concurrent use. Set its
// fields before the first use.
type Fence struct {
	// Isolation is the isolation level of the transactions. The zero value means the
	// database's default.
	Isolation sql.IsolationLevel
	// AllowSingleProcess accepts tokens of a server without a data directory. After a restart,
	// such a server can grant a lock that is still in use. If its clock was also set back, new
	// tokens are smaller than old ones, and the fence rejects the new holders.
	AllowSingleProcess bool
	// FrozenAfter bounds the wait for a frozen holder in PostgreSQL. If a transaction with a
	// smaller token of the same key blocks this one and has been idle for this long, the fence
	// ends its session. Both must log in as the same database user, or this one needs the
	// roles pg_read_all_stats and pg_signal_backend.
	// 0 means DefaultFrozenAfter. A negative value turns it off.
	FrozenAfter time.Duration
	// IdleTimeout, if positive, sets PostgreSQL's idle_in_transaction_session_timeout for fenced transactions. Unlike
	// FrozenAfter, it works even if no newer holder is waiting, but it also ends the session of a healthy holder that
	// pauses for this long between two statements.
	IdleTimeout time.Duration

	db      *sql.DB
	dialect *dialect // a pointer keeps Fence comparable
}

// migrateAttempts is how often Migrate tries. If several processes create the table at once,
// PostgreSQL returns an error to all but one, despite IF NOT EXISTS. Their next attempt succeeds.
const migrateAttempts = 3

// Migrate creates the table ticketing_fences if it doesn't exist. Several processes can call
// it at the same time.
func (f *Fence) Migrate(ctx context.Context) error {
	var err error
	for range migrateAttempts {
		if _, err = f.db.ExecContext(ctx, f.dialect.table); err == nil {
			return nil
		}
	}
	return fmt.Errorf("fence: create table ticketing_fences: %w", err)
}

// Once runs work in a transaction that is applied at most once per ticket. It fails with ErrStale
// if a greater token was committed for the key, and with ErrApplied if this token was already
// committed. So you can retry the call after any error. Once returns an error of work unchanged.
func (f *Fence) Once(ctx context.Context, ticket Ticket, work func(tx *sql.Tx) error) error {
	return f.run(ctx, ticket, true, work)
}

// OneOfMany runs work in one of several transactions under the same ticket. It fails with
// ErrStale if a greater token was committed for the key. A repeated call is applied again.
// OneOfMany returns an error of work unchanged.
func (f *Fence) OneOfMany(ctx context.Context, ticket Ticket, work func(tx *sql.Tx) error) error {
	return f.run(ctx, ticket, false, work)
}

// checkTicket fails if the token of ticket can't fence.
func (f *Fence) checkTicket(ticket Ticket) error {
	key, token := ticket.Key(), ticket.Token()
	if token == 0 {
		return fmt.Errorf("fence: the ticket has no token: key %q", key)
	}
	if t, ok := ticket.(interface{ Exclusive() bool }); ok && !t.Exclusive() {
		return fmt.Errorf("fence: %w: key %q, token %d: acquire it without Shared and Slots", ErrNotExclusive, key, token)
	}
	if ticket.Domain() != client.DomainCluster && !f.AllowSingleProcess {
		return fmt.Errorf("fence: %w: key %q, token %d: after a restart it could grant a lock that is still in use; "+
			"start it without --in-memory, or set AllowSingleProcess to accept the risk",
			ErrSingleProcess, key, token)
	}
	return nil
}

func (f *Fence) run(ctx context.Context, ticket Ticket, once bool, work func(tx *sql.Tx) error) error {
	if err := f.checkTicket(ticket); err != nil {
		return err
	}
	key, token := ticket.Key(), ticket.Token()
	tx, err := f.db.BeginTx(ctx, &sql.TxOptions{Isolation: f.Isolation})
	if err != nil {
		return fmt.Errorf("fence: begin transaction: key %q, token %d: %w", key, token, err)
	}
	defer tx.Rollback() // also after a panic; does nothing after the commit
	// Check the token before any read. Otherwise the transaction might not see what earlier
	// holders committed.
	c := &check{Fence: f, tx: sqlTransaction{tx}, tickets: []Ticket{ticket}, once: once}
	if err := c.raiseAll(ctx); err != nil {
		return err
	}
	if err := work(tx); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("fence: not committed: key %q, token %d: %w", key, token, err)
	}
	if err := tx.Commit(); err != nil {
		return fmt.Errorf("fence: %w: key %q, token %d: %w", ErrIndeterminate, key, token, err)
	}
	return nil
}
