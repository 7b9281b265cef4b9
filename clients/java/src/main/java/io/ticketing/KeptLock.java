package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/**
 * An exclusive lock that the application has closed inside a {@link Transaction}. It stays held until that ends, or the
 * next holder would read the old data. It never makes its thread wait for another lock, and lasts for one lease at
 * most, so it can't cause a lasting deadlock. It has no maximum, because the work has ended.
 */
final class KeptLock {
    /** How long a close waits for its renewal at most, and how often it looks for the answer. */
    private static final Duration CONFIRM_TIME = Duration.ofSeconds(10);
    private static final Duration CHECK_TIME = Duration.ofNanos(250_000);
    /** The locks that a thread keeps, also for transactions that are suspended. */
    private static final ThreadLocal<Queue<KeptLock>> OF_THREAD = ThreadLocal.withInitial(ConcurrentLinkedQueue::new);

    private final Hold hold;
    private final Transaction transaction;
    /** What the release reports. It may be null. */
    private final Outcome outcome;
    private final Duration cooldown;
    private final Queue<KeptLock> ofThread = OF_THREAD.get();
    /** Is held during the release, so that a request of the thread doesn't overtake the timer's release. */
    private final ReentrantLock ending = new ReentrantLock();
    private volatile Future<?> timer;

    private KeptLock(Hold hold, Transaction transaction, Outcome outcome, Duration cooldown) {
        this.hold = hold;
        this.transaction = transaction;
        this.outcome = outcome;
        this.cooldown = cooldown;
    }

    /** Closes a hold, but keeps its keys for this thread's transaction. Returns false if it has done nothing. */
    static boolean tryKeep(Hold closing, Outcome outcome, Duration cooldown) {
        Terms terms = closing.terms;
        boolean coolsLongEnough = cooldown.compareTo(terms.lease()) >= 0;
        if (terms.isJob() || terms.isShared() || coolsLongEnough || closing.isSimulated) {
            return false;
        }
        Optional<Transaction> transaction = SpringTransaction.current();
        if (transaction.isEmpty() || !closing.owner.isCaller()) {
            return false;
        }

        Hold hold = new Hold(closing.locks, terms, closing.owner, closing.source);
        hold.endWork();
        boolean hasPassed = closing.passTo(hold);
        if (!hasPassed) {
            return false;
        }
        confirm(hold);
        if (hold.isHeld()) {
            hold.owner.handOff();
            new KeptLock(hold, transaction.get(), outcome, cooldown).start();
        } else {
            hold.close(outcome, cooldown); // throws the loss
        }
        return true;
    }

    /** Renews once. As a release would, that finds a loss while the transaction can still roll back. */
    private static void confirm(Hold hold) {
        Deadline asked = Deadline.now();
        Deadline end = asked.plus(CONFIRM_TIME);
        Predicate<Grant> isPending = grant -> grant.lease.awaits(asked) && !grant.lease.hasFailed();
        hold.extend(Deadline.FOREVER); // asks for a renewal at once
        boolean wasInterrupted = false;
        while (hold.grants().stream().anyMatch(isPending) && hold.isHeld() && !end.passed()) {
            wasInterrupted |= Thread.interrupted();
            LockSupport.parkNanos(CHECK_TIME.toNanos());
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Gives a new hold the keys that this thread's transaction keeps from an identical request, if there are any. */
    static boolean tryReturn(Hold next) {
        for (KeptLock kept : OF_THREAD.get()) {
            if (kept.matches(next)) {
                return kept.passTo(next);
            }
        }
        return false;
    }

    /** Releases all locks that this thread keeps, before it asks for a key. */
    static void releaseBefore(String key) {
        for (KeptLock kept : OF_THREAD.get()) {
            kept.releaseEarly("this thread has asked for \"" + key + "\" in another request or transaction");
        }
    }

    private void start() {
        Runnable expire = () -> releaseEarly("the transaction has gone on for a whole lease");
        ending.lock();
        try {
            ofThread.add(this);
            transaction.locks.add(this);
            timer = Timer.after(hold.terms.lease(), () -> Transport.THREADS.execute(expire));
        } finally {
            ending.unlock();
        }
    }

    /** A minimum or a cooldown must keep out this transaction too. */
    private boolean matches(Hold next) {
        boolean isIdentical = next.locks == hold.locks && next.terms.equals(hold.terms);
        boolean hasRest = !hold.terms.minimum().isZero() || !cooldown.isZero();
        return isIdentical && !hasRest && SpringTransaction.current().equals(Optional.of(transaction));
    }

    private boolean passTo(Hold next) {
        ending.lock();
        try {
            boolean hasPassed = hold.passTo(next);
            if (hasPassed) {
                forget();
            }
            return hasPassed;
        } finally {
            ending.unlock();
        }
    }

    /** Tells the transaction if the lock is lost. */
    void noteLoss() {
        if (hold.state().equals("lost")) {
            transaction.noteLoss(hold.whyEnded(null));
        }
    }

    private void releaseEarly(String reason) {
        if (hold.isHeld()) {
            Transport.LOG.log(Level.WARNING, "hold \"" + hold.terms.keys().get(0) + "\": released before the end of "
                    + "its transaction, so the next holder may read old data: " + reason
                    + "; acquire the lock before the transaction begins");
        }
        release();
    }

    /** Never throws, because the code that has closed the lock has returned. */
    void release() {
        ending.lock();
        try {
            hold.close(outcome, cooldown);
        } catch (TicketingException e) {
            noteLoss();
            Transport.LOG.log(Level.WARNING, "a lock that was kept for a transaction ended badly: " + e.getMessage());
        } finally {
            forget();
            ending.unlock();
        }
    }

    private void forget() {
        timer.cancel(false);
        ofThread.remove(this);
        transaction.locks.remove(this);
    }
}
