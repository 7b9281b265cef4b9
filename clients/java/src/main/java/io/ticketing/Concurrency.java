package io.ticketing;

import java.time.Duration;
import java.util.Arrays;

/**
 * Decides how many requests the {@link Renewer} may have under way. Only single renewals reach that limit.
 *
 * <p>Its user provides the mutual exclusion.
 */
final class Concurrency {
    static final int USUAL_REQUESTS = 64;
    /** A process that lacks CPU time reads many answers late, but rarely this many in a row. */
    static final int SAMPLES = 32;

    private static final int LOCKS_PER_REQUEST = 32;
    private static final int MAX_REQUESTS = 1024;
    /** An answer is slow if it takes longer than the lease divided by this. */
    private static final int SLOW_DIVISOR = 100;
    /** How soon the requests should get through all renewals that are due. */
    private static final Duration CATCH_UP_TIME = Duration.ofSeconds(1);

    /** The nanoseconds that the latest answers took, or zero unless they were slow. A new one replaces the oldest. */
    private final long[] slowTimes = new long[SAMPLES];
    private int oldest;
    private long fastest;

    /** The time counts from the write, because the wait for a connection grows with the number of requests. */
    void noteAnswer(Duration time, Duration lease) {
        boolean isSlow = time.compareTo(lease.dividedBy(SLOW_DIVISOR)) > 0;
        slowTimes[oldest] = isSlow ? time.toNanos() : 0;
        oldest = (oldest + 1) % SAMPLES;
        fastest = Arrays.stream(slowTimes).min().orElseThrow();
    }

    /** Returns the least time that the server has needed lately, or zero unless it is slow. */
    Duration slowTime() {
        return Duration.ofNanos(fastest);
    }

    /** Returns the limit for a client with this many locks, of which some are due. */
    int limit(int locks, int due) {
        long usual = Math.max(USUAL_REQUESTS, locks / LOCKS_PER_REQUEST);
        long forSlowServer = due * fastest / CATCH_UP_TIME.toNanos();
        return (int) Math.min(Math.max(usual, forSlowServer), MAX_REQUESTS);
    }
}
