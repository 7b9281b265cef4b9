package io.ticketing.fence;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** One check of a transaction. It throws {@link FenceException} unless all its tokens are accepted. */
final class Check {
    /** The read that explains a lost lock waits only at some isolation levels, and in SQLite during a commit. */
    private static final int EXPLAIN_SECONDS = 1;

    private final Connection connection;
    private final Dialect dialect;
    private final List<Ticket> tickets;
    private final boolean once;
    private final int timeoutSeconds;
    private final Duration frozenAfter;
    private boolean hasLiftedSeal;

    Check(Connection connection, List<Ticket> tickets, boolean once, int timeoutSeconds, Duration frozenAfter)
            throws SQLException {
        this.connection = connection;
        this.tickets = tickets;
        this.once = once;
        this.timeoutSeconds = timeoutSeconds;
        this.frozenAfter = frozenAfter;
        dialect = Dialect.of(connection);
    }

    /** Asks the locks before the statements, and again after them, because they may have waited. */
    void run() throws SQLException {
        try (Statement statement = connection.createStatement()) {
            hasLiftedSeal = dialect.requireNewTransaction(statement);
            requireHeld();
            try {
                for (Ticket ticket : tickets) {
                    raise(ticket);
                }
            } catch (SQLException e) {
                requireHeld(); // a loss cancels the statement
                throw e;
            }
            dialect.requireRowLocks(statement);
            requireHeld();
        }
    }

    boolean hasLiftedSeal() {
        return hasLiftedSeal;
    }

    boolean isInSavepoint() throws SQLException {
        return dialect.isInSavepoint(connection);
    }

    private Optional<Ticket> ended() {
        return tickets.stream().filter(Ticket::hasEnded).findFirst();
    }

    /** The stored tokens can say more than the loss does: above all, that an earlier try has succeeded. */
    private void requireHeld() {
        Optional<Ticket> ended = ended();
        if (ended.isEmpty()) {
            return;
        }
        FenceException lost = new FenceException(FenceException.Reason.STALE, "lock lost: " + ended.get()
                + ": the lock is lost or released, so another holder may be working", ended.get().whyEnded());
        try {
            connection.rollback(); // the read must not see what this check has stored
            for (Ticket ticket : tickets) {
                compareWithStored(ticket);
            }
        } catch (SQLException e) {
            lost.addSuppressed(e);
        }
        throw lost;
    }

    private void compareWithStored(Ticket ticket) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(dialect.stored)) {
            statement.setQueryTimeout(EXPLAIN_SECONDS);
            statement.setString(1, ticket.key());
            try (ResultSet rows = statement.executeQuery()) {
                if (rows.next()) {
                    long stored = tokenOf(ticket, rows);
                    judge(ticket, stored, once && stored == ticket.token());
                }
            }
        }
    }

    /** The row is read also after a success, so that a table with other columns or keys can't accept every token. */
    private void raise(Ticket ticket) throws SQLException {
        Upsert upsert = new Upsert(connection, ticket, once, timeoutSeconds, frozenAfter, () -> ended().isPresent());
        int changedRows = dialect.store(upsert);
        long stored;
        boolean accepted;
        try (PreparedStatement statement = connection.prepareStatement(dialect.result)) {
            statement.setString(1, ticket.key());
            try (ResultSet rows = statement.executeQuery()) {
                if (!rows.next()) {
                    throw wrongTable(ticket);
                }
                stored = tokenOf(ticket, rows);
                accepted = dialect.accepted(changedRows, rows);
                if (rows.next() || Long.compareUnsigned(stored, ticket.token()) < 0) {
                    throw wrongTable(ticket);
                }
            }
        }
        boolean mayBeUncommitted = dialect == Dialect.SQLITE && !accepted && stored == ticket.token();
        if (mayBeUncommitted) { // the other databases refuse a second check as late
            connection.rollback();
            compareWithStored(ticket);
            throw FenceException.refused(ticket + ": this transaction has already checked the token: check only once");
        }
        judge(ticket, stored, !accepted);
    }

    private static void judge(Ticket ticket, long stored, boolean wasApplied) {
        if (Long.compareUnsigned(stored, ticket.token()) > 0) {
            throw new FenceException(FenceException.Reason.STALE, "stale fencing token: " + ticket
                    + ": a newer holder has written with token " + Long.toUnsignedString(stored), null);
        }
        if (wasApplied) {
            throw new FenceException(FenceException.Reason.ALREADY_APPLIED,
                    "already applied: " + ticket + ": a transaction with this token was committed before", null);
        }
    }

    private static long tokenOf(Ticket ticket, ResultSet row) throws SQLException {
        try {
            return Long.parseUnsignedLong(row.getString("token"));
        } catch (NumberFormatException e) {
            throw wrongTable(ticket);
        }
    }

    private static FenceException wrongTable(Ticket ticket) {
        return FenceException.refused(ticket + ": the table ticketing_fences doesn't keep one row with the highest "
                + "token: create it with Fence.migrate");
    }
}
