package fence

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"reflect"
	"time"
)

// endTimeout limits the statements that end a rejected transaction. They also run after the caller's context has ended.
const endTimeout = 5 * time.Second

// Tx is a transaction that your program has begun, for [Fence.Protect]. [SQL], [Pgx] and [GORM] return one.
type Tx struct {
	transaction // nil if there is none
}

// transaction is what the fence needs of a driver.
type transaction interface {
	exec(ctx context.Context, statement string, args ...any) (sql.Result, error)
	queryRow(ctx context.Context, statement string, args ...any) row
	// abort undoes the whole transaction, also from inside a savepoint. Later writes and the commit fail.
	abort(ctx context.Context)
}

type row interface{ Scan(into ...any) error }

// SQL returns the Tx for a transaction of database/sql.
func SQL(tx *sql.Tx) Tx {
	if tx == nil {
		return Tx{}
	}
	return Tx{sqlTransaction{tx}}
}

// sqlTx is a *sql.Tx, or a type that wraps one.
type sqlTx interface {
	ExecContext(ctx context.Context, statement string, args ...any) (sql.Result, error)
	QueryRowContext(ctx context.Context, statement string, args ...any) *sql.Row
	Rollback() error
}

type sqlTransaction struct{ tx sqlTx }

func (t sqlTransaction) exec(ctx context.Context, statement string, args ...any) (sql.Result, error) {
	return t.tx.ExecContext(ctx, statement, args...)
}

func (t sqlTransaction) queryRow(ctx context.Context, statement string, args ...any) row {
	return t.tx.QueryRowContext(ctx, statement, args...)
}

func (t sqlTransaction) abort(context.Context) { t.tx.Rollback() }

// GORM returns the Tx for a *gorm.DB that is in a transaction, such as the argument of the function that
// db.Transaction calls.
func GORM(tx interface {
	AddError(err error) error
	DB() (*sql.DB, error)
}) Tx {
	// GORM has its connection only in a field, and naming its type would make every user depend on GORM.
	pool := field(field(tx, "Statement"), "ConnPool")

	// With PrepareStmt, a wrapper prepares each statement, and MySQL can't prepare a savepoint.
	for pool != nil && reflect.TypeOf(pool).String() == "*gorm.PreparedStmtTX" {
		pool = field(pool, "Tx")
	}

	inner, isTransaction := pool.(sqlTx)
	if plain, isPlain := pool.(*sql.Tx); isPlain {
		return SQL(plain) // nil if Begin has failed
	}
	if !isTransaction {
		return Tx{}
	}
	return Tx{sqlTransaction{inner}}
}

// field returns an exported field of the struct to which pointer points, or nil.
func field(pointer any, name string) any {
	value := reflect.Indirect(reflect.ValueOf(pointer))
	if value.Kind() != reflect.Struct {
		return nil
	}
	value = value.FieldByName(name)
	if !value.IsValid() {
		return nil
	}
	return value.Interface()
}

// Pgx returns the Tx for a pgx.Tx, also one of a pgxpool.Pool. The compiler infers the type parameters.
// The Fence still needs a *sql.DB, to create its table:
//
//	payments := fence.PostgreSQL(stdlib.OpenDBFromPool(pool))
func Pgx[
	Tag interface{ RowsAffected() int64 },
	Row interface{ Scan(into ...any) error },
	Conn interface {
		Close(ctx context.Context) error
	},
](tx interface {
	Exec(ctx context.Context, statement string, args ...any) (Tag, error)
	QueryRow(ctx context.Context, statement string, args ...any) Row
	Conn() Conn
}) Tx {
	if tx == nil {
		return Tx{}
	}
	return Tx{pgxTransaction{
		change: func(ctx context.Context, statement string, args ...any) (int64, error) {
			tag, err := tx.Exec(ctx, statement, args...)
			return tag.RowsAffected(), err
		},
		query: func(ctx context.Context, statement string, args ...any) row {
			return tx.QueryRow(ctx, statement, args...)
		},
		disconnect: func(ctx context.Context) { tx.Conn().Close(ctx) },
	}}
}

type pgxTransaction struct {
	change     func(ctx context.Context, statement string, args ...any) (int64, error)
	query      func(ctx context.Context, statement string, args ...any) row
	disconnect func(ctx context.Context)
}

func (t pgxTransaction) exec(ctx context.Context, statement string, args ...any) (sql.Result, error) {
	rows, err := t.change(ctx, statement, args...)
	return driver.RowsAffected(rows), err
}

func (t pgxTransaction) queryRow(ctx context.Context, statement string, args ...any) row {
	return t.query(ctx, statement, args...)
}

// abort replaces the transaction by a failed one. Rollback would undo only the savepoint of a nested pgx.Tx.
func (t pgxTransaction) abort(ctx context.Context) {
	err := replaceByReadOnly(ctx, t, postgreSQLSeal)
	switch {
	case err == nil:
		t.exec(ctx, postgreSQLFail)
	case !isClosedInPgx(err): // otherwise, the connection may already have another user
		t.disconnect(ctx)
	}
}

// isClosedInPgx reports whether err is pgx.ErrTxClosed.
func isClosedInPgx(err error) bool { return err.Error() == "tx is closed" }

// replaceByReadOnly undoes the whole transaction, and begins one that can't write. The driver doesn't notice that.
// After an error, the connection may commit each statement by itself.
func replaceByReadOnly(ctx context.Context, tx transaction, seal string) error {
	if _, err := tx.exec(ctx, "ROLLBACK"); err != nil {
		return err
	}
	_, err := tx.exec(ctx, seal)
	return err
}
