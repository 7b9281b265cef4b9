package io.ticketing.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Keeps a caller that catches a failed check from writing.
 *
 * <p>A rollback alone is not enough, because JDBC begins a new transaction with the next statement, and an ORM sends
 * its changes only at the commit. So a read-only transaction takes the place of the rejected one. The caller's commit
 * or rollback ends it without an error, and the connection is then as before.
 *
 * <p>A failed transaction would not do: only PostgreSQL has one, and a rollback to a savepoint revives it. Nor would
 * Spring's rollback-only, which turns the commit after "already applied" into an exception.
 *
 * <p>A further check lifts the seal, because callers may retry or go on to their next lock without a rollback.
 */
final class Seal {
    /** This savepoint shows a later check that the transaction is a seal. It ends with the transaction. */
    private static final String MARK = "ticketing_rejected";

    private Seal() {
    }

    /** Rolls the transaction back, and seals the next one. If that fails, it closes the connection. */
    static void apply(Connection connection, int timeoutSeconds) throws SQLException {
        if (connection.getAutoCommit()) {
            return;
        }
        try (Statement statement = connection.createStatement()) {
            connection.rollback();
            statement.setQueryTimeout(timeoutSeconds);
            Dialect.of(connection).beginReadOnly(statement);
            statement.execute("SAVEPOINT " + MARK);
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                connection.abort(Runnable::run); // a pool's close would keep the session
            }
            throw e;
        }
    }

    /**
     * Reports whether the transaction is a seal, and undoes what has happened in it. If it is none, a transaction of
     * PostgreSQL has then failed.
     *
     * @throws FenceException if JPA has changes that the end of the seal would let through
     */
    static boolean rewind(Statement statement) {
        try {
            statement.execute("ROLLBACK TO SAVEPOINT " + MARK);
        } catch (SQLException e) {
            return false;
        }
        SpringTransactions.requireNoPendingChanges();
        return true;
    }
}
