package io.ticketing.fence;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** The statements for one kind of database. The tables and comparisons are those of the other libraries. */
enum Dialect {
    POSTGRESQL("""
            CREATE TABLE IF NOT EXISTS ticketing_fences (
              lock_key text PRIMARY KEY,
              token    numeric(20) NOT NULL
            )""", """
            INSERT INTO ticketing_fences (lock_key, token) VALUES (?, CAST(? AS numeric))
            ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
            WHERE ticketing_fences.token %s excluded.token""",
            "SELECT token FROM ticketing_fences WHERE lock_key = ?") {
        /** Each statement on a table leaves a lock until its transaction ends. Lower numbers are the catalog. */
        private static final String USED_TABLE = """
                SELECT 1 FROM pg_locks
                WHERE pid = pg_backend_pid() AND locktype = 'relation' AND relation >= 16384 LIMIT 1""";
        private static final String NO_ACTIVE_TRANSACTION = "25P01";

        @Override
        void requireNewTransaction(Statement statement) throws SQLException {
            try {
                statement.execute("SAVEPOINT ticketing_fence");
            } catch (SQLException e) {
                if (NO_ACTIVE_TRANSACTION.equals(e.getSQLState())) {
                    throw noTransaction();
                }
                throw e;
            }
            statement.execute("RELEASE SAVEPOINT ticketing_fence");
            if (firstValue(statement, USED_TABLE) != null) {
                throw tooLate();
            }
        }
    },

    /**
     * The table stores whether the token was accepted, because the number of changed rows depends on an option of the
     * driver. The read of that result locks, because a plain read would take the snapshot before the next key's check.
     */
    MYSQL("""
            CREATE TABLE IF NOT EXISTS ticketing_fences (
              lock_key varchar(128) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin PRIMARY KEY,
              token    bigint unsigned NOT NULL,
              accepted boolean NOT NULL
            ) ENGINE=InnoDB""", """
            INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES (?, ?, TRUE)
            ON DUPLICATE KEY UPDATE accepted = token %s VALUES(token), token = GREATEST(token, VALUES(token))""",
            "SELECT token, accepted FROM ticketing_fences WHERE lock_key = ? FOR UPDATE") {
        private static final String ENGINE = """
                SELECT engine FROM information_schema.tables
                WHERE table_schema = DATABASE() AND table_name = 'ticketing_fences'""";
        private static final String TRANSACTION_IN_PROGRESS = "25001";

        @Override
        void requireNewTransaction(Statement statement) throws SQLException {
            if (!"0".equals(firstValue(statement, "SELECT @@autocommit + 0"))) {
                throw noTransaction();
            }
            if (statement.getConnection().isReadOnly()) {
                throw FenceException.refused("the transaction is read-only, but the fence must store the token");
            }
            try {
                statement.execute("SET TRANSACTION READ WRITE"); // allowed only before the first use of a table
            } catch (SQLException e) {
                if (TRANSACTION_IN_PROGRESS.equals(e.getSQLState())) {
                    throw tooLate();
                }
                throw e;
            }
        }

        @Override
        boolean accepted(int changedRows, ResultSet row) throws SQLException {
            return row.getBoolean("accepted");
        }

        @Override
        void requireRowLocks(Statement statement) throws SQLException {
            String engine = firstValue(statement, ENGINE);
            if (!"InnoDB".equalsIgnoreCase(engine)) {
                throw FenceException.refused("the table ticketing_fences has the engine " + engine
                        + ", which may have no transactions: run ALTER TABLE ticketing_fences ENGINE=InnoDB");
            }
        }
    },

    /** Tokens are text with 20 digits, because SQLite's integers are too small. */
    SQLITE("""
            CREATE TABLE IF NOT EXISTS ticketing_fences (
              lock_key text NOT NULL PRIMARY KEY,
              token    text NOT NULL CHECK (length(token) = 20)
            )""", """
            INSERT INTO ticketing_fences (lock_key, token) VALUES (?, substr('00000000000000000000' || ?, -20))
            ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
            WHERE ticketing_fences.token %s excluded.token""",
            "SELECT token FROM ticketing_fences WHERE lock_key = ?") {
        /**
         * Some errors roll a transaction back. The driver doesn't notice that, and each later statement commits itself.
         * Earlier reads do no harm here: SQLite rejects a write if another one was committed since.
         */
        @Override
        void requireNewTransaction(Statement statement) throws SQLException {
            try {
                statement.execute("BEGIN");
            } catch (SQLException e) {
                if (String.valueOf(e.getMessage()).contains("within a transaction")) {
                    return;
                }
                throw e;
            }
            throw noTransaction(); // the rollback that follows ends the transaction that has just begun
        }
    };

    final String table;
    /** Compares and stores a token, and locks the row of its key until the transaction ends. */
    private final String upsert;
    private final String result;

    Dialect(String table, String upsert, String result) {
        this.table = table;
        this.upsert = upsert;
        this.result = result;
    }

    static Dialect of(Connection connection) throws SQLException {
        String product = String.valueOf(connection.getMetaData().getDatabaseProductName());
        return switch (product) {
            case "PostgreSQL" -> POSTGRESQL;
            case "MySQL", "MariaDB" -> MYSQL;
            case "SQLite" -> SQLITE;
            default -> throw FenceException.refused(
                    "unsupported database \"" + product + "\": use PostgreSQL, MySQL, MariaDB or SQLite");
        };
    }

    /**
     * Asks the database whether a transaction is open and has read nothing yet. Pools and drivers answer
     * {@code getAutoCommit} from memory, which can be wrong.
     */
    abstract void requireNewTransaction(Statement statement) throws SQLException;

    /** Verifies that the rows which the upserts have written stay locked. */
    void requireRowLocks(Statement statement) throws SQLException {
    }

    boolean accepted(int changedRows, ResultSet row) throws SQLException {
        return changedRows == 1;
    }

    /** Stores the token if it is accepted, and otherwise throws. With once, an equal token is not accepted. */
    void raise(Connection connection, Ticket ticket, boolean once, int timeoutSeconds) throws SQLException {
        int changedRows;
        try (PreparedStatement statement = connection.prepareStatement(upsert.formatted(once ? "<" : "<="))) {
            statement.setQueryTimeout(timeoutSeconds);
            statement.setString(1, ticket.key());
            statement.setString(2, ticket.digits());
            changedRows = statement.executeUpdate();
        }
        try (PreparedStatement statement = connection.prepareStatement(result)) {
            statement.setString(1, ticket.key());
            try (ResultSet rows = statement.executeQuery()) {
                judge(ticket, changedRows, rows);
            }
        }
    }

    /** The row is read also after a success, so that a table with other columns or keys can't accept every token. */
    private void judge(Ticket ticket, int changedRows, ResultSet rows) throws SQLException {
        if (!rows.next()) {
            throw wrongTable(ticket);
        }
        long stored = parseToken(ticket, rows.getString("token"));
        boolean accepted = accepted(changedRows, rows);
        int order = Long.compareUnsigned(stored, ticket.token());
        if (rows.next() || order < 0) {
            throw wrongTable(ticket);
        }
        if (order > 0) {
            throw new FenceException(FenceException.Reason.STALE, "stale fencing token: " + ticket
                    + ": a newer holder has written with token " + Long.toUnsignedString(stored), null);
        }
        if (!accepted) {
            throw new FenceException(FenceException.Reason.ALREADY_APPLIED,
                    "already applied: " + ticket + ": a transaction with this token was committed before", null);
        }
    }

    private static long parseToken(Ticket ticket, String text) {
        try {
            return Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            throw wrongTable(ticket);
        }
    }

    private static String firstValue(Statement statement, String query) throws SQLException {
        try (ResultSet rows = statement.executeQuery(query)) {
            return rows.next() ? rows.getString(1) : null;
        }
    }

    static FenceException noTransaction() {
        return FenceException.refused("the connection has no open transaction, so the check would protect no write: "
                + "call setAutoCommit(false) first, or check inside a @Transactional method");
    }

    private static FenceException tooLate() {
        return FenceException.refused("the transaction has already used a table, and an earlier holder may have "
                + "changed it since: check once, as the first statement, with all locks in one call");
    }

    private static FenceException wrongTable(Ticket ticket) {
        return FenceException.refused(ticket + ": the table ticketing_fences doesn't keep one row with the highest "
                + "token: create it with Fence.migrate");
    }
}
