package io.ticketing;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;

/** The attempts to release one {@link Grant}. The first one can share a {@link Batch} with the hold's other keys. */
final class Release implements Exit.Duty {
    static final String NO_COOLDOWN = "the success was recorded after the lock had ended, so no cooldown has started";

    private static final Duration MINUTE = Duration.ofMinutes(1);

    final Grant grant;

    private final Transport transport;
    private final Outcome outcome;
    private final String output;
    private final Duration cooldown;
    private final JsonObject body;
    private final Diagnosis diagnosis;
    private final Attempts attempts;
    /** The release reports a job's success, for which an exit waits. */
    private final boolean isAwaitedAtExit;
    private final Deadline began = Deadline.now();
    /** What a batch has decided, or null. */
    private Answer decision;

    /** The outcome and the output may be null. */
    Release(Grant grant, Outcome outcome, String output, Duration cooldown) {
        this.grant = grant;
        this.outcome = outcome;
        this.output = output;
        this.cooldown = cooldown;
        transport = grant.hold.locks.transport;
        attempts = transport.attempts(Attempts.URGENT);
        diagnosis = grant.diagnosisOfRelease(outcome);
        isAwaitedAtExit = outcome == Outcome.SUCCEEDED && grant.hold.terms.isJob() && !grant.hold.isHandOver();
        body = grant.request();
        if (outcome != null) {
            body.addProperty("outcome", outcome.wireName());
        }
        if (!cooldown.isZero()) {
            body.addProperty("cooldown", Durations.millis(cooldown));
        }
    }

    /**
     * Makes the first attempts of a hold's releases in batches, as long as those work. The hold must not be lost. An
     * interrupt stays set.
     */
    static void tryTogether(List<Release> releases, Deadline deadline) {
        Release first = releases.get(0);
        Hold hold = first.grant.hold;
        boolean goesOn = !hold.terms.isJob() && first.output == null;
        List<Release> rest = releases;
        while (goesOn && rest.size() > 1 && hold.locks.releaseBatching.isOn()) {
            Batch batch = new Batch(Endpoint.RELEASE_BATCH, first.transport.name);
            for (Release release : rest) {
                boolean fits = batch.size() < Batching.MAX_KEYS && batch.add(release.body, release.diagnosis);
                if (!fits) {
                    break;
                }
            }
            goesOn = send(batch, rest, hold.locks, deadline);
            rest = rest.subList(batch.size(), rest.size());
        }
    }

    /** Sends a batch of the first releases of a list, and reports whether it got their results. */
    private static boolean send(Batch batch, List<Release> releases, Locks locks, Deadline deadline) {
        Attempts shared = locks.transport.attempts(Attempts.URGENT);
        Answer answer = Answer.unknown("interrupted");
        boolean interrupted = Thread.interrupted();
        try {
            Duration limit = Attempts.shareOf(Deadline.max(deadline.left(), Attempts.FIRST_SILENCE));
            answer = shared.send(batch, Duration.ZERO, limit);
            locks.releaseBatching.note(answer);
        } catch (InterruptedException e) {
            interrupted = true;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }

        List<Answer> results = batch.results(answer);
        for (int i = 0; i < results.size(); i++) {
            Release release = releases.get(i);
            Answer result = results.get(i);
            release.attempts.follow(shared, result);
            boolean isDecided = answer.hasResults() && (result.is(Answer.OK) || result.is("not_current"));
            release.decision = isDecided ? result : null;
        }
        return answer.hasResults();
    }

    /** Releases the key, and goes on in the background after the deadline. "not_current" means that it was lost. */
    Answer finish(Deadline deadline) {
        if (isAwaitedAtExit) {
            Exit.add(this);
        }
        boolean goesOn = false;
        try {
            Answer result = decision != null ? decision : deliver(attempts, output != null, deadline);
            if (result.is("not_current")) {
                return result.isLost() ? result : explainEnd(result);
            }
            goesOn = attempts.canRetry(result);
            if (goesOn) {
                releaseLater();
            }
            return result;
        } finally {
            if (!goesOn) {
                letExit();
            }
        }
    }

    /** Reports whether an answer has recorded the success, but too late for the cooldown that was asked for. */
    boolean lacksCooldown(Answer answer) {
        return answer.is(Answer.OK) && answer.flag("late") && !cooldown.isZero();
    }

    private void letExit() {
        if (isAwaitedAtExit) {
            Exit.remove(this);
        }
    }

    @Override
    public void beginExit(boolean isSignalled) {
        if (delaysExit(isSignalled)) {
            Exit.warn("job \"" + grant.key() + "\": the exit waits until a server confirms the success, or the lease "
                    + "ends; a signal ends this wait, but the job may then run again");
        }
    }

    @Override
    public boolean delaysExit(boolean isSignalled) {
        return !isSignalled && !grant.lease.hasEndedAtServer();
    }

    private void releaseLater() {
        Deadline end = Deadline.after(grant.backgroundTime(outcome, cooldown));
        Runnable whenFull = () -> Transport.LOG.log(Level.WARNING,
                "release \"{0}\": too many releases are waiting; the key is free within a lease", grant.key());
        transport.cancels.add(() -> keepDelivering(end), whenFull).whenComplete((result, error) -> letExit());
    }

    /** Leaves out the output, because a proxy's filter may be the reason why no answer came. */
    private void keepDelivering(Deadline end) {
        Attempts patient = transport.attempts(Attempts.NORMAL);
        Answer result;
        do {
            if (body.has("cooldown")) {
                body.addProperty("cooldown", Durations.millis(Grant.restOf(cooldown, began.elapsed())));
            }
            result = deliver(patient, false, Deadline.earlier(end, Deadline.after(MINUTE)));
        } while (patient.canRetry(result) && !end.passed());
        if (result.isTemporary()) {
            Transport.LOG.log(Level.WARNING,
                    "release \"{0}\": given up; the key may stay locked for its lease: {1}", grant.key(), result);
        }
        if (lacksCooldown(result)) {
            Transport.LOG.log(Level.WARNING, "release \"{0}\": {1}", grant.key(), NO_COOLDOWN);
        }
    }

    private Answer deliver(Attempts series, boolean hasOutput, Deadline deadline) {
        Answer result = hasOutput ? deliverOutput(deadline) : series.finish("release", body, diagnosis, deadline);

        // If the server rejects an option, such as the cooldown of a shared lock, the key must still become free.
        boolean isRejected = !result.is(Answer.OK) && !result.is("not_current") && !result.isTemporary();
        if (isRejected && !body.equals(grant.request())) {
            series.finish("release", grant.request(), diagnosis, deadline);
        }
        return result;
    }

    /** A proxy's filter can reject the output. The outcome must still arrive. */
    private Answer deliverOutput(Deadline deadline) {
        JsonObject full = body.deepCopy();
        full.addProperty("output", output);
        Answer answer = attempts.finish("release", full, diagnosis, Deadline.after(deadline.left().dividedBy(2)));
        if (answer.is(Answer.OK) || answer.is("not_current")) {
            return answer;
        }
        Transport.LOG.log(Level.WARNING,
                "release \"{0}\": repeating it without the output: {1}", grant.key(), answer);
        return attempts.finish("release", body, diagnosis, deadline);
    }

    /** Decides whether a lock that is gone was lost, or was ended by an earlier copy of its own release. */
    private Answer explainEnd(Answer gone) {
        Duration elapsed = attempts.sinceFirstSent();
        boolean mayBeOwnRelease = gone.millis("known_ms")
                .map(known -> elapsed.compareTo(known) >= 0)
                .orElse(attempts.hadUnknown());
        if (!mayBeOwnRelease) {
            boolean expiredAfterWork = grant.lease.hasEndedAtServer();
            return expiredAfterWork ? Answer.unknown("the lease expired during the release") : gone;
        }
        return Answer.unknown("the lock has ended, probably by this release, but the answer was lost");
    }
}
