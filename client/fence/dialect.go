package fence

import (
	"context"
	"database/sql"
)

// dialect contains the statements for one kind of database. Those in sql.go come from clients/fence-sql.
type dialect struct {
	table       string
	stored      string
	inSavepoint string // empty if the database can't tell
	seal        string // begins a read-only transaction; empty if the database has none

	// inspect fails unless the database has an open transaction for tx. It also says whether that has used a table.
	inspect func(ctx context.Context, tx transaction) (lateness, error)
	// store compares and stores a token. If that isn't accepted, it also returns the stored one.
	// It gives up its wait for another holder with a lostError once a lock is lost.
	store func(c *check, ctx context.Context, ticket Ticket) (stored uint64, accepted bool, err error)
}

var postgreSQL = &dialect{
	table: PostgreSQLTable, stored: postgreSQLResult, inSavepoint: postgreSQLInSavepoint, seal: postgreSQLSeal,
	inspect: inspectPostgreSQL, store: (*check).storeInPostgreSQL,
}

var mySQL = &dialect{table: MySQLTable, stored: mySQLStored, seal: mySQLSeal, inspect: inspectMySQL, store: (*check).storeInMySQL}

var sqlite = &dialect{table: SQLiteTable, stored: sqliteResult, inspect: inspectSQLite, store: (*check).storeInSQLite}

// PostgreSQL returns a Fence for a PostgreSQL database.
func PostgreSQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: postgreSQL} }

// MySQL returns a Fence for a MySQL or MariaDB database.
func MySQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: mySQL} }

// SQLite returns a Fence for a SQLite database.
func SQLite(db *sql.DB) *Fence { return &Fence{db: db, dialect: sqlite} }
