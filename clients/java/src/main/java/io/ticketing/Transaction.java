package io.ticketing;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A database transaction of the application, with the locks that are kept for it. */
final class Transaction {
    final Queue<KeptLock> locks = new ConcurrentLinkedQueue<>();

    private volatile boolean isOpen = true;
    /** The loss of a lock while it was kept, or null. */
    private volatile TicketingException loss;

    boolean isOpen() {
        return isOpen;
    }

    void noteLoss(TicketingException exception) {
        loss = exception;
    }

    /** Throws if a kept lock was lost, because the next holder may have read the data that a commit would replace. */
    void checkLocks() {
        locks.forEach(KeptLock::noteLoss);
        if (loss != null) {
            throw loss;
        }
    }

    /** Releases the locks after the commit or rollback. */
    void end() {
        isOpen = false;
        locks.forEach(KeptLock::release);
    }
}
