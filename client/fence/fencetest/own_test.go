//go:build unix

package fencetest

import (
	"context"
	"database/sql"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
)

// The table in clients/cases has the cases that all libraries share.

func begin(t *testing.T, db *sql.DB, statements ...string) *sql.Tx {
	t.Helper()
	tx, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tx.Rollback() })
	for _, statement := range statements {
		if _, err := tx.Exec(statement); err != nil {
			t.Fatal(err)
		}
	}
	return tx
}

// Each key of a call is checked, and a stale one wins over an applied one.
func testSeveralTickets(t *testing.T, db *sql.DB, f *fence.Fence) {
	for _, step := range []struct {
		first, second ticket
		want          error
	}{
		{ticket{"own-b", 5}, ticket{"own-a", 4}, nil},
		{ticket{"own-a", 4}, ticket{"own-b", 5}, fence.ErrApplied},
		{ticket{"own-a", 4}, ticket{"own-b", 3}, fence.ErrStale},
		{ticket{"own-a", 9}, ticket{"own-b", 3}, fence.ErrStale},
		{ticket{"own-a", 6}, ticket{"own-a", 6}, nil}, // the 9 was not stored
	} {
		tx := begin(t, db)
		if err := f.ProtectOnce(t.Context(), fence.SQL(tx), step.first, step.second); !errors.Is(err, step.want) {
			t.Errorf("%+v: got %v", step, err)
		}
		tx.Commit()
	}
}

type losingTicket struct {
	ticket
	lost *atomic.Bool
}

func (t losingTicket) Lost() bool { return t.lost.Load() }

func testLossDuringWait(t *testing.T, db *sql.DB) {
	t.Parallel()
	f := fence.PostgreSQL(db)
	f.FrozenAfter = time.Hour
	thaw := freeze(t, f, ticket{t.Name(), 1})
	waiter := losingTicket{ticket{t.Name(), 2}, new(atomic.Bool)}
	time.AfterFunc(300*time.Millisecond, func() { waiter.lost.Store(true) })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := f.Once(ctx, waiter, noWork); !errors.Is(err, client.ErrLost) || !errors.Is(err, fence.ErrStale) {
		t.Errorf("waiter: got %v, want ErrLost and ErrStale", err)
	}
	if err := thaw(); err != nil {
		t.Errorf("holder: %v", err)
	}
}
