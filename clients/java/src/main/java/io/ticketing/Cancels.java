package io.ticketing;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Runs one client's cancels and unanswered releases in the background. An outage can cause any number of them. */
final class Cancels {
    static final int MAX_RUNNING = 16;
    static final int MAX_QUEUED = 4096;

    private static final int IDLE_SECONDS = 10;

    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(MAX_RUNNING, MAX_RUNNING, IDLE_SECONDS,
            TimeUnit.SECONDS, new LinkedBlockingQueue<>(MAX_QUEUED), Transport::newThread);

    Cancels() {
        threads.allowCoreThreadTimeOut(true);
    }

    /** Reports whether more requests are waiting than the threads can start next. */
    boolean isBehind() {
        return threads.getQueue().size() > MAX_RUNNING;
    }

    /** Queues a request, and returns its end. If the queue is full, it calls the second action instead. */
    CompletableFuture<Void> add(Runnable cancel, Runnable whenFull) {
        try {
            return CompletableFuture.runAsync(cancel, threads);
        } catch (RejectedExecutionException e) {
            whenFull.run();
            return CompletableFuture.completedFuture(null);
        }
    }
}
