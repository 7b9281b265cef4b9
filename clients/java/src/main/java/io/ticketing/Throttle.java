package io.ticketing;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits a client's acquires that the server has neither decided nor queued. Without it, a burst would use up
 * the CPU time and the connections that renewals and releases need. Those never pass through here.
 */
final class Throttle {
    static final int MAX_UNANSWERED = 128;

    private static final Duration CROWDED_POLL = Duration.ofMillis(10);

    private final Semaphore permits = new Semaphore(MAX_UNANSWERED, true);

    /**
     * Waits for up to a time, and reports whether the caller may send. If so, it must call {@link #leave}. A caller
     * that wakes up after that time, as in a starved process, passes its turn on.
     */
    boolean enter(Duration time) throws InterruptedException {
        Deadline end = Deadline.after(time);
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

    void leave() {
        permits.release();
    }

    /** Shortens a poll while others wait here, so that an acquire for a held key makes room after one round trip. */
    Duration limitPoll(Duration poll) {
        return permits.hasQueuedThreads() ? Deadline.min(poll, CROWDED_POLL) : poll;
    }

    /** Returns the result of an acquire whose time ended here. */
    Answer notSent() {
        return Answer.failure(Answer.Kind.FAILURE, Answer.UNREACHABLE, "no request was sent, because too many"
                + " other acquires of this client had no answer yet; make fewer calls at once, or wait longer", null);
    }
}
