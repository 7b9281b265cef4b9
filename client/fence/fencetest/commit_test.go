//go:build unix && cgo

package fencetest

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"path/filepath"
	"testing"

	"github.com/mattn/go-sqlite3"

	"github.com/ticketing-io/ticketing/client/fence"
)

// breakCommit is a SQLite database whose connection breaks at a commit: before it, or after it
// but before the answer.
type breakCommit struct {
	file          string
	before, after bool
}

func (c *breakCommit) Driver() driver.Driver { return &sqlite3.SQLiteDriver{} }

func (c *breakCommit) Connect(context.Context) (driver.Conn, error) {
	conn, err := c.Driver().Open(c.file)
	if err != nil {
		return nil, err
	}
	return breakingConn{conn.(*sqlite3.SQLiteConn), c}, nil
}

type breakingConn struct {
	*sqlite3.SQLiteConn
	config *breakCommit
}

func (c breakingConn) BeginTx(ctx context.Context, opts driver.TxOptions) (driver.Tx, error) {
	tx, err := c.SQLiteConn.BeginTx(ctx, opts)
	return breakingTx{tx, c.config}, err
}

type breakingTx struct {
	driver.Tx
	config *breakCommit
}

func (tx breakingTx) Commit() error {
	if tx.config.before {
		return errors.Join(tx.Rollback(), driver.ErrBadConn)
	}
	err := tx.Tx.Commit()
	if tx.config.after {
		err = errors.Join(err, driver.ErrBadConn)
	}
	return err
}

// If the answer to a commit is lost, a second call finds out whether it was applied. If not, it
// applies it.
func TestCommitWithoutAnAnswer(t *testing.T) {
	for _, test := range []struct {
		name string
		cut  breakCommit
		want error // of the second call
	}{
		{"lost before the commit", breakCommit{before: true}, nil},
		{"lost after the commit", breakCommit{after: true}, fence.ErrApplied},
	} {
		t.Run(test.name, func(t *testing.T) {
			connector := &test.cut
			connector.file = filepath.Join(t.TempDir(), "db")
			db := sql.OpenDB(connector)
			defer db.Close()
			createPayments(t, db)
			f := fence.SQLite(db)
			if err := f.Migrate(t.Context()); err != nil {
				t.Fatal(err)
			}
			pay := fenced(f, once)
			step := func() {}
			if err := pay(t.Context(), ticket{"job", 1}, step); !errors.Is(err, fence.ErrIndeterminate) {
				t.Errorf("first call: got %v, want ErrIndeterminate", err)
			}
			connector.before, connector.after = false, false
			if err := pay(t.Context(), ticket{"job", 1}, step); !errors.Is(err, test.want) {
				t.Errorf("second call: got %v, want %v", err, test.want)
			}
			if count, err := checkPayments(t, db, "job"); count != 1 || err != nil {
				t.Errorf("payments: got %d, want 1: %v", count, err)
			}
		})
	}
}
