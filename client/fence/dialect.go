package fence

import (
	"context"
	"database/sql"
)

// dialect contains the statements for one kind of database. Those in sql.go come from clients/fence-sql.
type dialect struct {
	table  string
	stored string
	seal   string // begins a read-only transaction; empty if the database has none

	// inspect makes the check fail unless the database has an open transaction, in which the check comes first.
	inspect func(c *check, ctx context.Context) error
	// store compares and stores the tokens of one or more tickets from the start, and locks their rows until the
	// transaction ends. It returns how many it has decided. Only the last of them can be rejected, with the error.
	// It gives up its wait for another holder with a lostError once a lock is lost.
	store func(c *check, ctx context.Context, tickets []Ticket) (done int, err error)
}

var postgreSQL = &dialect{
	table: PostgreSQLTable, stored: postgreSQLResult, seal: postgreSQLSeal,
	inspect: (*check).inspectPostgreSQL, store: (*check).storeInPostgreSQL,
}

var mySQL = &dialect{
	table: MySQLTable, stored: mySQLStored, seal: mySQLSeal,
	inspect: inspectWith(inspectMySQL), store: (*check).storeInMySQL,
}

var sqlite = &dialect{
	table: SQLiteTable, stored: sqliteResult,
	inspect: inspectWith(inspectSQLite), store: (*check).storeInSQLite,
}

// PostgreSQL returns a Fence for a PostgreSQL database.
func PostgreSQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: postgreSQL} }

// MySQL returns a Fence for a MySQL or MariaDB database.
func MySQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: mySQL} }

// SQLite returns a Fence for a SQLite database.
func SQLite(db *sql.DB) *Fence { return &Fence{db: db, dialect: sqlite} }
