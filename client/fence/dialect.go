package fence

import (
	"context"
	"database/sql"
)

// SQL statements that create the table ticketing_fences, for your own migrations.
// [Fence.Migrate] runs the same statements.
const (
	PostgreSQLTable = `CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text PRIMARY KEY,
  token    numeric(20) NOT NULL
)`

	// MySQLTable is also for MariaDB.
	MySQLTable = `CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key varchar(128) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin PRIMARY KEY,
  token    bigint unsigned NOT NULL,
  accepted boolean NOT NULL
) ENGINE=InnoDB`

	// SQLiteTable stores tokens as text with 20 digits, because SQLite's integers are too small.
	SQLiteTable = `CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text NOT NULL PRIMARY KEY,
  token    text NOT NULL CHECK (length(token) = 20)
)`
)

// dialect contains the statements for one kind of database. The statements once and many have
// the parameters key and token. They compare and store the token in one step, and lock the row of
// the key until the transaction ends.
type dialect struct {
	table string
	once  string // accepts a token that is greater than the stored one
	many  string // also accepts an equal token
	// result reads the stored token, and whether the previous statement accepted its token.
	result string
	// countsRows means that once and many change one row if they accept the token, otherwise none.
	countsRows bool
	// endsSessions means that the statements of frozen.go work.
	endsSessions bool
	// verifyOpen fails unless the database has an open transaction for tx.
	verifyOpen func(ctx context.Context, tx *sql.Tx) error
}

var postgreSQL = &dialect{
	table: PostgreSQLTable,
	once: `INSERT INTO ticketing_fences (lock_key, token) VALUES ($1, $2)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token`,
	many: `INSERT INTO ticketing_fences (lock_key, token) VALUES ($1, $2)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token <= excluded.token`,
	result:       `SELECT token, FALSE FROM ticketing_fences WHERE lock_key = $1`,
	countsRows:   true,
	endsSessions: true,
	verifyOpen:   verifyBySavepoint,
}

// mySQL stores whether the token was accepted. ON DUPLICATE KEY UPDATE has no WHERE, and the
// reported number of rows depends on a driver option (clientFoundRows). MySQL has deprecated
// VALUES(), but MariaDB has no alternative. FOR UPDATE reads the current row, also if an earlier read of
// the transaction has taken a snapshot.
var mySQL = &dialect{
	table: MySQLTable,
	once: `INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES (?, ?, TRUE)
ON DUPLICATE KEY UPDATE accepted = token < VALUES(token), token = GREATEST(token, VALUES(token))`,
	many: `INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES (?, ?, TRUE)
ON DUPLICATE KEY UPDATE accepted = token <= VALUES(token), token = GREATEST(token, VALUES(token))`,
	result:     `SELECT token, accepted FROM ticketing_fences WHERE lock_key = ? FOR UPDATE`,
	verifyOpen: verifyBySavepoint,
}

var sqlite = &dialect{
	table: SQLiteTable,
	once: `INSERT INTO ticketing_fences (lock_key, token) VALUES (?, substr('00000000000000000000' || ?, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token`,
	many: `INSERT INTO ticketing_fences (lock_key, token) VALUES (?, substr('00000000000000000000' || ?, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token <= excluded.token`,
	result:     `SELECT token, FALSE FROM ticketing_fences WHERE lock_key = ?`,
	countsRows: true,
	verifyOpen: verifyByBegin,
}

// PostgreSQL returns a Fence for a PostgreSQL database.
func PostgreSQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: postgreSQL} }

// MySQL returns a Fence for a MySQL or MariaDB database.
func MySQL(db *sql.DB) *Fence { return &Fence{db: db, dialect: mySQL} }

// SQLite returns a Fence for a SQLite database.
func SQLite(db *sql.DB) *Fence { return &Fence{db: db, dialect: sqlite} }
