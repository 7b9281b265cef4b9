package io.ticketing;

import java.time.Duration;

/**
 * One moment on two clocks. Java's monotonic clock can stand still while the machine sleeps, so a lease also ends
 * by the wall clock. A change of that clock never prolongs it.
 */
record Deadline(long nanos, long wallMillis) {
    /** Longer than any process lives, and short enough for nanoseconds. */
    static final Duration FOREVER = Duration.ofDays(36_500);

    static Deadline now() {
        return new Deadline(System.nanoTime(), System.currentTimeMillis());
    }

    static Deadline after(Duration time) {
        return now().plus(time);
    }

    Deadline plus(Duration time) {
        Duration bounded = min(time, FOREVER);
        return new Deadline(nanos + bounded.toNanos(), wallMillis + bounded.toMillis());
    }

    /** Returns the time until this moment on the monotonic clock, or zero. */
    Duration left() {
        return Duration.ofNanos(Math.max(0, nanos - System.nanoTime()));
    }

    /** Returns the time until the first of the clocks reaches this moment, or zero. */
    Duration leaseLeft() {
        return min(left(), Duration.ofMillis(Math.max(0, wallMillis - System.currentTimeMillis())));
    }

    /** Returns the time since this moment on the monotonic clock. */
    Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }

    boolean passed() {
        return nanos - System.nanoTime() <= 0;
    }

    boolean isBefore(Deadline other) {
        return nanos - other.nanos < 0;
    }

    static Deadline earlier(Deadline a, Deadline b) {
        return a.isBefore(b) ? a : b;
    }

    static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    static Duration max(Duration a, Duration b) {
        return a.compareTo(b) > 0 ? a : b;
    }
}
