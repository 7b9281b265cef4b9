//go:build e2e && unix

package librarytest

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const createRows = "CREATE TABLE IF NOT EXISTS case_rows (name varchar(200) PRIMARY KEY)"

// createRole creates a role in PostgreSQL that can use all tables, but can't see or end any session.
const createRole = "CREATE ROLE case_role IN ROLE pg_read_all_data, pg_write_all_data"

// database is the runner's own session. It uses the database's command-line client, so the main module needs no driver.
type database struct {
	url string // for the language's driver
	// insertToken is the format of a statement with a key and a token.
	insertToken string
	blocks      bool
	trips       tripCounter // between the driver and PostgreSQL

	client *testcluster.Process
	input  io.Writer
	output chan string
}

// openDatabase starts the database's server for the first test that needs it.
func (w *world) openDatabase(t *testing.T, kind string) *database {
	w.openingDatabase.Lock() // also because PostgreSQL fails one of two sessions that create a table
	defer w.openingDatabase.Unlock()

	db := &database{insertToken: "INSERT INTO ticketing_fences (lock_key, token) VALUES ('%s', '%020d')"}
	switch kind {
	case "postgresql":
		isFirst := w.postgreSQL == ""
		if isFirst {
			w.postgreSQL = testdb.PostgreSQL(lasting{t, w.root})
		}
		server := w.postgreSQL
		proxy := accept(lasting{t, w.root}, "127.0.0.1:0", func(client net.Conn) { db.trips.forward(client, server) })
		db.url = "postgresql://postgres@" + proxy + "/postgres"
		db.connect(t, need.Tool(t, "psql"), "-XAtq", "--set=ON_ERROR_STOP=on", "postgresql://postgres@"+server+"/postgres")
		if isFirst {
			db.query(t, createRole)
		}
	case "mariadb":
		if w.mariaDB == "" {
			w.mariaDB = testdb.MariaDB(lasting{t, w.root})
		}
		host, port, _ := net.SplitHostPort(w.mariaDB)
		db.url = "mysql://root@" + w.mariaDB + "/test"
		db.insertToken = "INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES ('%s', %d, TRUE)"
		db.connect(t, need.Tool(t, "mariadb"), "--no-defaults", "-BNn", "-h", host, "-P", port, "-u", "root", "test")
	case "sqlite":
		file := filepath.Join(w.root.TempDir(), "cases.db")
		db.url = "sqlite://" + file
		db.connect(t, need.Tool(t, "sqlite3"), "-bail", "-batch", "-cmd", ".timeout 30000", file)
	default:
		t.Fatalf("unknown database %q: use postgresql, mariadb or sqlite", kind)
	}
	db.query(t, createRows)
	return db
}

func (db *database) connect(t *testing.T, program string, args ...string) {
	cmd := exec.Command(program, args...)
	input, inErr := cmd.StdinPipe()
	output, outErr := cmd.StdoutPipe()
	check(t, errors.Join(inErr, outErr))
	db.client, db.input, db.output = testcluster.Run(t, cmd), input, make(chan string, maxUnread)
	go func() {
		defer close(db.output)
		for lines := bufio.NewScanner(output); lines.Scan(); {
			db.output <- lines.Text()
		}
	}()
}

// query returns the rows of a statement. After an error, the client exits.
func (db *database) query(t *testing.T, statement string) (rows []string) {
	const end = "end of the rows"
	fmt.Fprintf(db.input, "%s;\nSELECT '%s';\n", statement, end)
	for {
		select {
		case row, open := <-db.output:
			if !open {
				t.Fatalf("%s: %s", statement, db.client.Log())
			}
			if row == end {
				return rows
			}
			rows = append(rows, row)
		case <-time.After(testenv.Patience):
			t.Fatalf("%s: no answer; does the driver keep a transaction open?", statement)
		}
	}
}

func (db *database) storeToken(t *testing.T, key string, token uint64) {
	db.query(t, fmt.Sprintf(db.insertToken, key, token))
}

// block makes checks of the key wait until unblock.
func (db *database) block(t *testing.T, key string) {
	db.query(t, "BEGIN")
	db.blocks = true
	db.storeToken(t, key, 0)
}

func (db *database) unblock(t *testing.T) {
	if db.blocks {
		db.blocks = false
		db.query(t, "ROLLBACK")
	}
}

func (db *database) rows(t *testing.T, prefix string) []string {
	return db.query(t, "SELECT name FROM case_rows WHERE name LIKE '"+prefix+"%'")
}
