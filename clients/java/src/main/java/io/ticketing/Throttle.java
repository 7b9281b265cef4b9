package io.ticketing;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Limits a client's acquires that the server has neither decided nor queued. Without it, a burst would use up
 * the CPU time and the connections that renewals and releases need. Those never pass through here.
 * While a client has to renew its locks singly and falls behind, it also spaces the acquires out.
 */
final class Throttle {
    static final int MAX_UNANSWERED = 128;

    private static final Duration CROWDED_POLL = Duration.ofMillis(10);
    /** The time between two acquires while the renewals are behind. Otherwise, a burst would get most of the CPU. */
    private static final Duration SLOW_INTERVAL = Duration.ofMillis(100);

    private final Semaphore permits = new Semaphore(MAX_UNANSWERED, true);
    private final Semaphore slowLane = new Semaphore(1, true);
    private final BooleanSupplier areRenewalsBehind;

    Throttle(BooleanSupplier areRenewalsBehind) {
        this.areRenewalsBehind = areRenewalsBehind;
    }

    /**
     * Waits for up to a time, and reports whether the caller may send. If so, it must call {@link #leave}. A caller
     * that wakes up after that time, as in a starved process, passes its turn on.
     */
    boolean enter(Duration time) throws InterruptedException {
        Deadline end = Deadline.after(time);
        boolean hasPermit = takePermit(end);
        if (!hasPermit) {
            return false;
        }
        boolean maySend = false;
        try {
            maySend = giveWay(end);
            return maySend;
        } finally {
            if (!maySend) {
                leave();
            }
        }
    }

    private boolean takePermit(Deadline end) throws InterruptedException {
        boolean hasRoom = permits.tryAcquire(0, TimeUnit.NANOSECONDS); // without a timeout, it would jump the queue
        if (hasRoom) {
            return true;
        }
        boolean hasTurn = permits.tryAcquire(end.left().toNanos(), TimeUnit.NANOSECONDS);
        if (hasTurn && end.passed()) {
            leave();
            return false;
        }
        return hasTurn;
    }

    /** Lets the callers pass one by one while the renewals are behind. Returns false at the deadline. */
    private boolean giveWay(Deadline end) throws InterruptedException {
        if (!areRenewalsBehind.getAsBoolean()) {
            return true;
        }
        boolean hasTurn = slowLane.tryAcquire(end.left().toNanos(), TimeUnit.NANOSECONDS);
        if (!hasTurn) {
            return false;
        }
        try {
            if (areRenewalsBehind.getAsBoolean()) {
                TimeUnit.NANOSECONDS.sleep(Deadline.min(SLOW_INTERVAL, end.left()).toNanos());
            }
            return true;
        } finally {
            slowLane.release();
        }
    }

    void leave() {
        permits.release();
    }

    /** Shortens a poll while others wait here, so that an acquire for a held key makes room after one round trip. */
    Duration limitPoll(Duration poll) {
        return permits.hasQueuedThreads() ? Deadline.min(poll, CROWDED_POLL) : poll;
    }

    /** Returns the result of an acquire whose time ended here. */
    Answer notSent() {
        String reason = areRenewalsBehind.getAsBoolean()
                ? "the renewals of this client are late, and its server or proxy refuses to renew locks in batches; "
                        + "upgrade the server to 0.10.0, or hold fewer locks"
                : "too many other acquires of this client had no answer yet; make fewer calls at once, or wait longer";
        return Answer.failure(Answer.Kind.FAILURE, Answer.UNREACHABLE, "no request was sent, because " + reason, null);
    }
}
