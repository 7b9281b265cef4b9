//go:build unix

package fencetest

import (
	"context"
	"database/sql"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client/fence"
)

// freeze begins a transaction that does nothing until thaw, which returns its result.
func freeze(t *testing.T, f *fence.Fence, holder ticket) (thaw func() error) {
	t.Helper()
	frozen, thawed, result := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		result <- f.OneOfMany(t.Context(), holder, func(*sql.Tx) error { close(frozen); <-thawed; return nil })
	}()
	select {
	case <-frozen:
	case err := <-result:
		t.Fatal(err)
	}
	thaw = sync.OnceValue(func() error { close(thawed); return <-result })
	t.Cleanup(func() { thaw() })
	return thaw
}

func testFrozen(t *testing.T, db *sql.DB) {
	const limit = 50 * time.Millisecond
	const token = 1<<32 - 1 // the successor's differs in both halves
	quick, idle := fence.PostgreSQL(db), fence.PostgreSQL(db)
	quick.FrozenAfter = limit
	idle.FrozenAfter = -1
	idle.IdleTimeout = 5 * time.Second // it also applies between the statements of the holder's check
	patient := fence.PostgreSQL(db)
	patient.FrozenAfter = time.Hour
	for _, c := range []struct {
		name           string
		holder, waiter *fence.Fence
		waiterToken    uint64
		wait           time.Duration
		ended          bool
	}{
		{"by a successor", fence.PostgreSQL(db), quick, token + 1, time.Minute, true},
		{"by the idle timeout", idle, patient, token + 1, time.Minute, true},
		{"not before FrozenAfter", quick, patient, token + 1, 1200 * time.Millisecond, false},
		{"not by a stale holder", quick, quick, token - 1<<31, 6 * limit, false},
		{"not by its own ticket", quick, quick, token, 6 * limit, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			bystander := freeze(t, quick, ticket{t.Name() + "/other", 1})
			thaw := freeze(t, c.holder, ticket{t.Name(), token})
			ctx, cancel := context.WithTimeout(t.Context(), c.wait)
			defer cancel()
			waiterErr := c.waiter.Once(ctx, ticket{t.Name(), c.waiterToken}, noWork)
			if holderErr := thaw(); (waiterErr == nil) != c.ended || (holderErr != nil) != c.ended {
				t.Errorf("waiter: %v; frozen holder: %v", waiterErr, holderErr)
			}
			if err := bystander(); err != nil {
				t.Errorf("slow holder of another key: %v", err)
			}
		})
	}
}
