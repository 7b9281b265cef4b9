package io.ticketing;

import java.time.Duration;

/**
 * Decides how the locks of failing batches are also sent in small requests, because a proxy can fail or drop large
 * ones without saying why. It begins with one single renewal, so a server that is merely slow gets little extra work.
 *
 * <p>Its user provides the mutual exclusion.
 */
final class SmallRequests {
    static final int MAX_AT_ONCE = 64;

    /** A request has up to this many times the entries of the largest one that was answered. */
    private static final int GROWTH = 4;

    final Backlog backlog = new Backlog(renewed -> { });

    private int running;
    private int allowed = 1;
    private int largestAnswered;
    /** A request that was larger than all answered ones has failed. */
    private boolean hasFoundLimit;
    private Duration pause = Duration.ZERO;
    private Deadline nextStart = Deadline.now();

    /** Reports whether no lock of a failing batch is left. */
    boolean isOver() {
        return running == 0 && backlog.isEmpty();
    }

    /** Returns the time until another request may start. It is endless while that depends on an answer. */
    Duration untilNext() {
        return running >= allowed || backlog.isEmpty() ? Deadline.FOREVER : nextStart.left();
    }

    /** Returns the most entries that the next request may have. */
    int nextSize() {
        return Math.max(1, hasFoundLimit ? largestAnswered : GROWTH * largestAnswered);
    }

    /**
     * Queues a lock again whose request with this many entries was rejected. A proxy may object to one key, which must
     * not cost the others their leases. So they go on in smaller requests, and one that was rejected alone goes last.
     */
    void addRejected(Grant grant, int size) {
        if (size == 1) {
            backlog.addLast(grant);
        } else {
            backlog.add(grant, (size + GROWTH - 1) / GROWTH);
        }
    }

    void noteStart() {
        running++;
    }

    /** Takes note of the end of a request with this many entries. It is complete if none of them needs a retry. */
    void noteEnd(int size, Renewal.Result result, boolean isComplete) {
        running--;
        if (result == Renewal.Result.ANSWERED) {
            allowed = Math.min(allowed + 1, MAX_AT_ONCE);
            largestAnswered = Math.max(largestAnswered, size);
        } else {
            allowed = Math.max(allowed / 2, 1);
            hasFoundLimit |= result != Renewal.Result.UNAVAILABLE && size > Math.max(largestAnswered, 1);
        }

        if (result == Renewal.Result.ANSWERED && isComplete) {
            pause = Duration.ZERO;
        } else {
            pause = Renewer.longer(pause);
            nextStart = Deadline.after(Attempts.withJitter(pause));
        }
    }
}
