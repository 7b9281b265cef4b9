package fence

import (
	"context"
	"database/sql"
)

// dialect contains the statements for one kind of database. The statements once and many have
// the parameters key and token. They compare and store the token in one step, and lock the row of
// the key until the transaction ends.
type dialect struct {
	table string
	once  string // accepts a token that is greater than the stored one
	many  string // also accepts an equal token
	// result reads the stored token. Without countsRows, it also reads whether the token was accepted.
	result string
	// countsRows means that once and many change one row if they accept the token, otherwise none.
	countsRows bool
	// endsSessions means that the statements of frozen.go work.
	endsSessions bool
	// verifyOpen fails unless the database has an open transaction for tx.
	verifyOpen func(ctx context.Context, tx *sql.Tx) error
}

var postgreSQL = &dialect{
	table: PostgreSQLTable, once: postgreSQLOnce, many: postgreSQLMany, result: postgreSQLResult,
	countsRows: true, endsSessions: true, verifyOpen: verifyBySavepoint,
}

var mySQL = &dialect{
	table: MySQLTable, once: mySQLOnce, many: mySQLMany, result: mySQLResult, verifyOpen: verifyBySavepoint,
}

var sqlite = &dialect{
	table: SQLiteTable, once: sqliteOnce, many: sqliteMany, result: sqliteResult,
	countsRows: true, verifyOpen: verifyByBegin,
}

// PostgreSQL returns a Fence for a PostgreSQL database.
func PostgreSQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: postgreSQL} }

// MySQL returns a Fence for a MySQL or MariaDB database.
func MySQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: mySQL} }

// SQLite returns a Fence for a SQLite database.
func SQLite(db *sql.DB) *Fence { return &Fence{db: db, dialect: sqlite} }
