package io.ticketing;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The checked options of one call of a {@link LockRequest}.
 *
 * @param keys in the caller's order
 * @param options the fields that are the same in each attempt for each key
 * @param pace a longer lease is renewed as often as one of this length
 * @param releasesAtMaximum whether the maximum frees the keys although the work goes on
 * @param cooldown follows a success
 * @param period null without a period and a schedule
 * @param mustRecord whether somebody depends on the record of a success
 * @param keepsOutput whether the release carries the work's exception
 * @param defaultOutcome what a close without an outcome reports, or null
 * @param isElection whether the work is a leader's, for which a shutdown or an admin's stop is a success
 */
record Terms(List<String> keys, JsonObject options, Duration lease, Duration pace, Duration minimum, Duration maximum,
        boolean releasesAtMaximum, Duration cooldown, Period period, boolean mustRecord, boolean keepsOutput,
        Outcome defaultOutcome, boolean isElection) {
    static final Duration MAX_COOLDOWN = Duration.ofDays(7);
    static final Duration DEFAULT_LEASE = Duration.ofSeconds(15);

    /** The longest default. It outlasts an ordinary reboot of a single server. */
    private static final Duration MAX_JOB_LEASE = Duration.ofSeconds(120);
    /** Leaves most of a job's interval to the host that takes over from a dead one. */
    private static final int LEASES_IN_INTERVAL = 4;
    /** How far a lease reaches beyond the maximum, so that a living holder ends its lock itself. */
    private static final Duration OVERHANG = Duration.ofSeconds(3);
    /** The holder learns of a loss when a twentieth of the lease is left, but not more than this. */
    private static final Duration MAX_MARGIN = Duration.ofSeconds(1);
    /** The options that don't make a key a job. */
    private static final Set<String> LOCK_OPTIONS = Set.of("slots", "shared", "note", "minimum", "stoppable");

    /** Returns terms with the usual pace, without a release at the maximum, and without a default outcome. */
    Terms(List<String> keys, JsonObject options, Duration lease, Duration minimum, Duration maximum,
            Duration cooldown, Period period, boolean mustRecord, boolean keepsOutput) {
        this(keys, options, lease, lease, minimum, maximum, false, cooldown, period, mustRecord, keepsOutput, null,
                false);
    }

    /** Returns the lease of a request that names none. The period is null without oncePer. */
    static Duration defaultLease(JsonObject options, Duration oncePer) {
        Duration interval = options.has("schedule") ? Crontab.shortestGap(options.get("schedule").getAsString())
                : Objects.requireNonNullElse(oncePer, Duration.ZERO);
        Duration share = Duration.ofSeconds(interval.toSeconds() / LEASES_IN_INTERVAL);
        return Deadline.min(Deadline.max(share, DEFAULT_LEASE), MAX_JOB_LEASE);
    }

    /** Returns the name of an option for an error. */
    static String named(List<String> keys, String option) {
        return option + " of \"" + String.join("\", \"", keys) + "\"";
    }

    /** Throws if the options of a request break a rule. */
    static void require(List<String> keys, boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException("invalid " + named(keys, "options") + ": " + rule);
        }
    }

    /** Reports whether the server records the runs. Their requests can't share a {@link Batch}. */
    boolean isJob() {
        return !LOCK_OPTIONS.containsAll(options.keySet());
    }

    /** Reports whether others can hold the keys at the same time. */
    boolean isShared() {
        return options.has("shared") || options.has("slots") && options.get("slots").getAsInt() > 1;
    }

    /** Returns the lease to ask for while this much of the maximum is left. */
    String leaseWithin(Duration left) {
        return Durations.millis(releasesAtMaximum ? Deadline.min(lease, left.plus(OVERHANG)) : lease);
    }

    /** Returns until when a holder may rely on a lease. */
    Deadline usableEnd(Deadline leaseEnd) {
        return leaseEnd.plus(Deadline.min(lease.dividedBy(20), MAX_MARGIN).negated());
    }
}
