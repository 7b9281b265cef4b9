package io.ticketing.fence;

import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Attends a statement that waits for the transaction of another holder, and cancels it if its lock ends. */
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

    Watch(Statement statement, BooleanSupplier lockHasEnded) {
        this.statement = statement;
        this.lockHasEnded = lockHasEnded;
    }

    /** Runs an action once a second while the lock is held, until {@link #stop}. */
    void start(Runnable action) {
        THREADS.execute(() -> attend(action));
    }

    /** Waits for a cancel in progress, which could otherwise hit the connection's next statement. */
    synchronized void stop() {
        stopped.countDown();
    }

    private void attend(Runnable action) {
        try {
            while (!stopped.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                if (lockHasEnded.getAsBoolean()) {
                    cancel();
                    return;
                }
                action.run();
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
