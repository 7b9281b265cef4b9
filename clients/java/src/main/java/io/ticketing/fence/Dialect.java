package io.ticketing.fence;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** What differs between the databases. The tables and comparisons are those of the other libraries. */
enum Dialect {
    POSTGRESQL(Sql.POSTGRESQL_TABLE, Sql.POSTGRESQL_RESULT, Sql.POSTGRESQL_RESULT) {
        @Override
        boolean requireNewTransaction(Statement statement) {
            return false; // the first store finds out, which saves round trips
        }

        /** Without autocommit, the driver would first begin a transaction of its own, and perhaps a savepoint. */
        @Override
        void beginReadOnly(Statement statement) throws SQLException {
            statement.getConnection().setAutoCommit(true);
            statement.execute(Sql.POSTGRESQL_SEAL);
            statement.getConnection().setAutoCommit(false);
        }
    },

    MYSQL(Sql.MYSQL_TABLE, Sql.MYSQL_RESULT, Sql.MYSQL_STORED) {
        private static final String TRANSACTION_IN_PROGRESS = "25001";

        @Override
        boolean requireNewTransaction(Statement statement) throws SQLException {
            if (!column(statement, Sql.MYSQL_AUTOCOMMIT, 1).contains("0")) {
                throw noTransaction();
            }
            if (statement.getConnection().isReadOnly()) {
                throw FenceException.refused(READ_ONLY);
            }
            try {
                statement.execute(Sql.MYSQL_REQUIRE_UNUSED);
                return false;
            } catch (SQLException e) {
                if (!TRANSACTION_IN_PROGRESS.equals(e.getSQLState())) {
                    throw e;
                }
            }
            if (hasUsedTable(statement)) {
                throw tooLate();
            }
            boolean wasSealed = Seal.rewind(statement);
            if (!wasSealed) {
                throw tooLate();
            }
            statement.getConnection().rollback();
            return true;
        }

        private boolean hasUsedTable(Statement statement) throws SQLException {
            List<String> before = column(statement, Sql.MYSQL_SAVEPOINT_CALLS, 2);
            statement.execute(Sql.MYSQL_SAVEPOINT);
            return !before.equals(column(statement, Sql.MYSQL_SAVEPOINT_CALLS, 2));
        }

        @Override
        void beginReadOnly(Statement statement) throws SQLException {
            statement.execute(Sql.MYSQL_SEAL);
        }

        @Override
        boolean accepted(int changedRows, ResultSet row) throws SQLException {
            return row.getBoolean("accepted");
        }

        @Override
        void requireRowLocks(Statement statement) throws SQLException {
            String engine = String.join(", ", column(statement, Sql.MYSQL_ENGINE, 1));
            if (!"InnoDB".equalsIgnoreCase(engine)) {
                throw FenceException.refused("the table ticketing_fences has the engine " + engine
                        + ", which may have no transactions: run ALTER TABLE ticketing_fences ENGINE=InnoDB");
            }
        }
    },

    SQLITE(Sql.SQLITE_TABLE, Sql.SQLITE_RESULT, Sql.SQLITE_RESULT) {
        /**
         * Earlier reads do no harm here: SQLite rejects a write if another one was committed since. So a seal is lifted
         * without a rollback, which would make SQLite forget the reads in it. The triggers of a seal are still there,
         * without an effect, if its transaction ended with a commit.
         */
        @Override
        boolean requireNewTransaction(Statement statement) throws SQLException {
            requireTransaction(statement);
            if (column(statement, Sql.SQLITE_UNSEAL_TRIGGERS, 1).isEmpty()) {
                return false;
            }
            boolean wasSealed = Seal.rewind(statement);
            if (wasSealed) {
                statement.execute(Sql.SQLITE_UNSEAL);
            }
            executeResults(statement, Sql.SQLITE_UNSEAL_TRIGGERS);
            return wasSealed;
        }

        /** Some errors roll a transaction back. The driver doesn't notice that, and later statements commit at once. */
        private void requireTransaction(Statement statement) throws SQLException {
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

        /** The query of the tables gets a transaction of its own, because its lock would block other writers. */
        @Override
        void beginReadOnly(Statement statement) throws SQLException {
            List<String> triggers = column(statement, Sql.SQLITE_SEAL_TRIGGERS, 1);
            statement.getConnection().rollback();
            for (String trigger : triggers) {
                statement.execute(trigger);
            }
            statement.execute(Sql.SQLITE_SEAL);
        }

        private void executeResults(Statement statement, String query) throws SQLException {
            for (String result : column(statement, query, 1)) {
                statement.execute(result);
            }
        }
    };

    static final String READ_ONLY = "the transaction is read-only, but the fence must store the token";

    final String table;
    /** Reads a key's row after its token was compared. */
    final String result;
    /** Reads a key's token, and doesn't wait for its row. */
    final String stored;

    Dialect(String table, String result, String stored) {
        this.table = table;
        this.result = result;
        this.stored = stored;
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
     * {@code getAutoCommit} from memory, which can be wrong. It lifts the {@link Seal} of an earlier check, and
     * reports whether there was one.
     */
    abstract boolean requireNewTransaction(Statement statement) throws SQLException;

    /** After a rollback, begins a transaction in which writes fail. The one after it is normal again. */
    abstract void beginReadOnly(Statement statement) throws SQLException;

    /** Verifies that the rows which the upserts have written stay locked. */
    void requireRowLocks(Statement statement) throws SQLException {
    }

    boolean accepted(int changedRows, ResultSet row) throws SQLException {
        return changedRows == 1;
    }

    private static List<String> column(Statement statement, String query, int column) throws SQLException {
        List<String> values = new ArrayList<>();
        try (ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                values.add(rows.getString(column));
            }
        }
        return values;
    }

    static FenceException noTransaction() {
        return FenceException.refused("the connection has no open transaction, so the check would protect no write: "
                + "call setAutoCommit(false) first, or check inside a @Transactional method");
    }

    static FenceException tooLate() {
        return FenceException.refused("the transaction has already used a table, and an earlier holder may have "
                + "changed it since: check once, as the first statement, with all locks in one call");
    }
}
