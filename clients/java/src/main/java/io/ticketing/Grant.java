package io.ticketing;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;

/** The lease on one key. The monitor of its {@link Hold} guards the fields that change. */
final class Grant {
    /** How long a release goes on in the background, because leases don't expire while no node serves. */
    private static final Duration BACKGROUND_TIME = Duration.ofMinutes(5);

    final Claim claim;
    /** The server's answer to the acquire. */
    final Answer answer;

    private final Transport transport;
    private final Terms terms;
    private final long token;
    private volatile Deadline leaseEnd;
    private volatile Deadline nextRenewal;
    private Answer failedRenewal;
    private volatile boolean isStale;
    private volatile boolean hasThrown;
    private volatile boolean gaveUp;
    private volatile Deadline returned;

    Grant(Transport transport, Terms terms, Claim claim, Answer answer) {
        this.transport = transport;
        this.terms = terms;
        this.claim = claim;
        this.answer = answer;
        token = answer.token();
        count(answer);
        Duration expected = Deadline.min(terms.lease(), terms.maximum());
        isStale = usable().compareTo(expected.dividedBy(2)) < 0;
        if (isStale) {
            renewNow();
        }
    }

    /** Reports whether the grant arrived with less than half of its lease, and has not been renewed yet. */
    boolean isStale() {
        return isStale;
    }

    String key() {
        return claim.key;
    }

    long token() {
        return token;
    }

    /** Returns the time for which the holder may rely on the lease. */
    Duration usable() {
        return terms.usable(leaseEnd);
    }

    Duration untilRenewal() {
        return nextRenewal.leaseLeft();
    }

    void renewNow() {
        nextRenewal = Deadline.now();
    }

    void renewAfter(Duration pause) {
        nextRenewal = Deadline.after(pause);
    }

    /** Takes the answer to the acquire or to a renewal into account. */
    void count(Answer latest) {
        if (latest.is(Answer.OK)) {
            leaseEnd = latest.leaseEnd();
            // Two thirds of the lease are left for the next renewal, also if this answer took long.
            Duration whole = Deadline.min(usable().plus(latest.sent().elapsed()), terms.lease());
            nextRenewal = Deadline.after(usable().minus(whole.multipliedBy(2).dividedBy(3)));
            failedRenewal = null;
            isStale = false;
        } else if (failedRenewal == null || !latest.is(Answer.UNKNOWN)) { // a rejection says more than a later timeout
            failedRenewal = latest;
        }
    }

    String whyExpired() {
        return "the lease was not renewed in time" + (failedRenewal == null ? "" : ": " + failedRenewal);
    }

    /** Makes the release say that the work has thrown. */
    void noteThrown() {
        hasThrown = true;
    }

    /** Makes the release say that the work has ended by now. */
    void noteReturned() {
        returned = Deadline.now();
    }

    /** Makes the release say that the key was lost before the work ended. */
    void giveUp() {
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
        JsonObject body = request();
        if (outcome != null) {
            body.addProperty("outcome", outcome.wireName());
        }
        if (!cooldown.isZero()) {
            body.addProperty("cooldown", Durations.millis(cooldown));
        }
        TraceContext trace = Optional.ofNullable(Tracing.current()).orElse(claim.trace);
        Ending ending = new Ending(hasThrown && outcome != Outcome.SUCCEEDED, gaveUp, returned);
        Diagnosis diagnosis = new Diagnosis(trace, "", ending);
        Attempts attempts = transport.attempts(Attempts.URGENT);
        Answer result = deliver(attempts, body, output, diagnosis, deadline);
        if (result.is("not_current")) {
            return result.isLost() ? result : explainEnd(result, attempts);
        }
        if (attempts.canRetry(result)) {
            releaseLater(body, diagnosis);
        }
        return result;
    }

    /** Leaves out the output, because a proxy's filter may be the reason why no answer came. */
    private void releaseLater(JsonObject body, Diagnosis diagnosis) {
        Deadline deadline = Deadline.after(BACKGROUND_TIME);
        transport.cancels.add(() -> deliver(transport.attempts(Attempts.NORMAL), body, null, diagnosis, deadline),
                () -> Transport.LOG.log(Level.WARNING,
                        "release \"{0}\": too many releases are waiting; the key is free within a lease", key()));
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

    /** A server before 0.3.0 rejects the output, and so can a proxy's filter. The outcome must still arrive. */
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
            boolean expiredAfterWork = leaseEnd.leaseLeft().isZero();
            return expiredAfterWork ? Answer.unknown("the lease expired during the release") : gone;
        }
        return Answer.unknown("the lock has ended, probably by this release, but the answer was lost");
    }
}
