package io.ticketing.fence;

import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/**
 * Ends the PostgreSQL sessions of frozen predecessors while one check waits. The marks are those of the other
 * libraries, so each recognizes the holders of all.
 */
final class FrozenHolders {
    /** Shows other sessions the key's hash and the halves of the token, which an uncommitted row hides. */
    private static final String MARK = """
            SELECT pg_backend_pid(),
              pg_try_advisory_xact_lock_shared(1953195520, hashtext(?)) AND
              pg_try_advisory_xact_lock_shared(1953195521, ?) AND
              pg_try_advisory_xact_lock_shared(1953195522, ?)""";

    /** Ends the sessions that block a session, have a smaller token of the same key, and wait for their client. */
    private static final String END = """
            WITH RECURSIVE blockers (pid) AS (
              SELECT CAST(? AS integer) UNION SELECT unnest(pg_blocking_pids(pid)) FROM blockers
            ), marks AS (
              SELECT pid, array_agg(objid::bigint ORDER BY classid) AS mark FROM pg_locks
              WHERE locktype = 'advisory' AND objsubid = 2 AND classid BETWEEN 1953195520 AND 1953195522
              GROUP BY pid HAVING count(*) = 3
            )
            SELECT pg_terminate_backend(theirs.pid)
            FROM blockers JOIN marks theirs USING (pid) JOIN pg_stat_activity USING (pid), marks mine
            WHERE mine.pid = ? AND theirs.mark[1] = mine.mark[1] AND theirs.mark < mine.mark
              AND wait_event_type = 'Client' AND extract(epoch FROM clock_timestamp() - state_change) >= ?""";

    private static final long INTERVAL_MILLIS = 1000;
    private static final int TIMEOUT_SECONDS = 10;
    private static final System.Logger LOG = System.getLogger("io.ticketing");
    private static final Executor THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "ticketing-fence");
        thread.setDaemon(true);
        return thread;
    });

    private final DataSource dataSource;
    private final Duration frozenAfter;
    private final CountDownLatch stopped = new CountDownLatch(1);

    FrozenHolders(DataSource dataSource, Duration frozenAfter) {
        this.dataSource = dataSource;
        this.frozenAfter = frozenAfter;
    }

    /** Marks the transaction as that of this holder, and watches its predecessors until {@link #stop}. */
    void watch(Connection connection, Ticket ticket) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(MARK)) {
            statement.setString(1, ticket.key());
            statement.setInt(2, (int) (ticket.token() >>> Integer.SIZE));
            statement.setInt(3, (int) ticket.token());
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                int session = row.getInt(1);
                THREADS.execute(() -> endUntilStopped(session, ticket));
            }
        }
    }

    void stop() {
        stopped.countDown();
    }

    private void endUntilStopped(int session, Ticket ticket) {
        try {
            while (!stopped.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                endBlockers(session, ticket);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void endBlockers(int session, Ticket ticket) {
        try (Connection second = dataSource.getConnection(); PreparedStatement end = second.prepareStatement(END)) {
            end.setQueryTimeout(TIMEOUT_SECONDS);
            end.setInt(1, session);
            end.setInt(2, session);
            end.setDouble(3, frozenAfter.toMillis() / 1000.0);
            if (end.executeQuery().next()) {
                LOG.log(Level.WARNING, "fence: {0}: ended the database session of a frozen earlier holder", ticket);
            }
            if (!second.getAutoCommit()) {
                second.rollback();
            }
        } catch (SQLException | RuntimeException e) {
            LOG.log(Level.WARNING, "fence: {0}: cannot look for a frozen earlier holder: {1}", ticket, e);
        }
    }
}
