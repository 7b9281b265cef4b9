package io.ticketing.fence;

import java.lang.System.Logger.Level;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Stores a token in MySQL or SQLite, and cancels the statement if a lock ends. They have no timeout that ends with the
 * transaction, so {@link Slices} would change the caller's.
 */
final class Watch {
    private static final long INTERVAL_MILLIS = 1000;
    private static final Executor THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "ticketing-fence");
        thread.setDaemon(true);
        return thread;
    });

    private final Statement statement;
    private final BooleanSupplier lockHasEnded;
    private final CountDownLatch stopped = new CountDownLatch(1);

    private Watch(Statement statement, BooleanSupplier lockHasEnded) {
        this.statement = statement;
        this.lockHasEnded = lockHasEnded;
    }

    /** Returns the number of changed rows. */
    static int store(Upsert upsert, Ticket ticket, Dialect dialect) throws SQLException {
        String once = dialect == Dialect.MYSQL ? Sql.MYSQL_ONCE : Sql.SQLITE_ONCE;
        String many = dialect == Dialect.MYSQL ? Sql.MYSQL_MANY : Sql.SQLITE_MANY;
        String sql = upsert.once() ? once : many;
        try (PreparedStatement statement = upsert.connection().prepareStatement(sql)) {
            statement.setQueryTimeout(upsert.timeoutSeconds());
            statement.setString(1, ticket.key());
            statement.setString(2, ticket.digits());
            Watch watch = new Watch(statement, upsert.lockHasEnded());
            try {
                THREADS.execute(watch::attend);
                return statement.executeUpdate();
            } finally {
                watch.stop();
            }
        }
    }

    /** Waits for a cancel in progress, which could otherwise hit the connection's next statement. */
    private synchronized void stop() {
        stopped.countDown();
    }

    private void attend() {
        try {
            while (!stopped.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                if (lockHasEnded.getAsBoolean()) {
                    cancel();
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void cancel() {
        if (stopped.getCount() == 0) {
            return;
        }
        try {
            statement.cancel();
        } catch (SQLException e) {
            Fence.LOG.log(Level.WARNING, "fence: cannot cancel the check of a lost lock, so it waits on: {0}", e);
        }
    }
}
