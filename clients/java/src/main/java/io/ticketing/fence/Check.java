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
    private static final String READ_ONLY_TRANSACTION = "25006";
    private static final String DATATYPE_MISMATCH = "42804";

    private final Connection connection;
    private final Dialect dialect;
    private final List<Ticket> tickets;
    private final boolean once;
    private final Upsert upsert;
    private boolean hasLiftedSeal;
    private boolean isInSavepoint;

    Check(Connection connection, List<Ticket> tickets, boolean once, int timeoutSeconds, Duration frozenAfter)
            throws SQLException {
        this.connection = connection;
        this.tickets = tickets;
        this.once = once;
        upsert = new Upsert(connection, once, timeoutSeconds, frozenAfter, () -> ended().isPresent());
        dialect = Dialect.of(connection);
    }

    /** Asks the locks before the statements, and again after them, because they may have waited. */
    void run(boolean findsSavepoint) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            hasLiftedSeal = dialect.requireNewTransaction(statement);
            requireHeld();
            try {
                if (dialect == Dialect.POSTGRESQL) {
                    raiseTogether(statement, findsSavepoint ? "all" : "tables");
                } else {
                    for (Ticket ticket : tickets) {
                        verify(ticket, Watch.store(upsert, ticket, dialect));
                    }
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

    /** Reports whether the tokens were stored inside a savepoint. Only PostgreSQL can tell. */
    boolean isInSavepoint() {
        return isInSavepoint;
    }

    /** In PostgreSQL, one store inspects the transaction and takes all tickets, unless one of them has to wait. */
    private void raiseTogether(Statement statement, String inspect) throws SQLException {
        int done = passed(tickets, storeFirst(statement, inspect));
        while (done < tickets.size()) {
            List<Ticket> rest = tickets.subList(done, tickets.size());
            done += passed(rest, new Slices(upsert, rest).store("none"));
        }
    }

    /** Lifts the {@link Seal} of an earlier check if that makes the store fail. */
    private Slices.Attempt storeFirst(Statement statement, String inspect) throws SQLException {
        try {
            return new Slices(upsert, tickets).store(inspect);
        } catch (SQLException e) {
            if (DATATYPE_MISMATCH.equals(e.getSQLState())) {
                throw wrongTable(tickets.get(0));
            }
            if (!READ_ONLY_TRANSACTION.equals(e.getSQLState())) {
                throw e;
            }
        }
        hasLiftedSeal = Seal.rewind(statement);
        if (!hasLiftedSeal) { // not a refusal: after a failover, a retry can reach the new primary
            throw new SQLException(Dialect.READ_ONLY, READ_ONLY_TRANSACTION);
        }
        connection.rollback();
        return new Slices(upsert, tickets).store(inspect);
    }

    /** Returns how many of the given tickets an attempt has accepted, or throws if the check has failed. */
    private int passed(List<Ticket> given, Slices.Attempt attempt) throws SQLException {
        switch (attempt.outcome()) {
            case "accepted", "in_savepoint" -> isInSavepoint |= attempt.outcome().equals("in_savepoint");
            case "rejected" -> verify(given.get(attempt.accepted()), 0); // throws, because no row has changed
            case "no_transaction" -> throw Dialect.noTransaction();
            case "used_table" -> throw Dialect.tooLate();
            case "uninspected" -> throw new SQLException(attempt.warning());
            default -> throw new SQLException("unexpected outcome \"" + attempt.outcome() + "\"");
        }
        return attempt.accepted();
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
    private void verify(Ticket ticket, int changedRows) throws SQLException {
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
