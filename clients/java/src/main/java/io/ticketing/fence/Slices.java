package io.ticketing.fence;

import java.lang.System.Logger.Level;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;

/**
 * Stores a token in PostgreSQL. It waits for the key's row in slices, and asks the locks between them. The statements
 * end a frozen predecessor themselves, on the check's own connection.
 */
final class Slices {
    private static final String QUERY_CANCELED = "57014";

    private final Upsert upsert;
    private final long start = System.nanoTime();
    private String logged = "";

    Slices(Upsert upsert) {
        this.upsert = upsert;
    }

    /** Returns the number of changed rows. */
    int store() throws SQLException {
        prepare();
        try (Statement statement = upsert.connection().createStatement()) {
            statement.setQueryTimeout(upsert.timeoutSeconds()); // a slice can be as long as deadlock_timeout
            String outcome = tryStore(statement);
            while (outcome.equals("waiting")) {
                requireReasonToWait();
                statement.execute(Sql.POSTGRESQL_PREPARE_RETRY);
                outcome = tryStore(statement);
            }
            return switch (outcome) {
                case "accepted" -> 1;
                case "rejected" -> 0;
                default -> throw new SQLException("unexpected outcome \"" + outcome + "\"");
            };
        }
    }

    private void prepare() throws SQLException {
        try (PreparedStatement statement = upsert.connection().prepareStatement(Sql.POSTGRESQL_PREPARE_STORE)) {
            statement.setString(1, upsert.ticket().key());
            statement.setString(2, upsert.ticket().digits());
            statement.setString(3, Boolean.toString(upsert.once()));
            statement.setString(4, Long.toString(upsert.frozenAfter().toMillis()));
            statement.execute();
        }
    }

    /** Waits for one slice, and returns its outcome. */
    private String tryStore(Statement statement) throws SQLException {
        statement.execute(Sql.POSTGRESQL_TRY_STORE);
        try (ResultSet row = statement.executeQuery(Sql.POSTGRESQL_STORE_OUTCOME)) {
            row.next();
            String warning = row.getString("warning");
            if (!warning.equals(logged)) {
                logged = warning;
                Fence.LOG.log(Level.WARNING, "fence: {0}: {1}", upsert.ticket(), warning);
            }
            return row.getString("outcome");
        }
    }

    private void requireReasonToWait() throws SQLException {
        if (upsert.lockHasEnded().getAsBoolean()) {
            throw new SQLException("a lock has ended during the wait", QUERY_CANCELED);
        }
        long waitedSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
        if (waitedSeconds >= upsert.timeoutSeconds()) {
            throw new SQLTimeoutException("another transaction has blocked the key for " + waitedSeconds
                    + " s: try again, or allow more time with withTimeout", QUERY_CANCELED);
        }
    }
}
