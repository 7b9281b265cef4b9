package io.ticketing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;

/** One request and its answer. Nothing is sent before the first {@link #await}. One thread uses it at a time. */
interface Exchange extends AutoCloseable {
    /** Returns the answer, or nothing at the deadline. In that case, another call continues the exchange. */
    Optional<Answer> await(Deadline end) throws InterruptedException;

    /** Reports whether it is certain that no byte of the request has been sent so far. */
    default boolean isUnsent() {
        return false;
    }

    /** Returns the time since the request was written, or nothing before that. Any thread may call it. */
    default Optional<Duration> sinceWrite() {
        return Optional.of(Deadline.FOREVER);
    }

    /** Abandons the request if it has no answer. */
    @Override
    void close();

    /** Returns this exchange with another answer. */
    default Exchange map(UnaryOperator<Answer> change) {
        Exchange inner = this;
        return new Exchange() {
            @Override
            public Optional<Answer> await(Deadline end) throws InterruptedException {
                return inner.await(end).map(change);
            }

            @Override
            public boolean isUnsent() {
                return inner.isUnsent();
            }

            @Override
            public Optional<Duration> sinceWrite() {
                return inner.sinceWrite();
            }

            @Override
            public void close() {
                inner.close();
            }
        };
    }

    /** Runs code in a thread of its own, because only an interrupt can end it. */
    static Exchange inThread(Callable<Answer> code) {
        return new ThreadExchange(code, () -> Optional.of(Deadline.FOREVER));
    }

    /** Returns this exchange in a thread of its own, for steps that can block beyond a deadline. */
    default Exchange inOwnThread() {
        return new ThreadExchange(() -> Exchanges.once(this, Deadline.FOREVER), this::sinceWrite);
    }
}
