package io.ticketing;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/** One request and its answer. Nothing is sent before the first {@link #await}. One thread uses it at a time. */
interface Exchange extends AutoCloseable {
    /** Returns the answer, or nothing at the deadline. In that case, another call continues the exchange. */
    Optional<Answer> await(Deadline end) throws InterruptedException;

    /** Abandons the request if it has no answer. */
    @Override
    void close();

    /** Returns this exchange with another answer. */
    default Exchange map(UnaryOperator<Answer> change) {
        return new Mapped(this, change);
    }

    /** Runs code in a thread of its own, because only an interrupt can end it. */
    static Exchange inThread(Callable<Answer> code) {
        return new InThread(code);
    }

    /** See {@link #map}. */
    record Mapped(Exchange inner, UnaryOperator<Answer> change) implements Exchange {
        @Override
        public Optional<Answer> await(Deadline end) throws InterruptedException {
            return inner.await(end).map(change);
        }

        @Override
        public void close() {
            inner.close();
        }
    }

    /** See {@link #inThread}. */
    final class InThread implements Exchange {
        private final Callable<Answer> code;
        private Future<Answer> result;

        private InThread(Callable<Answer> code) {
            this.code = code;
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
        public void close() {
            if (result != null) {
                result.cancel(true);
            }
        }
    }
}
