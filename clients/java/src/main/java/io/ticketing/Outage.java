package io.ticketing;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a client's calls wait for one paced probe while no node serves. An outage begins when all URLs have failed in a
 * row, and ends with any other result of a request or probe.
 *
 * <p>Its monitor guards all changes. Calls wait on latches, which don't pin a virtual thread's carrier.
 */
final class Outage {
    /** A single URL can be a load balancer, whose next connection may reach a working node. */
    static final int FAILURES_OF_ONE_URL = 3;

    /** Longer than a usual failover. Until then, the probe has its shortest pause. */
    private static final Duration YOUNG = Duration.ofSeconds(2);
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(100);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    /** Later, the outage's age is this many times the pause. */
    private static final int AGE_PER_PAUSE = 10;
    /** For this time, what a node has said stays the reason, because it explains more than another node's absence. */
    private static final Duration ANSWER_MEMORY = Duration.ofSeconds(2);

    private final Probe probe;
    private final Set<String> failedAddresses = new HashSet<>();
    /** The failures in a row, up to what matters. Requests that were under way together count once. */
    private volatile int failures;
    private Deadline lastCounted;
    /** Null unless the client is in an outage. */
    private volatile Deadline began;
    private volatile Answer reason;
    private Deadline reasonTime;
    private CountDownLatch ended = new CountDownLatch(0);
    /** Opens when the next probe has ended, or the outage. */
    private CountDownLatch probed = new CountDownLatch(0);
    private Deadline nextProbe = Deadline.now();
    private int waiters;
    private boolean isProbing;

    /** Asks all addresses whether they serve, and reports the results to this class. */
    interface Probe {
        void run() throws InterruptedException;
    }

    Outage(Probe probe) {
        this.probe = probe;
    }

    boolean isOn() {
        return began != null;
    }

    /** Takes note that a request or probe has found no node that serves. The list has all of the client's addresses. */
    synchronized void noteFailure(List<String> all, String address, Answer answer, Deadline sent) {
        noteReason(answer);
        failedAddresses.add(address);
        if (failures == 0 || lastCounted.isBefore(sent)) {
            failures = Math.min(failures + 1, FAILURES_OF_ONE_URL);
            lastCounted = Deadline.now();
        }
        boolean haveAllFailed = all.size() > 1 ? failedAddresses.containsAll(all) : failures == FAILURES_OF_ONE_URL;
        if (haveAllFailed && !isOn()) {
            began = Deadline.now();
            ended = new CountDownLatch(1);
            probed = new CountDownLatch(1);
            nextProbe = Deadline.after(pause());
        }
    }

    /** Takes note of an answer that is no failure of a node. It needs no monitor while all is well. */
    void noteAnswer() {
        if (failures > 0) {
            end();
        }
    }

    /** Returns the time between two probes of an address. It is random, so that clients don't probe in step. */
    Duration pause() {
        Deadline since = began;
        return Attempts.withJitter(longestPauseAt(since == null ? Duration.ZERO : since.elapsed()));
    }

    static Duration longestPauseAt(Duration age) {
        return age.compareTo(YOUNG) < 0 ? SHORTEST_PAUSE : Deadline.min(age.dividedBy(AGE_PER_PAUSE), LONGEST_PAUSE);
    }

    /** Returns why no node serves, or nothing outside an outage. */
    Optional<Answer> reason() {
        return isOn() ? Optional.of(reason) : Optional.empty();
    }

    /** Waits until the next probe has ended or the outage is over, for up to a time. */
    void awaitProbe(Duration limit) throws InterruptedException {
        await(false, limit);
    }

    /** Waits until the outage is over, for up to a time. */
    void awaitEnd(Duration limit) throws InterruptedException {
        await(true, limit);
    }

    private void await(boolean untilEnd, Duration limit) throws InterruptedException {
        try {
            CountDownLatch event = join(untilEnd);
            event.await(limit.toNanos(), TimeUnit.NANOSECONDS);
        } finally {
            leave();
        }
    }

    private synchronized CountDownLatch join(boolean untilEnd) {
        waiters++;
        startProbing();
        return untilEnd ? ended : probed;
    }

    private synchronized void leave() {
        waiters--;
    }

    private void startProbing() {
        if (isWanted() && !isProbing) {
            Transport.THREADS.execute(this::probeWhileWanted);
            isProbing = true;
        }
    }

    private void probeWhileWanted() {
        try {
            while (awaitNextProbe()) {
                probe.run();
                finishProbe();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            stopProbing();
        }
    }

    /** Returns false if no call needs another probe. */
    private synchronized boolean awaitNextProbe() throws InterruptedException {
        while (isOn() && !nextProbe.passed()) {
            TimeUnit.NANOSECONDS.timedWait(this, nextProbe.left().toNanos());
        }
        return isWanted();
    }

    private boolean isWanted() {
        return isOn() && waiters > 0;
    }

    private synchronized void finishProbe() {
        nextProbe = Deadline.after(pause());
        if (isOn()) {
            probed.countDown();
            probed = new CountDownLatch(1);
        }
    }

    /** A call may have joined at the last moment. */
    private synchronized void stopProbing() {
        isProbing = false;
        startProbing();
    }

    private void noteReason(Answer failure) {
        boolean hasRecentAnswer =
                failures > 0 && reason.kind() == Answer.Kind.SERVER && !reasonTime.plus(ANSWER_MEMORY).passed();
        if (!hasRecentAnswer || failure.kind() == Answer.Kind.SERVER) {
            reason = failure;
            reasonTime = Deadline.now();
        }
    }

    private synchronized void end() {
        failures = 0;
        failedAddresses.clear();
        began = null;
        ended.countDown();
        probed.countDown();
        notifyAll();
    }
}
