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
 */
final class Seal {
    /** These savepoints show a later check that the transaction is a seal. They end with it. */
    private static final String AFTER_REJECTION = "ticketing_rejected";
    private static final String AFTER_REFUSAL = "ticketing_refused";

    private Seal() {
    }

    /** Rolls the transaction back, and seals the next one. If that fails, it closes the connection. */
    static void apply(Connection connection, FenceException.Reason reason, int timeoutSeconds) throws SQLException {
        if (connection.getAutoCommit()) {
            return;
        }
        String mark = reason == FenceException.Reason.REFUSED ? AFTER_REFUSAL : AFTER_REJECTION;
        try (Statement statement = connection.createStatement()) {
            connection.rollback();
            statement.setQueryTimeout(timeoutSeconds);
            Dialect.of(connection).beginReadOnly(statement);
            statement.execute("SAVEPOINT " + mark);
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                connection.abort(Runnable::run); // a pool's close would keep the session
            }
            throw e;
        }
    }

    /**
     * Ends a seal for a new check, so that a caller can retry or go on to its next lock without a rollback of its own.
     * Returns false if the transaction is not a seal. In PostgreSQL, that transaction has then failed.
     *
     * @throws FenceException after a refusal, whose cause a repeated check would hide
     */
    static boolean lift(Statement statement) throws SQLException {
        if (hasSavepoint(statement, AFTER_REJECTION)) {
            statement.getConnection().rollback();
            return true;
        }
        if (hasSavepoint(statement, AFTER_REFUSAL)) {
            throw FenceException.refused("the fence has refused this transaction before: roll it back first");
        }
        return false;
    }

    private static boolean hasSavepoint(Statement statement, String name) {
        try {
            statement.execute("ROLLBACK TO SAVEPOINT " + name);
            return true;
        } catch (SQLException e) {
            return false;
        }
    }
}
