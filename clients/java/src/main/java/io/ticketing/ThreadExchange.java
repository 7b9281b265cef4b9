package io.ticketing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** An exchange whose code blocks until its answer or an interrupt. */
final class ThreadExchange implements Exchange {
    private final Callable<Answer> code;
    private final Supplier<Optional<Duration>> sinceWrite;
    private Future<Answer> result;

    ThreadExchange(Callable<Answer> code, Supplier<Optional<Duration>> sinceWrite) {
        this.code = code;
        this.sinceWrite = sinceWrite;
    }

    @Override
    public Optional<Answer> await(Deadline end) throws InterruptedException {
        if (result == null) {
            result = Transport.THREADS.submit(code);
        }
        try {
            return Optional.of(result.get(end.left().toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (ExecutionException e) {
            return Optional.of(Answer.unknown(e.getCause()));
        }
    }

    @Override
    public Optional<Duration> sinceWrite() {
        return sinceWrite.get();
    }

    @Override
    public void close() {
        if (result != null) {
            result.cancel(true);
        }
    }
}
