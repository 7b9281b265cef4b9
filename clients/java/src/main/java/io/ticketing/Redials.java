package io.ticketing;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Decides when a client replaces a connection that leads to a node without a leader. Behind a load balancer, a new one
 * may reach another node, but a fleet's handshakes would overload the nodes. All URLs of a client share it.
 */
final class Redials {
    /** Longer than a usual failover. Until then, a client replaces every connection to its only URL, or else none. */
    static final Duration LONG = Duration.ofSeconds(2);
    /** The time between a client's new connections after that, with one URL and with several. */
    static final Duration SINGLE_INTERVAL = Duration.ofMillis(500);
    static final Duration LIST_INTERVAL = Duration.ofSeconds(2);

    private final IntSupplier urlCount;
    private final LongSupplier clock;
    /** The pools whose latest answer was "no_leader". */
    private final Map<Pool, Series> leaderless = new HashMap<>();
    private long nextDial;

    /** A pool's answers without a leader. */
    private static final class Series {
        private final long longFrom;
        private long nextTurn;

        Series(long longFrom) {
            this.longFrom = longFrom;
            nextTurn = longFrom;
        }
    }

    /** The clock gives monotonic nanoseconds. */
    Redials(IntSupplier urlCount, LongSupplier clock) {
        this.urlCount = urlCount;
        this.clock = clock;
        nextDial = clock.getAsLong();
    }

    boolean hasSeveralUrls() {
        return urlCount.getAsInt() > 1;
    }

    /** Takes note of a response on a connection of a pool. */
    synchronized void note(Pool pool, boolean lacksLeader) {
        if (lacksLeader) {
            leaderless.putIfAbsent(pool, new Series(clock.getAsLong() + LONG.toNanos()));
        } else {
            leaderless.remove(pool);
        }
    }

    synchronized boolean lacksLeader(Pool pool) {
        return leaderless.containsKey(pool);
    }

    /** Reports whether a pool's connections are replaced if its next request finds no leader. The pools take turns. */
    synchronized boolean takeTurn(Pool pool) {
        Series series = leaderless.get(pool);
        long now = clock.getAsLong();
        boolean isLong = series != null && now - series.longFrom >= 0;
        if (!isLong) {
            return !hasSeveralUrls();
        }
        boolean hasTurn = now - nextDial >= 0 && now - series.nextTurn >= 0;
        if (hasTurn) {
            long interval = (hasSeveralUrls() ? LIST_INTERVAL : SINGLE_INTERVAL).toNanos();
            nextDial = now + interval;
            series.nextTurn = now + interval * leaderless.size();
        }
        return hasTurn;
    }
}
