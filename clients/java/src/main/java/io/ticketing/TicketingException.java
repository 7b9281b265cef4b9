package io.ticketing;

/** A failed call. It never means that another client does the work, so don't skip a job because of it. */
public final class TicketingException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String code;

    TicketingException(String operation, String key, String code, String reason) {
        super(operation + " \"" + key + "\": " + code + ": " + reason);
        this.code = code;
    }

    /**
     * Returns a code of the HTTP API, such as {@code denied}, or one of the library: {@code unreachable},
     * {@code nested}, {@code lost} or {@code unconfirmed}.
     */
    public String code() {
        return code;
    }
}
