package io.ticketing;

import java.time.Instant;
import java.util.Optional;

/**
 * The job has already succeeded in this period, so this run is not needed. Only {@link LockRequest#hold} and
 * {@link LockRequest#call} throw it, because they have no other way to say so.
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

    /** Returns when the successful run ended. Servers before version 0.3.0 don't say. */
    public Optional<Instant> succeededAt() {
        return Optional.ofNullable(succeededAt);
    }

    /** Returns the tick or the start of the successful run. */
    public Optional<Instant> succeededFor() {
        return Optional.ofNullable(succeededFor);
    }

    /** Returns the name of the client that ran the job. */
    public Optional<String> succeededBy() {
        return Optional.ofNullable(succeededBy);
    }

    /** Reports whether the skip is certainly intended. Otherwise a run may be missing, and a warning was logged. */
    public boolean expected() {
        return expected;
    }
}
