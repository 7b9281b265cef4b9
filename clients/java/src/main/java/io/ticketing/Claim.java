package io.ticketing;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The place of one caller in the queue of one key. Its secret makes the acquire safe to repeat. */
final class Claim {
    /** The first poll is short. Its answer shows that the node works, and has the stamp that keeps the place. */
    static final Duration FIRST_POLL = Duration.ofMillis(500);

    private static final Duration MAX_WAIT = Duration.ofDays(365);
    private static final int MAX_HOLDING = 16;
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
    private volatile boolean mayHold;
    /** The result of the attempt in a batch, or null. */
    private Answer batchResult;
    /** The end of the cancel, or null before that has begun. */
    private CompletableFuture<Void> cancel;

    /** See {@link #setHolding} for the tokens. */
    Claim(Locks locks, String key, Terms terms, List<Long> holding) {
        this.locks = locks;
        this.key = key;
        this.terms = terms;
        attempts = locks.transport.attempts(Attempts.NORMAL);
        body = locks.transport.request(key);
        terms.options().entrySet().forEach(option -> body.add(option.getKey(), option.getValue()));
        body.addProperty("lease", terms.leaseWithin(terms.maximum()));
        setHolding(holding);
    }

    /** Names the tokens that the caller holds while it waits, so that the server can show deadlocks. */
    void setHolding(List<Long> holding) {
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

    /** Reports whether the claim may have a grant or a place in the queue. */
    boolean mayHold() {
        return mayHold;
    }

    private void chooseSecret() {
        secret = UUID.randomUUID().toString();
        body.addProperty("claim", secret);
    }

    /** Asks for the key once. It returns after about the poll, and within the limit. */
    Answer attempt(Duration waitLeft, Duration longestPoll, Duration limit) throws InterruptedException {
        Duration wait = Deadline.min(waitLeft, MAX_WAIT);
        Duration poll = Deadline.max(isQueued ? longestPoll : Deadline.min(FIRST_POLL, longestPoll), SHORTEST_POLL);
        prepare(wait, poll);
        boolean earlierMayHold = mayHold;
        mayHold = true; // stays so after an interrupt
        Answer answer = attempts.send("acquire", body, new Diagnosis(trace), Deadline.min(wait, poll), limit);
        return note(answer, earlierMayHold);
    }

    /** Adds the first attempt to a batch. Returns false if that is full. */
    boolean joinBatch(Batch batch, Duration waitLeft) {
        prepare(Deadline.min(waitLeft, MAX_WAIT), SHORTEST_POLL);
        mayHold = batch.add(body, new Diagnosis(trace)); // stays so after an interrupt
        return mayHold;
    }

    void noteBatchResult(Answer result) {
        batchResult = note(result, false);
    }

    boolean wasInBatch() {
        return batchResult != null;
    }

    boolean isGrantedInBatch() {
        return wasInBatch() && batchResult.is(Answer.OK);
    }

    /** Returns the result of a batch that has left nothing to ask. Otherwise, single attempts must follow. */
    Optional<Answer> batchDecision() {
        return Optional.ofNullable(batchResult).filter(result -> result.is(Answer.OK) || result.is("held"));
    }

    private void prepare(Duration wait, Duration poll) {
        if (cancel != null) {
            throw new IllegalStateException("a cancelled claim must not be sent again");
        }
        if (secret == null) {
            chooseSecret();
        }
        body.addProperty("wait", Durations.millis(wait));
        body.addProperty("poll", Durations.millis(poll));
        if (terms.period() != null) {
            terms.period().addClock(body);
        }
    }

    /** Takes note of what the answer to the latest attempt says about this claim. */
    private Answer note(Answer answer, boolean earlierMayHold) {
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

    /** Ends the wait or the grant of this claim in the background, and voids its minimum. Only one call counts. */
    synchronized CompletableFuture<Void> cancel() {
        if (cancel == null) {
            cancel = mayHold ? startCancel() : CompletableFuture.completedFuture(null);
        }
        return cancel;
    }

    /** Cancels the claim, waits for up to a time, and reports whether it certainly holds nothing. */
    boolean awaitCancel(Duration time) throws InterruptedException {
        try {
            cancel().get(time.toNanos(), TimeUnit.NANOSECONDS);
            return !mayHold;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    private CompletableFuture<Void> startCancel() {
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
        mayHold = !answer.is(Answer.OK);
        if (mayHold) {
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
