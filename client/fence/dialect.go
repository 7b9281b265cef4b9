package fence

import (
	"context"
	"database/sql"
)

// dialect contains the statements for one kind of database. Those in sql.go come from clients/fence-sql.
type dialect struct {
	table       string
	once, many  string
	stored      string
	result      string // only without countsRows
	inSavepoint string // empty if the database can't tell
	seal        string // begins a read-only transaction; empty if the database has none

	// countsRows means that once and many change one row if they accept the token, otherwise none.
	countsRows bool
	// endsSessions means that the fence can end frozen holders.
	endsSessions bool
	// inspect fails unless the database has an open transaction for tx. It also says whether that has used a table.
	inspect func(ctx context.Context, tx transaction) (lateness, error)
}

var postgreSQL = &dialect{
	table: PostgreSQLTable, once: postgreSQLOnce, many: postgreSQLMany, stored: postgreSQLResult,
	inSavepoint: postgreSQLInSavepoint, seal: postgreSQLSeal,
	countsRows: true, endsSessions: true, inspect: inspectPostgreSQL,
}

var mySQL = &dialect{
	table: MySQLTable, once: mySQLOnce, many: mySQLMany, stored: mySQLStored, result: mySQLResult, seal: mySQLSeal,
	inspect: inspectMySQL,
}

var sqlite = &dialect{
	table: SQLiteTable, once: sqliteOnce, many: sqliteMany, stored: sqliteResult,
	countsRows: true, inspect: inspectSQLite,
}

// PostgreSQL returns a Fence for a PostgreSQL database.
func PostgreSQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: postgreSQL} }

// MySQL returns a Fence for a MySQL or MariaDB database.
func MySQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: mySQL} }

// SQLite returns a Fence for a SQLite database.
func SQLite(db *sql.DB) *Fence { return &Fence{db: db, dialect: sqlite} }
