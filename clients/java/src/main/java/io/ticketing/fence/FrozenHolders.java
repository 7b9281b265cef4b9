package io.ticketing.fence;

import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * Ends the PostgreSQL sessions of frozen predecessors. The marks are those of the other libraries, so each recognizes
 * the holders of all.
 */
record FrozenHolders(DataSource dataSource, Duration frozenAfter) {
    private static final int TIMEOUT_SECONDS = 10;

    /** Marks the transaction as that of this holder, and returns the ID of its session. */
    static int mark(Connection connection, Ticket ticket) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(Sql.POSTGRESQL_MARK_HOLDER)) {
            statement.setString(1, ticket.key());
            statement.setInt(2, (int) (ticket.token() >>> Integer.SIZE));
            statement.setInt(3, (int) ticket.token());
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                return row.getInt(1);
            }
        }
    }

    void endBlockers(int session, Ticket ticket) {
        try (Connection second = dataSource.getConnection();
                PreparedStatement end = second.prepareStatement(Sql.POSTGRESQL_END_FROZEN)) {
            if (ticket.hasEnded()) { // the wait for the connection may have been long
                return;
            }
            end.setQueryTimeout(TIMEOUT_SECONDS);
            end.setInt(1, session);
            end.setDouble(2, frozenAfter.toMillis() / 1000.0);
            if (end.executeQuery().next()) {
                Fence.LOG.log(Level.WARNING,
                        "fence: {0}: ended the database session of a frozen earlier holder", ticket);
            }
            if (!second.getAutoCommit()) {
                second.rollback();
            }
        } catch (SQLException | RuntimeException e) {
            Fence.LOG.log(Level.WARNING, "fence: {0}: cannot look for a frozen earlier holder: {1}", ticket, e);
        }
    }
}
