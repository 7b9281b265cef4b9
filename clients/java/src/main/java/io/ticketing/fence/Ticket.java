package io.ticketing.fence;

import io.ticketing.Lock;
import io.ticketing.TicketingException;

/** A key of a lock with its fencing token, which is unsigned. */
record Ticket(Lock lock, String key, long token) {
    String digits() {
        return Long.toUnsignedString(token);
    }

    /** Reports whether the lock is lost or released. After a mere stop, it is still held. */
    boolean hasEnded() {
        return lock.remaining().isZero();
    }

    /** Returns the exception with which the lock explains its end. */
    TicketingException whyEnded() {
        try {
            lock.check();
            return null;
        } catch (TicketingException e) {
            return e;
        }
    }

    @Override
    public String toString() {
        return "key \"" + key + "\", token " + digits();
    }
}
