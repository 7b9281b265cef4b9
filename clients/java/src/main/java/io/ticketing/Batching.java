package io.ticketing;

import java.time.Duration;
import java.util.Set;

/** Decides whether a client's acquires or releases may share a request, which a proxy can refuse. */
final class Batching {
    /** The most keys of one call that share a request. If its answer is lost, each acquire needs a cancel. */
    static final int MAX_KEYS = 256;

    /** How long requests go singly after a refusal. */
    private static final Duration OFF_TIME = Duration.ofMinutes(1);
    /** This many other failures in a row count as a refusal. */
    private static final int MAX_FAILURES = 2;
    /** With these codes and statuses, a single request would have failed too. */
    private static final Set<String> GENERAL_CODES =
            Set.of("unauthorized", "busy", "no_leader", Answer.NOT_CLUSTER, Answer.OTHER_CLUSTER);
    private static final Set<Integer> OVERLOAD_STATUSES = Set.of(429, 503);

    private volatile Deadline offUntil = Deadline.now();
    /** The monitor guards it. */
    private int failures;

    boolean isOn() {
        return offUntil.passed();
    }

    /** Takes note of the answer to a batch, after {@link Batch#check}. */
    synchronized void note(Answer answer) {
        if (answer.hasResults()) {
            failures = 0;
            return;
        }
        int status = answer.status();
        boolean wasUnsent = answer.flag(Answer.UNSENT) || answer.is(Answer.UNREACHABLE) && status == 0;
        if (wasUnsent || GENERAL_CODES.contains(answer.code()) || OVERLOAD_STATUSES.contains(status)) {
            return;
        }
        failures++;
        boolean isRefused = status == 200 || status / 100 == 4 && status != 408;
        if (isRefused || failures == MAX_FAILURES) {
            failures = 0;
            offUntil = Deadline.after(OFF_TIME);
        }
    }
}
