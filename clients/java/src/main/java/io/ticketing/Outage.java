package io.ticketing;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Limits the new connections to one URL while its servers have no leader. At first, each retry opens one, which may
 * reach another node. In a long outage, a fleet's handshakes would overload the nodes, so most requests reuse one.
 */
final class Outage {
    /** Longer than a usual failover. */
    static final Duration LONG = Duration.ofSeconds(2);
    /** The time between a client's new connections in a long outage, for all its URLs together. */
    static final Duration DIAL_INTERVAL = Duration.ofMillis(500);

    private final LongSupplier clock;
    /** The time of the first in a series of "no_leader" answers, or null. */
    private Long since;
    private long nextDial;

    /** How a request gets its connection. */
    enum Plan {
        /** It prefers an idle connection, which a server without a leader closes. */
        USUAL,
        /** It prefers an idle connection, and asks the server to leave that open. */
        KEEP,
        /** It opens a connection, to look for another node. */
        DIAL
    }

    /** The clock gives monotonic nanoseconds. */
    Outage(LongSupplier clock) {
        this.clock = clock;
    }

    /** Takes note of a response. */
    synchronized void note(boolean lacksLeader) {
        if (!lacksLeader) {
            since = null;
        } else if (since == null) {
            since = clock.getAsLong();
            nextDial = since;
        }
    }

    synchronized boolean isLong() {
        return since != null && clock.getAsLong() - since >= LONG.toNanos();
    }

    /** Plans the next request of a client that has this many URLs. */
    synchronized Plan plan(int urls) {
        if (!isLong()) {
            return Plan.USUAL;
        }
        long now = clock.getAsLong();
        if (now - nextDial < 0) {
            return Plan.KEEP;
        }
        nextDial = now + DIAL_INTERVAL.toNanos() * urls;
        return Plan.DIAL;
    }
}
