//go:build unix && e2e

package fencetest

import (
	"database/sql"
	"errors"
	"testing"

	"github.com/ticketing-io/ticketing/client/fence"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
)

// These tests are for the part of the statements in clients/fence-sql that refuses a check in PostgreSQL.

func TestRefusalsInPostgreSQL(t *testing.T) {
	t.Parallel()
	dsn := postgresDSN(testdb.PostgreSQL(t))
	db := open(t, "pgx", dsn)
	execute(t, db, fence.PostgreSQLTable)
	t.Run("lateness", func(t *testing.T) { testLateness(t, db, dsn) })
	t.Run("loss during a late check", func(t *testing.T) { testLossDuringLateCheck(t, db) })
	t.Run("unreadable locks", func(t *testing.T) { testUnreadableLocks(t, db) })
	t.Run("rounding table", func(t *testing.T) { testRoundingTable(t, db, dsn) })
}

// A check is refused exactly if it is late, at each isolation level, and also if the table can't return xmin.
func testLateness(t *testing.T, db *sql.DB, dsn string) {
	execute(t, db, "CREATE SCHEMA partitioned")
	partitioned := open(t, "pgx", dsn+"&search_path=partitioned")
	execute(t, partitioned, fence.PostgreSQLTable+" PARTITION BY HASH (lock_key)")
	execute(t, partitioned, "CREATE TABLE part PARTITION OF ticketing_fences FOR VALUES WITH (MODULUS 1, REMAINDER 0)")
	execute(t, db, "CREATE SCHEMA viewed; CREATE VIEW viewed.ticketing_fences AS TABLE partitioned.part")
	viewed := open(t, "pgx", dsn+"&search_path=viewed")
	plain := open(t, "pgx", ownTable(t, db, dsn, "lateness"))

	const takeID = "SELECT txid_current()"
	for _, pool := range []*sql.DB{plain, partitioned, viewed} {
		for _, level := range []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
			for _, c := range []struct {
				before string
				want   error
			}{
				{"SELECT 1", nil},
				{takeID, nil},
				{"SAVEPOINT s; RELEASE s", nil},
				{"SAVEPOINT s", fence.ErrLate},
				{takeID + "; SAVEPOINT s", fence.ErrLate},
				{"SELECT FROM ticketing_fences", fence.ErrLate},
				{"DELETE FROM ticketing_fences WHERE false", fence.ErrLate},
			} {
				tx := begin(t, pool, "SET TRANSACTION ISOLATION LEVEL "+level, c.before)
				execute(t, db, takeID) // after takeID, it leaves a gap in the IDs, as a savepoint does
				err := fence.PostgreSQL(pool).Protect(t.Context(), fence.SQL(tx), ticket{"a", 1}, ticket{"b", 1})
				if !errors.Is(err, c.want) {
					t.Errorf("%s, after %s: got %v, want %v", level, c.before, err, c.want)
				}
				tx.Rollback()
			}
		}
	}
}

// fadingTicket is lost once it has been asked for that a number of times.
type fadingTicket struct {
	ticket
	looks int
}

func (f *fadingTicket) Lost() bool {
	f.looks--
	return f.looks < 0
}

// Whenever the lock is lost, a second check must not take its transaction's own token for a committed one.
func testLossDuringLateCheck(t *testing.T, db *sql.DB) {
	guard, held := fence.PostgreSQL(db), ticket{t.Name(), 1}
	for looks := range 3 {
		tx := begin(t, db)
		if err := guard.ProtectOnce(t.Context(), fence.SQL(tx), held); err != nil {
			t.Fatal(err)
		}
		err := guard.ProtectOnce(t.Context(), fence.SQL(tx), &fadingTicket{held, looks})
		if !errors.Is(err, fence.ErrLate) {
			t.Errorf("lost after %d looks: got %v, want ErrLate", looks, err)
		}
		tx.Rollback()
	}
}

func testUnreadableLocks(t *testing.T, db *sql.DB) {
	tx := begin(t, db, "CREATE TEMP TABLE pg_locks ()") // as with a role that may not read it
	err := fence.PostgreSQL(db).Protect(t.Context(), fence.SQL(tx), ticket{t.Name(), 1})
	if !errors.Is(err, fence.ErrLate) {
		t.Errorf("got %v, want ErrLate", err)
	}
}

// A column that rounds tokens would accept a former holder.
func testRoundingTable(t *testing.T, db *sql.DB, dsn string) {
	pool := open(t, "pgx", ownTable(t, db, dsn, "rounding"))
	execute(t, pool, "ALTER TABLE ticketing_fences ALTER token TYPE real")
	err := fence.PostgreSQL(pool).Once(t.Context(), ticket{t.Name(), bigToken + 1}, noWork)
	if sqlState(err) != "42804" {
		t.Errorf("got %v, want a mismatch of types", err)
	}
}
