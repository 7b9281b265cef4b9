package io.ticketing;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** One key of a {@link Hold}, from its grant to its release. */
final class Grant {
    /** How long a release goes on in the background, because leases don't expire while no node serves. */
    private static final Duration BACKGROUND_TIME = Duration.ofMinutes(5);
    /** The same at most for a success, which is sent while it can keep other hosts from repeating the run. */
    private static final Duration MAX_REPORT_TIME = Duration.ofDays(7);

    /** It changes when the key is kept for a transaction, and when that gets it back. */
    volatile Hold hold;
    final Claim claim;
    /** The server's answer to the acquire. */
    final Answer answer;
    final Lease lease;

    private final Transport transport;
    private final long token;
    private volatile boolean hasThrown;
    private volatile boolean gaveUp;
    private volatile LossCause lossCause;
    private volatile Deadline returned;
    private volatile boolean isInTime;

    Grant(Hold hold, Claim claim, Answer answer) {
        this.hold = hold;
        this.claim = claim;
        this.answer = answer;
        transport = hold.locks.transport;
        token = answer.token();
        lease = new Lease(hold.terms, answer);
    }

    String key() {
        return claim.key;
    }

    long token() {
        return token;
    }

    /** Returns the time until the hold ends, as far as this grant shows. It doesn't need the hold's monitor. */
    Duration timeLeft() {
        return Deadline.min(lease.usable(), hold.untilMaximum());
    }

    /** Makes the release say that the work has thrown. */
    void noteThrown() {
        hasThrown = true;
    }

    /** Makes the release say that the work has ended by now. */
    void noteReturned() {
        returned = Deadline.now();
        isInTime = hold.terms.isJob() && !lease.usable().isZero();
    }

    /** Makes the release say that the key was lost before the work ended. The cause may be null. */
    void giveUp(LossCause cause) {
        lossCause = cause;
        gaveUp = true;
    }

    JsonObject request() {
        JsonObject body = transport.request(key());
        body.addProperty("token", Long.toUnsignedString(token()));
        return body;
    }

    /** Releases this key alone. See {@link Release}. */
    Answer release(Outcome outcome, String output, Duration cooldown, Deadline deadline) {
        return new Release(this, outcome, output, cooldown).finish(deadline);
    }

    /** The outcome may be null. */
    Diagnosis diagnosisOfRelease(Outcome outcome) {
        TraceContext trace = Optional.ofNullable(Tracing.current()).orElse(claim.trace);
        boolean errored = hasThrown && outcome != Outcome.SUCCEEDED && outcome != Outcome.INTERRUPTED;
        Ending ending = new Ending(errored, gaveUp, returned, isInTime, lossCause);
        return new Diagnosis(trace, null, ending);
    }

    /** Returns how long a release goes on in the background: until its cooldown and a success's period are over. */
    Duration backgroundTime(Outcome outcome, Duration cooldown) {
        Duration periodLeft = answer.time("period_end").filter(end -> outcome == Outcome.SUCCEEDED)
                .map(end -> Duration.between(Instant.now(), end)).orElse(Duration.ZERO);
        return Deadline.min(Deadline.max(BACKGROUND_TIME, Deadline.max(periodLeft, cooldown)), MAX_REPORT_TIME);
    }

    /** The server counts a cooldown from its arrival. Only whole minutes are left out, so quick retries are alike. */
    static Duration restOf(Duration cooldown, Duration passed) {
        return Deadline.max(cooldown.minus(passed.truncatedTo(ChronoUnit.MINUTES)), Duration.ZERO);
    }
}
