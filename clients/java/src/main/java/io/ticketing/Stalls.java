package io.ticketing;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * The times at which the process stood still, as far as a late timer shows them. They only explain a loss, and never
 * change what the client does. Times are milliseconds of the wall clock, which also counts while the machine sleeps.
 */
final class Stalls {
    /** The time of a timer that isn't set. */
    static final long NEVER = Long.MAX_VALUE;

    /** A timer can be this late in a healthy process. */
    private static final long USUAL_DELAY = 20;
    private static final int MAX_REMEMBERED = 1024;

    private final LongSupplier clock;
    private final Deque<Stall> stalls = new ArrayDeque<>();
    private long expected = NEVER;

    /**
     * The stalls within a time.
     *
     * @param total how much of that time they cover
     * @param longest the whole length of the longest one
     */
    record Sum(long total, long longest) {
    }

    private record Stall(long from, long to) {
    }

    Stalls(LongSupplier clock) {
        this.clock = clock;
    }

    /** Takes note that the process runs now, and of when its timer should run next. */
    synchronized void expect(long next) {
        noteLateness();
        expected = Math.max(next, clock.getAsLong());
    }

    /** Includes a stall that has just ended, because the application can notice a loss before the timer runs. */
    synchronized Sum between(long from, long to) {
        noteLateness();
        long total = 0;
        long longest = 0;
        for (Stall stall : stalls) {
            long overlap = Math.min(stall.to(), to) - Math.max(stall.from(), from);
            if (overlap > 0) {
                total += overlap;
                longest = Math.max(longest, stall.to() - stall.from());
            }
        }
        return new Sum(total, longest);
    }

    private void noteLateness() {
        long now = clock.getAsLong();
        if (now - USUAL_DELAY <= expected) {
            return;
        }
        if (stalls.size() == MAX_REMEMBERED) {
            stalls.removeFirst();
        }
        stalls.addLast(new Stall(expected, now));
        expected = now;
    }
}
