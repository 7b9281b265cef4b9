package io.ticketing;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntUnaryOperator;

/**
 * Limits a client's acquires that the server has neither decided nor queued. Without it, a burst would use up
 * the CPU time and the connections that renewals and releases need. Those never pass through here.
 *
 * <p>Running threads get equal shares of the CPU time, so in a small container even this many can delay a renewal by
 * seconds. A burst therefore gives way while a renewal is late inside this process.
 *
 * <p>An acquire that has timed out makes room, but the server still works on it, and then on its cancel. So the limit
 * shrinks while cancels queue up, or the client would lock keys faster than it frees them.
 */
final class Throttle {
    static final int MAX_UNANSWERED = 128;
    /** The limit doesn't shrink below this. */
    static final int FEWEST = Cancels.MAX_RUNNING;
    /** This many acquires never give way. */
    static final int HARMLESS = 4;

    private static final Duration CROWDED_POLL = Duration.ofMillis(10);
    /** How long an acquire gives way at most. It also keeps half of its time, so that giving way never fails it. */
    private static final Duration LONGEST_YIELD = Duration.ofSeconds(3);
    private static final Duration YIELD_CHECK = Duration.ofMillis(10);

    private final Semaphore permits = new Semaphore(MAX_UNANSWERED, true);
    /** Lets only one of the callers that give way watch the renewals. */
    private final Semaphore watch = new Semaphore(1, true);
    /** The permits by which the limit has shrunk. */
    private final AtomicInteger withheld = new AtomicInteger();
    private final BooleanSupplier isRenewalLate;
    private final BooleanSupplier areCancelsBehind;

    Throttle(BooleanSupplier isRenewalLate, BooleanSupplier areCancelsBehind) {
        this.isRenewalLate = isRenewalLate;
        this.areCancelsBehind = areCancelsBehind;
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
        try {
            giveWay(end);
        } catch (InterruptedException e) {
            leave();
            throw e;
        }
        return true;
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

    private void giveWay(Deadline callEnd) throws InterruptedException {
        boolean isBurst = MAX_UNANSWERED - withheld.get() - permits.availablePermits() > HARMLESS;
        if (!isBurst || !isRenewalLate.getAsBoolean()) {
            return;
        }
        Deadline end = Deadline.after(Deadline.min(callEnd.left().dividedBy(2), LONGEST_YIELD));
        boolean hasWatch = watch.tryAcquire(end.left().toNanos(), TimeUnit.NANOSECONDS);
        if (!hasWatch) {
            return;
        }
        try {
            while (isRenewalLate.getAsBoolean() && !end.passed()) {
                TimeUnit.NANOSECONDS.sleep(YIELD_CHECK.toNanos());
            }
        } finally {
            watch.release();
        }
    }

    /** Makes room for the next acquire, and moves the limit by one. */
    void leave() {
        int step = areCancelsBehind.getAsBoolean() ? 1 : -1;
        IntUnaryOperator move = count -> Math.max(0, Math.min(count + step, MAX_UNANSWERED - FEWEST));
        int before = withheld.getAndUpdate(move);
        permits.release(1 + before - move.applyAsInt(before));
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
