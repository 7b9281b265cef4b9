package io.ticketing;

/** A failed call. It never means that another client does the work, so don't skip a job because of it. */
public final class TicketingException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String key;
    private final String code;

    /** Creates an exception with the message {@code operation "key": code: reason}. */
    public TicketingException(String operation, String key, String code, String reason) {
        this(operation, key, code, reason, null);
    }

    /** Creates an exception with a cause, which may be null. */
    public TicketingException(String operation, String key, String code, String reason, Throwable cause) {
        super(operation + " \"" + key + "\": " + code + ": " + reason, cause);
        this.key = key;
        this.code = code;
    }

    /**
     * Returns a code of the HTTP API, such as {@code denied}, or one of the library: {@code unreachable},
     * {@code nested}, {@code too_late}, {@code lost}, {@code stopped}, {@code closed}, {@code unconfirmed},
     * {@code not_recorded} or {@code cut_off}.
     */
    public String code() {
        return code;
    }

    /** Returns the key of the failed call. */
    public String key() {
        return key;
    }
}
