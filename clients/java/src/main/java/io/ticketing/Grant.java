package io.ticketing;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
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
    private static final Duration MINUTE = Duration.ofMinutes(1);

    final Hold hold;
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

    /**
     * Releases the key, and goes on in the background after the deadline. The outcome and the output may be null.
     * "not_current" means that the lock was lost.
     */
    Answer release(Outcome outcome, String output, Duration cooldown, Deadline deadline) {
        Deadline began = Deadline.now();
        JsonObject body = request();
        if (outcome != null) {
            body.addProperty("outcome", outcome.wireName());
        }
        if (!cooldown.isZero()) {
            body.addProperty("cooldown", Durations.millis(cooldown));
        }
        TraceContext trace = Optional.ofNullable(Tracing.current()).orElse(claim.trace);
        Ending ending = new Ending(hasThrown && outcome != Outcome.SUCCEEDED, gaveUp, returned, lossCause);
        Diagnosis diagnosis = new Diagnosis(trace, null, ending);
        Attempts attempts = transport.attempts(Attempts.URGENT);
        Answer result = deliver(attempts, body, output, diagnosis, deadline);
        if (result.is("not_current")) {
            return result.isLost() ? result : explainEnd(result, attempts);
        }
        if (attempts.canRetry(result)) {
            Deadline end = Deadline.after(backgroundTime(outcome, cooldown));
            releaseLater(() -> keepDelivering(body, diagnosis, cooldown, began, end));
        }
        return result;
    }

    /** Returns how long a release goes on in the background: until its cooldown and a success's period are over. */
    Duration backgroundTime(Outcome outcome, Duration cooldown) {
        Duration periodLeft = answer.time("period_end").filter(end -> outcome == Outcome.SUCCEEDED)
                .map(end -> Duration.between(Instant.now(), end)).orElse(Duration.ZERO);
        return Deadline.min(Deadline.max(BACKGROUND_TIME, Deadline.max(periodLeft, cooldown)), MAX_REPORT_TIME);
    }

    private void releaseLater(Runnable release) {
        transport.cancels.add(release, () -> Transport.LOG.log(Level.WARNING,
                "release \"{0}\": too many releases are waiting; the key is free within a lease", key()));
    }

    /** Leaves out the output, because a proxy's filter may be the reason why no answer came. */
    private void keepDelivering(JsonObject body, Diagnosis diagnosis, Duration cooldown, Deadline began, Deadline end) {
        Attempts attempts = transport.attempts(Attempts.NORMAL);
        Answer result;
        do {
            if (body.has("cooldown")) {
                body.addProperty("cooldown", Durations.millis(restOf(cooldown, began.elapsed())));
            }
            result = deliver(attempts, body, null, diagnosis, Deadline.earlier(end, Deadline.after(MINUTE)));
        } while (attempts.canRetry(result) && !end.passed());
    }

    /** The server counts a cooldown from its arrival. Only whole minutes are left out, so quick retries are alike. */
    static Duration restOf(Duration cooldown, Duration passed) {
        return Deadline.max(cooldown.minus(passed.truncatedTo(ChronoUnit.MINUTES)), Duration.ZERO);
    }

    private Answer deliver(Attempts attempts, JsonObject body, String output, Diagnosis diagnosis, Deadline deadline) {
        Answer result = output == null ? attempts.finish("release", body, diagnosis, deadline)
                : releaseWithOutput(attempts, body, output, diagnosis, deadline);

        // If the server rejects an option, such as the cooldown of a shared lock, the key must still become free.
        boolean isRejected = !result.is(Answer.OK) && !result.is("not_current") && !result.isTemporary();
        if (isRejected && !body.equals(request())) {
            attempts.finish("release", request(), diagnosis, deadline);
        }
        return result;
    }

    /** A proxy's filter can reject the output. The outcome must still arrive. */
    private Answer releaseWithOutput(Attempts attempts, JsonObject body, String output, Diagnosis diagnosis,
            Deadline deadline) {
        JsonObject full = body.deepCopy();
        full.addProperty("output", output);
        Answer answer = attempts.finish("release", full, diagnosis, Deadline.after(deadline.left().dividedBy(2)));
        if (answer.is(Answer.OK) || answer.is("not_current")) {
            return answer;
        }
        Transport.LOG.log(Level.WARNING, "release \"{0}\": repeating it without the output: {1}", key(), answer);
        return attempts.finish("release", body, diagnosis, deadline);
    }

    /** Decides whether a lock that is gone was lost, or was ended by an earlier copy of its own release. */
    private Answer explainEnd(Answer gone, Attempts attempts) {
        Duration elapsed = attempts.sinceFirstSent();
        boolean mayBeOwnRelease = gone.millis("known_ms")
                .map(known -> elapsed.compareTo(known) >= 0)
                .orElse(attempts.hadUnknown());
        if (!mayBeOwnRelease) {
            boolean expiredAfterWork = lease.hasEndedAtServer();
            return expiredAfterWork ? Answer.unknown("the lease expired during the release") : gone;
        }
        return Answer.unknown("the lock has ended, probably by this release, but the answer was lost");
    }
}
