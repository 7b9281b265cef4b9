package io.ticketing;

import java.util.Optional;

/**
 * A call to Ticketing failed, and {@link #code} says why. This exception never means that another client is doing the
 * work, so report it instead of silently skipping a job.
 */
public final class TicketingException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String key;
    private final String code;
    /** Null unless a server has named a holder. */
    private final Blocker blocker;

    /** Creates an exception with the message {@code operation "key": code: reason}. */
    public TicketingException(String operation, String key, String code, String reason) {
        this(operation, key, code, reason, null);
    }

    /** Creates an exception with a cause, which may be null. */
    public TicketingException(String operation, String key, String code, String reason, Throwable cause) {
        this(operation, key, code, reason, cause, null);
    }

    TicketingException(String operation, String key, String code, String reason, Throwable cause, Blocker blocker) {
        super(operation + " \"" + key + "\": " + code + ": " + reason, cause);
        this.key = key;
        this.code = code;
        this.blocker = blocker;
    }

    /**
     * Returns the cause of the failure. It is an error code of the HTTP API, such as {@code denied}, or one of the
     * library's own codes:
     *
     * <ul>
     *   <li>{@code unreachable}: no server accepted a connection.
     *   <li>{@code nested}: the caller would wait for a lock that it already holds.
     *   <li>{@code too_late}: the deadline of {@link LockRequest#startBy} has passed.
     *   <li>{@code lost}: the lock ended before the work did, so another client may have worked at the same time.
     *   <li>{@code stopped}: an admin has asked the work to stop.
     *   <li>{@code closed}: the work used a lock that was already closed.
     *   <li>{@code unconfirmed}: no server confirmed the cooldown, so the job may run again too early.
     *   <li>{@code not_recorded}: the work succeeded, but no server confirmed that, so the job may run again.
     *   <li>{@code cut_off}: a {@link KeyObserver} can't reach any server.
     * </ul>
     */
    public String code() {
        return code;
    }

    /** For the code {@code period_over}, returns who held the lock when the period ended, if a server has said so. */
    public Optional<Blocker> blocker() {
        return Optional.ofNullable(blocker);
    }

    /** Returns the key of the failed call. */
    public String key() {
        return key;
    }
}
