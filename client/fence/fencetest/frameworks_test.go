//go:build unix

package fencetest

import (
	"database/sql"
	"errors"
	"testing"

	"github.com/jackc/pgx/v5"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"

	"github.com/ticketing-io/ticketing/client/fence"
)

func testPgxMistakes(t *testing.T, db *sql.DB, dsn string) {
	ctx, f := t.Context(), fence.PostgreSQL(db)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	conn, err := pgx.Connect(ctx, dsn)
	must(err)
	defer conn.Close(ctx)

	// The connection of an ended transaction may have another user, so it must stay open.
	tx, err := conn.Begin(ctx)
	must(err)
	must(tx.Commit(ctx))
	if err := f.Protect(ctx, fence.Pgx(tx), ticket{"pgx", 1}); !errors.Is(err, fence.ErrNoTransaction) {
		t.Errorf("after the commit: got %v", err)
	}

	// A caller that ignores a rejection must not believe that its transaction was stored.
	must(f.Migrate(ctx))
	must(f.OneOfMany(ctx, ticket{"pgx-stale", 2}, noWork))
	tx, err = conn.Begin(ctx)
	must(err)
	staleErr := f.Protect(ctx, fence.Pgx(tx), ticket{"pgx-stale", 1})
	if commitErr := tx.Commit(ctx); !errors.Is(staleErr, fence.ErrStale) || commitErr == nil {
		t.Errorf("with a stale token: check: %v; commit: %v", staleErr, commitErr)
	}

	// While rows are open, the fence can't even send a rollback.
	tx, err = conn.Begin(ctx)
	must(err)
	nested, err := tx.Begin(ctx)
	must(err)
	rows, err := nested.Query(ctx, "SELECT 1")
	must(err)
	checkErr := f.Protect(ctx, fence.Pgx(nested), ticket{"pgx", 1})
	rows.Close()
	if commitErr := tx.Commit(ctx); checkErr == nil || commitErr == nil {
		t.Errorf("with open rows: check: %v; commit: %v", checkErr, commitErr)
	}
}

func testGORMWithoutTransaction(t *testing.T, db *sql.DB) {
	err := fence.PostgreSQL(db).Protect(t.Context(), fence.GORM(new(gorm.DB)), ticket{"gorm", 1})
	if !errors.Is(err, fence.ErrNoTransaction) {
		t.Errorf("without a connection: got %v", err)
	}
	for _, prepare := range []bool{false, true} {
		orm, err := gorm.Open(postgres.New(postgres.Config{Conn: db}), &gorm.Config{PrepareStmt: prepare})
		if err != nil {
			t.Fatal(err)
		}
		err = fence.PostgreSQL(db).Protect(t.Context(), fence.GORM(orm), ticket{"gorm", 1})
		if !errors.Is(err, fence.ErrNoTransaction) {
			t.Errorf("PrepareStmt %v: got %v", prepare, err)
		}
	}
}
