package io.ticketing.fence;

import java.lang.System.Logger.Level;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Stores tokens in PostgreSQL, up to one that is rejected or has to wait. It waits for that key's row in slices, and
 * asks the locks between them. The statements end a frozen predecessor themselves, on the check's own connection.
 */
final class Slices {
    private static final String QUERY_CANCELED = "57014";

    private final Upsert upsert;
    private final List<Ticket> tickets;
    private final long start = System.nanoTime();

    /**
     * The result of the statement try_store. clients/fence-sql describes the statements and their outcomes.
     *
     * @param accepted how many tickets have passed
     */
    record Attempt(String outcome, int accepted, String warning) {
    }

    Slices(Upsert upsert, List<Ticket> tickets) {
        this.upsert = upsert;
        this.tickets = tickets;
    }

    /** Returns the last attempt. The argument is that of the statement prepare_store. */
    Attempt store(String inspect) throws SQLException {
        prepare(inspect);
        try (Statement statement = upsert.connection().createStatement()) {
            statement.setQueryTimeout(upsert.timeoutSeconds()); // a slice can be as long as deadlock_timeout
            Attempt attempt = tryStore(statement);
            while (attempt.outcome().equals("waiting")) {
                Ticket blocked = tickets.get(attempt.accepted());
                String logged = attempt.warning();
                requireReasonToWait();
                statement.execute(Sql.POSTGRESQL_PREPARE_RETRY);
                attempt = tryStore(statement);
                if (!attempt.warning().equals(logged)) {
                    Fence.LOG.log(Level.WARNING, "fence: {0}: {1}", blocked, attempt.warning());
                }
            }
            return attempt;
        }
    }

    private void prepare(String inspect) throws SQLException {
        try (PreparedStatement statement = upsert.connection().prepareStatement(Sql.POSTGRESQL_PREPARE_STORE)) {
            statement.setString(1, array(Ticket::key));
            statement.setString(2, array(Ticket::digits));
            statement.setString(3, Boolean.toString(upsert.once()));
            statement.setString(4, Long.toString(upsert.frozenAfter().toMillis()));
            statement.setString(5, "0"); // no limit for the idle time
            statement.setString(6, inspect);
            statement.execute();
        }
    }

    /** Returns a value of each ticket in PostgreSQL's syntax for an array. */
    private String array(Function<Ticket, String> value) {
        return tickets.stream()
                .map(value)
                .map(text -> '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"')
                .collect(Collectors.joining(",", "{", "}"));
    }

    /** Waits for at most one slice at each key. */
    private static Attempt tryStore(Statement statement) throws SQLException {
        statement.execute(Sql.POSTGRESQL_TRY_STORE);
        try (ResultSet row = statement.executeQuery(Sql.POSTGRESQL_STORE_OUTCOME)) {
            row.next();
            return new Attempt(row.getString("outcome"), row.getInt("accepted"), row.getString("warning"));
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
