package io.ticketing;

import java.time.Instant;
import java.util.Optional;

/**
 * The job has already succeeded for this scheduled time or {@link LockRequest#oncePer} period, usually on another host.
 * Your work didn't run, and it is safe to skip it.
 *
 * <p>Only {@link LockRequest#hold} and {@link LockRequest#call} throw this exception. The other methods return false or
 * an empty result instead.
 */
public final class AlreadyDoneException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Instant periodEnd;
    private final Instant succeededAt;
    private final Instant succeededFor;
    private final String succeededBy;
    private final boolean expected;

    AlreadyDoneException(String key, Answer done, boolean expected) {
        super("acquire \"" + key + "\": done: " + describe(done, expected));
        this.expected = expected;
        periodEnd = done.time("period_end").orElse(null);
        succeededAt = done.time("success", "at").orElse(null);
        succeededFor = done.time("success", "for").orElse(null);
        succeededBy = done.text("success", "by").orElse(null);
    }

    private static String describe(Answer done, boolean expected) {
        String at = done.text("success", "at").map(time -> " at " + time).orElse("");
        String by = done.text("success", "by").map(name -> " on " + Text.quote(name)).orElse("");
        String doubt = expected ? "" : "; that run may have had another period or schedule, or this one is early "
                + "or late: check that no run is missing";
        return "the job has already succeeded" + at + by + doubt;
    }

    /** Returns the time from which the job can run again. */
    public Instant periodEnd() {
        return periodEnd;
    }

    /** Returns when the successful run ended, if the server has said so. */
    public Optional<Instant> succeededAt() {
        return Optional.ofNullable(succeededAt);
    }

    /** Returns the scheduled time of the successful run, or its start if it had no schedule. */
    public Optional<Instant> succeededFor() {
        return Optional.ofNullable(succeededFor);
    }

    /** Returns the name of the client that ran the job. */
    public Optional<String> succeededBy() {
        return Optional.ofNullable(succeededBy);
    }

    /**
     * Returns false if the skip may be a mistake, for example because the earlier success used a different schedule. A
     * run may then be missing, and the library has logged a warning.
     */
    public boolean expected() {
        return expected;
    }
}
