package io.ticketing;

import com.google.gson.JsonObject;
import io.ticketing.Answer.Kind;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The attempts of one request that is safe to repeat.
 *
 * <p>A frozen node looks like a slow one. So the first attempt gets little time, which leaves room for the next address
 * or a new connection. Each silent attempt doubles that time, and late answers to other requests raise it, so that a
 * slow server gets through too. In an {@link Outage}, the probe's results take the place of the attempts.
 */
final class Attempts {
    /** How long after its poll a working server answers at the latest. */
    static final Duration LONGEST_SILENCE = Duration.ofSeconds(10);
    /** The longest pause of a request that must get through before a lease ends. */
    static final Duration URGENT = Duration.ofMillis(100);
    static final Duration NORMAL = Duration.ofSeconds(1);
    static final Duration FIRST_SILENCE = Duration.ofSeconds(1);
    static final Duration FIRST_PAUSE = Duration.ofMillis(10);

    private static final Duration SHORTEST_TIMEOUT = Duration.ofMillis(250);

    private final Transport transport;
    private final Outage outage;
    private final Duration longestPause;
    private Duration silence = FIRST_SILENCE;
    private Duration pause = FIRST_PAUSE;
    private int mismatches;
    /** The last attempt got no answer from a server that can decide. */
    private boolean hasFailed;
    private boolean hadSilence;
    private boolean hadUnknown;
    /** The moment before the first attempt that may have arrived, or null. */
    private Deadline firstSent;

    Attempts(Transport transport, Duration longestPause) {
        this.transport = transport;
        this.longestPause = longestPause;
        outage = transport.scout.outage;
    }

    /** Returns the most that one attempt may take of the time that is left, so that other nodes get a turn. */
    static Duration shareOf(Duration left) {
        return Deadline.min(left, left.dividedBy(3).plus(SHORTEST_TIMEOUT));
    }

    /** Returns the time for the attempt that follows a silent one. */
    static Duration doubled(Duration silence) {
        return Deadline.min(silence.plus(silence), LONGEST_SILENCE);
    }

    /** Returns a random time between half of a pause and all of it, so that clients don't retry in step. */
    static Duration withJitter(Duration pause) {
        long nanos = pause.toNanos();
        return Duration.ofNanos(ThreadLocalRandom.current().nextLong(nanos / 2, nanos + 1));
    }

    /** Sends an attempt that the server may keep for the time of a poll. It takes no longer than the limit. */
    Answer send(String operation, JsonObject body, Diagnosis diagnosis, Duration poll, Duration limit)
            throws InterruptedException {
        return sendAlone(operation, body.toString(), diagnosis, poll, limit);
    }

    /** Sends a batch as an attempt, and returns the result of {@link Batch#check}. */
    Answer send(Batch batch, Duration poll, Duration limit) throws InterruptedException {
        return batch.check(sendAlone(batch.operation, batch.json(), null, poll, limit));
    }

    /** Counts an entry of a batch as the first attempt of this series. The other series has sent that batch. */
    void follow(Attempts batch, Answer result) {
        firstSent = batch.firstSent;
        hadUnknown = result.is(Answer.UNKNOWN) && !result.flag(Answer.UNSENT);
    }

    private Answer sendAlone(String operation, String body, Diagnosis diagnosis, Duration poll, Duration limit)
            throws InterruptedException {
        try (Exchanges single = new Exchanges()) {
            Answer answer = send(single, operation, body, diagnosis, poll, limit);
            if (single.isFirstUnsent()) { // it needs no cancel, which would compete with the renewals in a burst
                return Answer.failure(Kind.SILENCE, Answer.UNREACHABLE, answer.message(), null);
            }
            return answer;
        }
    }

    private Answer send(Exchanges copies, String operation, String body, Diagnosis diagnosis, Duration poll,
            Duration limit) throws InterruptedException {
        Deadline end = Deadline.after(limit);
        transport.followFile(hasFailed, limit.dividedBy(4));
        // A draining server still accepts a release.
        boolean isFirstRelease = Batch.single(operation).equals("release") && !hasFailed;
        Optional<Answer> obstacle = isFirstRelease ? Optional.empty() : findObstacle(end.left());
        if (obstacle.isPresent()) {
            hasFailed = true;
            hadSilence |= obstacle.get().kind() == Kind.SILENCE;
            return copies.decision().orElse(obstacle.get().withFlag(Answer.UNSENT));
        }

        Route route = transport.scout.route(operation, Deadline.min(limit.dividedBy(2), end.left()));
        Duration timeout = Deadline.min(poll.plus(transport.patience(silence)), end.left());
        Deadline before = Deadline.now();
        boolean earlierUnknown = hadUnknown;
        hadUnknown = true; // stays so after an interrupt
        Deadline earlierSent = firstSent;
        firstSent = earlierSent == null ? before : earlierSent; // stays so after an interrupt
        Answer answer = transport.send(copies, route, operation, body, diagnosis, poll, timeout);
        hadUnknown = earlierUnknown || answer.is(Answer.UNKNOWN);
        hasFailed = answer.kind() != Kind.SERVER || answer.is("no_leader");
        boolean mayHaveArrived = !route.isRefused() && !answer.is(Answer.UNREACHABLE);
        if (!mayHaveArrived) {
            firstSent = earlierSent;
        }

        if (answer.kind() == Kind.SILENCE) {
            hadSilence = true;
            silence = doubled(silence);
        } else if (answer.kind() == Kind.MISMATCH) {
            mismatches++;
        } else if (answer.kind() == Kind.SERVER) {
            mismatches = 0;
            transport.noteLateness(before.elapsed().minus(poll));
        }
        if (answer.is(Answer.OK) || answer.is("waiting")) {
            pause = FIRST_PAUSE;
        }
        return answer;
    }

    /** Returns why no request is sent, if the client is in an outage. */
    private Optional<Answer> findObstacle(Duration limit) throws InterruptedException {
        awaitProbe(limit);
        return outage.reason();
    }

    /** Waits for a probe if the call has just met an outage, so that it doesn't fail on what was known before. */
    void awaitProbe(Duration limit) throws InterruptedException {
        if (outage.isOn() && !hasFailed) {
            outage.awaitProbe(limit);
            hasFailed = outage.isOn();
        }
    }

    /** Adds a copy of a request that the server answers at once. It leaves a part of the time for others. */
    private Answer hedge(Exchanges copies, String operation, JsonObject body, Diagnosis diagnosis, Duration left)
            throws InterruptedException {
        Answer answer = send(copies, operation, body.toString(), diagnosis, Duration.ZERO, shareOf(left));
        copies.resume();
        return answer;
    }

    /** Repeats a request until it is decided or the time is over. An interrupt stays set, and doesn't stop it. */
    Answer finish(String operation, JsonObject body, Diagnosis diagnosis, Deadline deadline) {
        boolean interrupted = Thread.interrupted();
        Answer answer = Answer.unknown("interrupted");
        try (Exchanges copies = new Exchanges()) {
            do {
                try {
                    answer = hedge(copies, operation, body, diagnosis, Deadline.max(deadline.left(), FIRST_SILENCE));
                    if (canRetry(answer)) {
                        pause(deadline.left());
                    }
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            } while (canRetry(answer) && !deadline.passed());
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return answer;
    }

    /** Reports whether another attempt can help. A wrong setting at one address leaves the others. */
    boolean canRetry(Answer last) {
        // The first test keeps a burst's unsent calls away from the scout's monitor, which the renewals need.
        boolean hasUsableAddress = mismatches == 0 || mismatches < transport.scout.addresses().size();
        return last.isTemporary() && hasUsableAddress;
    }

    /** Sleeps before the next attempt. In an outage, it wakes up as soon as a node serves. */
    void pause(Duration limit) throws InterruptedException {
        if (outage.isOn()) {
            outage.awaitEnd(Deadline.min(NORMAL, limit));
            return;
        }
        Duration time = withJitter(Deadline.min(pause, limit));
        pause = Deadline.min(pause.multipliedBy(2), longestPause);
        TimeUnit.NANOSECONDS.sleep(time.toNanos());
    }

    /** Reports whether an attempt was abandoned. A frozen node can still deliver it. */
    boolean hadSilence() {
        return hadSilence;
    }

    /** Reports whether an attempt may have taken effect without an answer. */
    boolean hadUnknown() {
        return hadUnknown;
    }

    /** Returns the time since the first attempt that may have arrived. */
    Duration sinceFirstSent() {
        return firstSent == null ? Duration.ZERO : firstSent.elapsed();
    }
}
