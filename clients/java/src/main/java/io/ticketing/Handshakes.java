package io.ticketing;

import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Limits how many connections to one URL are opened at once, because with little CPU time, many simultaneous handshakes
 * would all time out. Further requests wait for a free connection, or for their turn to open one. Renewals go first,
 * and then the urgent requests, which free keys.
 */
final class Handshakes {
    /** The limit for each lane. */
    static final int MAX = Math.max(4, 2 * Runtime.getRuntime().availableProcessors());

    /** A waiting request also looks this often without a signal, which a late or expired handshake doesn't give. */
    private static final Duration LOOK_TIME = Duration.ofMillis(500);

    final Lane renewing = new Lane(null);
    final Lane urgent = new Lane(renewing);
    final Lane patient = new Lane(urgent);

    private volatile Deadline lastShortage = Deadline.now();

    /** The requests of one priority. */
    final class Lane {
        /** The lane that goes before this one, or null. */
        private final Lane ahead;
        /** When each open handshake stops counting. The lane's monitor guards it. */
        private final List<Deadline> expiries = new ArrayList<>();
        private final Semaphore signals = new Semaphore(0);
        private final AtomicInteger waiting = new AtomicInteger();

        Lane(Lane ahead) {
            this.ahead = ahead;
        }

        /** Reports whether a request must leave the idle connections to more urgent ones. */
        boolean mustGiveWay() {
            return ahead != null && (ahead.waiting.get() > 0 || ahead.mustGiveWay());
        }

        /** Reports whether the caller may open a connection. That counts until {@link #end} or the expiry. */
        synchronized boolean begin(Deadline expiry) {
            expiries.removeIf(Deadline::passed);
            boolean hasRoom = expiries.size() < MAX;
            if (hasRoom) {
                expiries.add(expiry);
            }
            return hasRoom;
        }

        synchronized void end(Deadline expiry) {
            expiries.remove(expiry);
            wakeOne();
        }

        /** Repeats a request's search for a connection until it succeeds. It throws at the deadline. */
        void await(BooleanSupplier search, Deadline end) throws SocketTimeoutException, InterruptedException {
            waiting.incrementAndGet();
            try {
                while (!end.passed()) {
                    boolean hasFound = search.getAsBoolean();
                    if (hasFound) {
                        return;
                    }
                    lastShortage = Deadline.now();
                    signals.tryAcquire(Deadline.min(end.left(), LOOK_TIME).toNanos(), TimeUnit.NANOSECONDS);
                }
                throw new SocketTimeoutException();
            } finally {
                waiting.decrementAndGet();
                wakeOne(); // the next one may have given way to this one
            }
        }
    }

    /** Lets the next waiting request search again. */
    void wakeOne() {
        Lane lane = patient;
        while (lane.mustGiveWay()) {
            lane = lane.ahead;
        }
        if (lane.signals.availablePermits() < lane.waiting.get()) {
            lane.signals.release();
        }
    }

    /** Reports whether a request has had to wait for a connection since a moment. */
    boolean hadShortage(Deadline since) {
        return since.isBefore(lastShortage);
    }
}
