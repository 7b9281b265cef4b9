package io.ticketing;

import java.util.Objects;
import java.util.stream.Stream;

/** Walks the causes of an exception. */
final class Causes {
    /** Causes can form a cycle. */
    private static final int MAX_DEPTH = 32;

    private Causes() {
    }

    /** Returns the exception and then its causes. */
    static Stream<Throwable> of(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_DEPTH);
    }
}
