package io.ticketing;

import io.ticketing.Answer.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Copies of one request that are under way at the same time. A copy that timed out stays open until the close, and its
 * late success counts for the next one. So a short timeout finds a way around a frozen node, and spares a slow one.
 * Only a success decides, because one copy of a release can make another one fail.
 *
 * <p>The first copy runs in the caller's thread, where an interrupt closes it. Later ones have a thread each.
 */
final class Exchanges implements AutoCloseable {
    /** Begins the message of an attempt that has reached its limit. */
    static final String TIMED_OUT = "no answer within";

    /** The limit of unanswered copies. */
    static final int MAX_OPEN = 4;

    /** After a pause of the process, a timeout has passed, but the answer may be there. */
    private static final Duration LAST_LOOK = Duration.ofMillis(5);

    private final Deque<Future<?>> open = new ArrayDeque<>();
    private final CompletableFuture<Answer> decision = new CompletableFuture<>();
    /** The result of the latest copy. */
    private volatile CompletableFuture<Answer> latest = new CompletableFuture<>();
    private boolean hasBegun;
    /** The first copy from its timeout until {@link #resume}, or null. */
    private Exchange suspended;

    /** Returns the answer to a request without further copies, or silence. */
    static Answer once(Exchange exchange, Duration timeout) throws InterruptedException {
        try (exchange) {
            return await(exchange, Deadline.after(timeout)).orElseGet(() -> silence(timeout));
        }
    }

    /** Starts a copy. Returns its answer, the decision of an earlier copy, or silence. */
    Answer add(Exchange exchange, Duration timeout) throws InterruptedException {
        if (!hasBegun) {
            hasBegun = true;
            return runFirst(exchange, timeout);
        }

        CompletableFuture<Answer> result = new CompletableFuture<>();
        latest = result;
        if (decision.isDone()) {
            return decision.join();
        }
        start(exchange, result);
        try {
            return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return silence(timeout);
        } catch (ExecutionException e) {
            return Answer.unknown(e.getCause());
        }
    }

    /** Returns the answer that has decided the request, if a copy has had one. */
    Optional<Answer> decision() {
        return Optional.ofNullable(decision.getNow(null));
    }

    /** Reports whether the first copy has timed out before it had a connection, and hasn't been resumed. */
    boolean isFirstUnsent() {
        return suspended != null && suspended.isUnsent();
    }

    /** Lets the first copy go on in the background, if it has timed out. */
    void resume() {
        if (suspended != null) {
            start(suspended, new CompletableFuture<>());
            suspended = null;
        }
    }

    private Answer runFirst(Exchange exchange, Duration timeout) throws InterruptedException {
        try {
            Optional<Answer> answer = await(exchange, Deadline.after(timeout));
            suspended = answer.isEmpty() ? exchange : null;
            return answer.orElseGet(() -> silence(timeout));
        } finally {
            if (suspended == null) {
                exchange.close();
            }
        }
    }

    private void start(Exchange exchange, CompletableFuture<Answer> result) {
        open.removeIf(Future::isDone);
        if (open.size() == MAX_OPEN) {
            open.removeLast().cancel(true); // a slow server answers the oldest copy first
        }
        FutureTask<Answer> copy = new FutureTask<>(() -> run(exchange, result));
        open.add(copy);
        Transport.THREADS.execute(() -> {
            try (exchange) { // also if the copy is cancelled before it runs
                copy.run();
            }
        });
    }

    private Answer run(Exchange exchange, CompletableFuture<Answer> result) throws InterruptedException {
        Answer answer = await(exchange, Deadline.after(Deadline.FOREVER)).orElseThrow();
        if (answer.is(Answer.OK)) {
            decision.complete(answer);
            latest.complete(answer);
        }
        result.complete(answer);
        return answer;
    }

    /** Like {@link Exchange#await}, but an unchecked exception becomes an unknown result. */
    static Optional<Answer> await(Exchange exchange, Deadline end) throws InterruptedException {
        try {
            return exchange.await(end);
        } catch (RuntimeException e) {
            return Optional.of(Answer.unknown(e));
        }
    }

    /**
     * Gives a request one time to be written, and another for its answer, so that a slow handshake doesn't make a
     * healthy node look frozen. Returns nothing if either is over.
     */
    static Optional<Answer> awaitFromWrite(Exchange exchange, Duration writeTime, Duration answerTime)
            throws InterruptedException {
        Deadline writeEnd = Deadline.after(writeTime);
        do {
            Optional<Answer> answer = await(exchange, Deadline.earlier(writeEnd, Deadline.after(answerTime)));
            if (answer.isPresent()) {
                return answer;
            }
            Optional<Duration> sinceWrite = exchange.sinceWrite();
            if (sinceWrite.isPresent()) {
                return await(exchange, Deadline.after(Deadline.max(answerTime.minus(sinceWrite.get()), LAST_LOOK)));
            }
        } while (!writeEnd.passed());
        return Optional.empty();
    }

    static Answer silence(Duration timeout) {
        String message = TIMED_OUT + " " + Durations.show(Duration.ofMillis(timeout.toMillis()));
        return Answer.failure(Kind.SILENCE, Answer.UNKNOWN, message, null);
    }

    /** Closes the connections of the copies that have no answer. */
    @Override
    public void close() {
        if (suspended != null) {
            suspended.close();
        }
        open.forEach(copy -> copy.cancel(true));
    }
}
