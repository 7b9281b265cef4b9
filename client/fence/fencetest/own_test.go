//go:build unix

package fencetest

import (
	"database/sql"
	"errors"
	"testing"

	"github.com/ticketing-io/ticketing/client/fence"
)

// testOwnTransaction tests transactions that the application begins and commits.
func testOwnTransaction(t *testing.T, db *sql.DB, f *fence.Fence) {
	begin := func(statements ...string) *sql.Tx {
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
	want := func(what string, got, want error) {
		t.Helper()
		if !errors.Is(got, want) {
			t.Fatalf("%s: got %v, want %v", what, got, want)
		}
	}
	ctx, holder := t.Context(), ticket{"own", 5}

	tx := begin()
	want("first check", f.CheckOnce(ctx, tx, holder), nil)
	want("rollback", tx.Rollback(), nil)
	tx = begin()
	want("check after a rollback", f.CheckOnce(ctx, tx, holder), nil)
	want("commit", tx.Commit(), nil)
	want("repeated", f.CheckOnce(ctx, begin(), holder), fence.ErrApplied)
	tx = begin()
	want("one of many", f.Check(ctx, tx, holder), nil)
	want("commit", tx.Commit(), nil)

	want("successor", f.Once(ctx, ticket{"own", 6}, noWork), nil)
	tx = begin()
	want("paused holder", f.Check(ctx, tx, holder), fence.ErrStale)
	want("commit after a failed check", tx.Commit(), sql.ErrTxDone)

	want("ended transaction", f.CheckOnce(ctx, begin("COMMIT"), ticket{"own", 7}), fence.ErrNoTransaction)
	want("the refused token", f.Once(ctx, ticket{"own", 7}, noWork), nil)
}
