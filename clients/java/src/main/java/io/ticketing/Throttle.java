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
    /** The limit while the process lacks CPU time, of which each running thread gets an equal share. */
    static final int MAX_WHILE_STARVED = Math.min(4 * Runtime.getRuntime().availableProcessors(), MAX_UNANSWERED);

    private static final Duration CROWDED_POLL = Duration.ofMillis(10);
    /** How long a stall counts. It spans several checks, because some are on time even in a starved process. */
    private static final Duration STALL_MEMORY = Duration.ofSeconds(5);

    private final Permits permits = new Permits();
    /** When the lower limit ends, or null while the usual one applies. The monitor guards it. */
    private Deadline starvedUntil;
    /** When the latest stall was first noticed, or null. The monitor guards it. */
    private Deadline lastStall;

    /** A fair semaphore that can withdraw permits which are in use. */
    private static final class Permits extends Semaphore {
        private static final long serialVersionUID = 1;

        Permits() {
            super(MAX_UNANSWERED, true);
        }

        void withdraw(int count) {
            reducePermits(count);
        }
    }

    /**
     * Waits for up to a time, and reports whether the caller may send. If so, it must call {@link #leave}. A caller
     * that wakes up after that time, as in a starved process, passes its turn on.
     */
    boolean enter(Duration time) throws InterruptedException {
        boolean hasRoom = permits.tryAcquire(0, TimeUnit.NANOSECONDS); // without a timeout, it would jump the queue
        if (hasRoom) {
            return true;
        }
        Deadline end = Deadline.after(time);
        boolean hasTurn = permits.tryAcquire(time.toNanos(), TimeUnit.NANOSECONDS);
        if (hasTurn && end.passed()) {
            leave();
            return false;
        }
        return hasTurn;
    }

    void leave() {
        permits.release();
    }

    /**
     * Lowers the limit at the second stall in a short time. A single one, such as a garbage collection, says little,
     * however many checks it delays.
     */
    synchronized void noteLateCheck(Deadline due, Deadline noticed) {
        boolean isSameStall = lastStall != null && due.isBefore(lastStall);
        if (isSameStall) {
            return;
        }
        boolean isStarved = lastStall != null && noticed.isBefore(lastStall.plus(STALL_MEMORY));
        if (isStarved) {
            narrow(STALL_MEMORY);
        }
        lastStall = noticed;
    }

    /** Applies {@link #MAX_WHILE_STARVED} for a time from now. Acquires that are under way go on. */
    synchronized void narrow(Duration time) {
        if (starvedUntil == null) {
            permits.withdraw(MAX_UNANSWERED - MAX_WHILE_STARVED);
            Timer.after(time, this::widenIfDue);
        }
        starvedUntil = Deadline.after(time);
    }

    synchronized boolean isNarrow() {
        return starvedUntil != null;
    }

    private synchronized void widenIfDue() {
        if (starvedUntil.passed()) {
            starvedUntil = null;
            permits.release(MAX_UNANSWERED - MAX_WHILE_STARVED);
        } else {
            Timer.after(starvedUntil.left(), this::widenIfDue);
        }
    }

    /** Shortens a poll while others wait here, so that an acquire for a held key makes room after one round trip. */
    Duration limitPoll(Duration poll) {
        return permits.hasQueuedThreads() ? Deadline.min(poll, CROWDED_POLL) : poll;
    }

    /** Returns the result of an acquire whose time ended here. */
    static Answer notSent() {
        return Answer.failure(Answer.Kind.FAILURE, Answer.UNREACHABLE, "no request was sent, because too many"
                + " other acquires of this client had no answer yet; make fewer calls at once, or wait longer", null);
    }
}
