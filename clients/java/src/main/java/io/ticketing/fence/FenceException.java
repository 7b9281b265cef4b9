package io.ticketing.fence;

/**
 * The transaction has not passed the fence, and must not write. The fence has rolled it back, and further writes fail
 * until the caller commits, rolls back or passes another check.
 *
 * <p>The exception is unchecked, so that Spring's {@code @Transactional} rolls back too.
 */
public final class FenceException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Reason reason;

    /** Why a transaction has not passed. */
    public enum Reason {
        /**
         * A newer holder of the lock has written, or the lock is lost or released. In the second case, the cause is the
         * lock's {@link io.ticketing.TicketingException}. Stop the work.
         */
        STALE,
        /** A transaction with this token was committed before. Only {@code checkOnce} reports it. */
        ALREADY_APPLIED,
        /** The fence can't protect this connection or this lock. The message says what to change. */
        REFUSED,
        /** The database reported an error, which is the cause. You can retry in a new transaction. */
        DATABASE
    }

    FenceException(Reason reason, String message, Throwable cause) {
        super("fence: " + message, cause);
        this.reason = reason;
    }

    static FenceException refused(String message) {
        return new FenceException(Reason.REFUSED, message, null);
    }

    /** Returns why the transaction has not passed. */
    public Reason reason() {
        return reason;
    }
}
