package io.ticketing;

import io.ticketing.Answer.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Copies of one request that are under way at the same time. A copy that timed out stays open until the close, and its
 * late success counts for the next one. So a short timeout finds a way around a frozen node, and spares a slow one.
 *
 * <p>Each copy has a thread. HttpClient's own timeout ends with the headers, and its sendAsync needs the common pool,
 * which the work of the application can occupy for longer than a lease.
 */
final class Exchanges implements AutoCloseable {
    private static final int MAX_OPEN = 4;

    private final Deque<Future<?>> open = new ArrayDeque<>();
    private final CompletableFuture<Answer> success = new CompletableFuture<>();
    /** The result of the latest copy. */
    private volatile CompletableFuture<Answer> latest = new CompletableFuture<>();

    /** Starts a copy. Returns its answer, the success of an earlier copy, or silence. */
    Answer add(Callable<Answer> exchange, Duration timeout) throws InterruptedException {
        CompletableFuture<Answer> result = new CompletableFuture<>();
        latest = result;
        if (success.isDone()) {
            return success.join();
        }
        if (open.size() == MAX_OPEN) {
            open.remove().cancel(true);
        }
        open.add(Transport.THREADS.submit(() -> run(exchange, result)));
        try {
            return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            String silence = "no answer within " + Durations.show(Duration.ofMillis(timeout.toMillis()));
            return Answer.failure(Kind.SILENCE, Answer.UNKNOWN, silence, null);
        } catch (ExecutionException e) {
            return Answer.failure(Kind.FAILURE, Answer.UNKNOWN, e.getCause().toString(), e.getCause());
        }
    }

    /** Returns the success of a copy, if one has had it. */
    Optional<Answer> success() {
        return Optional.ofNullable(success.getNow(null));
    }

    private void run(Callable<Answer> exchange, CompletableFuture<Answer> result) {
        try {
            Answer answer = exchange.call();
            if (answer.is(Answer.OK)) {
                success.complete(answer);
                latest.complete(answer);
            }
            result.complete(answer);
        } catch (Exception e) {
            result.completeExceptionally(e);
        }
    }

    /** Closes the connections of the copies that have no answer. */
    @Override
    public void close() {
        open.forEach(copy -> copy.cancel(true));
    }
}
