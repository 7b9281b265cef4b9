//go:build unix

package fencetest

import (
	"bytes"
	"database/sql"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"

	"github.com/ticketing-io/ticketing/client/fence"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
)

// database is one driver and configuration of a database.
type database struct {
	driver string
	fence  func(*sql.DB) *fence.Fence
	// With waitDSN, a statement waits for the locks of other transactions. With noWaitDSN, it
	// fails almost at once.
	waitDSN, noWaitDSN string
	levels             []sql.IsolationLevel
	// lostUpdates: a transaction that reads and then writes can overwrite a concurrent change.
	// SQLite returns an error instead.
	lostUpdates bool
}

var allLevels = []sql.IsolationLevel{sql.LevelDefault, sql.LevelReadUncommitted, sql.LevelReadCommitted, sql.LevelRepeatableRead, sql.LevelSerializable}

// postgresDSN returns the data source name of a server of testdb, for the drivers of Go and Rust.
func postgresDSN(addr string) string {
	return "postgres://postgres@" + addr + "/postgres?sslmode=disable"
}

func TestPostgreSQL(t *testing.T) {
	dsn := postgresDSN(testdb.PostgreSQL(t))
	for _, driver := range []string{"pgx", "postgres"} {
		t.Run(driver, func(t *testing.T) {
			testFence(t, database{
				driver: driver, fence: fence.PostgreSQL,
				waitDSN: dsn, noWaitDSN: dsn + "&lock_timeout=20",
				levels: allLevels, lostUpdates: true,
			})
			db := open(t, driver, dsn)
			t.Run("loss during the wait", func(t *testing.T) { testLossDuringWait(t, db) })
			t.Run("frozen", func(t *testing.T) { testFrozen(t, open(t, driver, dsn)) })
		})
	}
	t.Run("pgx's own transaction", func(t *testing.T) { testPgxMistakes(t, open(t, "pgx", dsn), dsn) })
	t.Run("GORM", func(t *testing.T) { testGORMWithoutTransaction(t, open(t, "pgx", dsn)) })
	testRust(t, "postgresql", "TEST_POSTGRES="+dsn)
}

func TestMariaDB(t *testing.T) {
	addr := testdb.MariaDB(t)
	dsn := "root@tcp(" + addr + ")/test"
	for name, options := range map[string]string{
		"changed rows":       "?clientFoundRows=false",
		"found rows":         "?clientFoundRows=true",
		"interpolated":       "?clientFoundRows=true&interpolateParams=true",
		"snapshot isolation": "?innodb_snapshot_isolation=ON",
	} {
		t.Run(name, func(t *testing.T) {
			testFence(t, database{
				driver: "mysql", fence: fence.MySQL,
				waitDSN: dsn + options, noWaitDSN: dsn + options + "&innodb_lock_wait_timeout=0",
				levels: allLevels, lostUpdates: true,
			})
		})
	}
	testRust(t, "mysql", "TEST_MYSQL=mysql://root@"+addr+"/test")
}

// testRust runs the Rust library's tests of one database, on the table that the Go tests have left.
func testRust(t *testing.T, database string, env ...string) {
	t.Run("Rust", func(t *testing.T) {
		cmd := exec.CommandContext(t.Context(), need.Tool(t, "cargo"), "test", "--locked", "--all-features", "--lib", "fence::"+database, "--", "--include-ignored")
		cmd.Dir, cmd.Env = "../../../clients/rust", append(os.Environ(), env...)
		if out, err := cmd.CombinedOutput(); err != nil || bytes.Contains(out, []byte(" 0 passed")) {
			t.Errorf("cargo test: %v\n%s", err, out)
		}
	})
}

func TestSQLite(t *testing.T) {
	need.Tool(t, "gcc")
	testRust(t, "sqlite")
	for _, journal := range []string{"DELETE", "WAL"} {
		t.Run(journal, func(t *testing.T) {
			dsn := "file:" + filepath.Join(t.TempDir(), "db") + "?_journal_mode=" + journal
			testFence(t, database{
				driver: "sqlite3", fence: fence.SQLite,
				waitDSN: dsn + "&_busy_timeout=60000", noWaitDSN: dsn + "&_busy_timeout=0",
				levels: []sql.IsolationLevel{sql.LevelDefault},
			})
		})
	}
}
