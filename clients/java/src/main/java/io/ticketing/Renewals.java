package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Arrays;
import java.util.LongSummaryStatistics;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.BooleanSupplier;

/**
 * Lets a client's renewals take turns on a few threads, and so on a few connections. The lease that ends first goes
 * first. Only slow answers add threads. Silence adds none, because more requests wouldn't help with a frozen node.
 *
 * <p>Its monitor guards all state, and is never held during a renewal.
 */
final class Renewals {
    /** Under a container's CPU limit, a thread may get only one answer in each period of 100 milliseconds. */
    static final int USUAL_THREADS = 32;
    static final int MAX_THREADS = 1024;

    /** How soon the threads should get through all renewals that are due. */
    private static final Duration CATCH_UP_TIME = Duration.ofSeconds(1);

    private final BooleanSupplier isStarved;
    /** Has at most one entry for each grant. */
    private final Queue<Waiting> queue = new PriorityQueue<>();
    /** The nanoseconds that the latest answers took. A new one replaces the oldest. */
    private final long[] answerTimes = new long[USUAL_THREADS];
    private int oldestAnswer;
    private int threads;

    /** The attempts to renew one grant. */
    interface Renewal {
        /** Returns how long the successful attempt took, or zero if there was none. */
        Duration run() throws InterruptedException;
    }

    private record Waiting(Deadline leaseEnd, Renewal renewal) implements Comparable<Waiting> {
        @Override
        public int compareTo(Waiting other) {
            return Long.signum(leaseEnd.nanos() - other.leaseEnd.nanos());
        }
    }

    /** The supplier reports whether the process lacks CPU time. */
    Renewals(BooleanSupplier isStarved) {
        this.isStarved = isStarved;
    }

    /** Queues a renewal. It doesn't block. */
    synchronized void add(Deadline leaseEnd, Renewal renewal) {
        queue.add(new Waiting(leaseEnd, renewal));
        if (threads < wantedThreads()) {
            startThread();
        }
    }

    /** In a starved process, most answers are late through no fault of the server, so only the fastest one counts. */
    private long wantedThreads() {
        LongSummaryStatistics times = Arrays.stream(answerTimes).summaryStatistics();
        double answerTime = isStarved.getAsBoolean() ? times.getMin() : times.getAverage();
        long needed = Math.round(answerTime * (queue.size() + threads) / CATCH_UP_TIME.toNanos());
        return Math.min(Math.max(needed, USUAL_THREADS), MAX_THREADS);
    }

    private void startThread() {
        try {
            Transport.THREADS.execute(this::work);
            threads++;
        } catch (OutOfMemoryError e) { // the system has no thread; the renewal needs another lock's, or its lease ends
            Transport.LOG.log(Level.TRACE, "no thread for a renewal", e);
        }
    }

    private void work() {
        for (Renewal renewal = take(); renewal != null; renewal = take()) {
            try {
                noteAnswer(renewal.run());
            } catch (InterruptedException e) { // a listener has interrupted this thread, which other locks still need
                Transport.LOG.log(Level.TRACE, "a renewal was interrupted", e);
            } catch (RuntimeException | Error e) {
                Transport.LOG.log(Level.ERROR, "a renewal failed", e);
            }
        }
    }

    /** Returns the most urgent renewal, or null if the calling thread is no longer needed. */
    private synchronized Renewal take() {
        boolean isSpare = queue.isEmpty() || threads > wantedThreads();
        if (isSpare) {
            threads--;
            return null;
        }
        return queue.remove().renewal();
    }

    private synchronized void noteAnswer(Duration time) {
        if (time.isZero()) {
            return;
        }
        answerTimes[oldestAnswer] = time.toNanos();
        oldestAnswer = (oldestAnswer + 1) % answerTimes.length;
        long missing = Math.min(wantedThreads() - threads, queue.size() - 1); // the caller takes one
        for (int i = 0; i < missing; i++) {
            startThread();
        }
    }
}
