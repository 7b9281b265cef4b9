package io.ticketing;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The place of one caller in the queue of one key. Its secret makes the acquire safe to repeat. */
final class Claim {
    private static final Duration MAX_WAIT = Duration.ofDays(365);
    private static final int MAX_HOLDING = 16;
    /** The first poll is short. Its answer shows that the node works, and has the stamp that keeps the place. */
    private static final Duration FIRST_POLL = Duration.ofMillis(500);
    private static final Duration SHORTEST_POLL = Duration.ofMillis(1);
    private static final Duration CANCEL_TIME = Duration.ofSeconds(30);
    private static final Duration LONGEST_CANCEL_PAUSE = Duration.ofSeconds(5);

    final String key;
    final Attempts attempts;
    /** The caller's trace context at the acquire, or null. */
    final TraceContext trace = Tracing.current();

    private final Deadline began = Deadline.now();
    private final Locks locks;
    private final Terms terms;
    private final JsonObject body;
    /** Null before the first attempt. A whole burst at the random generator would block a renewal's TLS handshake. */
    private String secret;
    private boolean isQueued;
    private boolean mayHold;

    /** The tokens are those that the caller holds while it waits, so that the server can show deadlocks. */
    Claim(Locks locks, String key, Terms terms, List<Long> holding) {
        this.locks = locks;
        this.key = key;
        this.terms = terms;
        attempts = locks.transport.attempts(Attempts.NORMAL);
        body = locks.transport.request(key);
        terms.options().entrySet().forEach(option -> body.add(option.getKey(), option.getValue()));
        body.addProperty("lease", terms.leaseWithin(terms.maximum()));
        if (!holding.isEmpty()) {
            JsonArray tokens = new JsonArray();
            holding.stream().skip(Math.max(0, holding.size() - MAX_HOLDING))
                    .forEach(token -> tokens.add(Long.toUnsignedString(token)));
            body.add("holding", tokens);
        }
    }

    /** Reports whether the server keeps a place for this claim. It does so only if the next attempt follows at once. */
    boolean isQueued() {
        return isQueued;
    }

    private void chooseSecret() {
        secret = UUID.randomUUID().toString();
        body.addProperty("claim", secret);
    }

    /** Asks for the key once. It returns after about the poll, and within the limit. */
    Answer attempt(Duration waitLeft, Duration longestPoll, Duration limit) throws InterruptedException {
        if (secret == null) {
            chooseSecret();
        }
        Duration wait = Deadline.min(waitLeft, MAX_WAIT);
        Duration poll = Deadline.max(isQueued ? longestPoll : Deadline.min(FIRST_POLL, longestPoll), SHORTEST_POLL);
        body.addProperty("wait", Durations.millis(wait));
        body.addProperty("poll", Durations.millis(poll));
        if (terms.period() != null) {
            terms.period().addClock(body);
        }

        boolean earlierMayHold = mayHold;
        mayHold = true; // stays so after an interrupt
        Answer answer = attempts.send("acquire", body, new Diagnosis(trace), Deadline.min(wait, poll), limit);
        mayHold = switch (answer.code()) {
            case Answer.OK, "waiting", "superseded" -> true;
            case Answer.UNKNOWN -> earlierMayHold || !answer.flag(Answer.UNSENT);
            case "held", "done", "period_over" -> attempts.hadSilence(); // an abandoned attempt can still arrive
            default -> earlierMayHold;
        };
        if (answer.flag(Transport.TAKEN_BACK)) { // that cancel may still be on its way, and would end a later grant
            chooseSecret();
        }
        isQueued = answer.is("waiting");
        answer.text("stamp").ifPresent(stamp -> body.addProperty("stamp", stamp));
        body.addProperty("waited", Durations.millis(Deadline.min(began.elapsed(), MAX_WAIT)));

        if (answer.is(Answer.OK) && terms.usableEnd(answer.leaseEnd()).leaseLeft().isZero()) {
            return Answer.unknown("the grant arrived too late; use a longer lease");
        }
        return answer;
    }

    /** Ends the wait or the grant of this claim in the background, and voids its minimum. */
    CompletableFuture<Void> cancel() {
        if (!mayHold) {
            return CompletableFuture.completedFuture(null);
        }
        Deadline deadline = Deadline.after(Deadline.max(terms.minimum(), CANCEL_TIME));
        return locks.transport.cancels.add(() -> sendCancel(deadline),
                () -> logUncancelled(Level.WARNING, "limit of " + Cancels.MAX_QUEUED + " waiting cancels reached"));
    }

    /** Cancels claims, and waits for the answers for up to a time. An interrupt stays set, and doesn't stop it. */
    static void cancelAll(List<Claim> claims, Duration wait) {
        CompletableFuture.allOf(claims.stream().map(Claim::cancel).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, wait.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    /** Sends at least one attempt, also if the deadline has passed in the queue. */
    private void sendCancel(Deadline deadline) {
        Answer answer = locks.transport.attempts(LONGEST_CANCEL_PAUSE).finish("cancel", request(), null, deadline);
        if (!answer.is(Answer.OK)) {
            // A port with another protocol can reset the connection before its refusal arrives. That looks like an
            // acquire with an unknown result, but settings that have never worked have locked nothing.
            boolean hasWrongSettings = answer.kind() == Answer.Kind.MISMATCH && !locks.transport.hasWorked();
            logUncancelled(hasWrongSettings ? Level.DEBUG : Level.WARNING, answer.toString());
        }
    }

    private void logUncancelled(Level level, String reason) {
        Transport.LOG.log(level, "cancel \"{0}\": the key may stay locked for its lease or minimum: {1}", key, reason);
    }

    private JsonObject request() {
        JsonObject request = locks.transport.request(key);
        request.addProperty("claim", secret);
        return request;
    }
}
