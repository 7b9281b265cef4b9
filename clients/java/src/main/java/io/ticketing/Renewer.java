package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Renews all locks of a client, with as few requests as it can. The lease that ends first goes first. Each request is a
 * {@link Renewal}, and borrows a thread until its answer. No code of the application runs here.
 *
 * <p>Its monitor guards all state, and is never held during a request.
 */
final class Renewer {
    /** The limit of overdue requests that still listen for their answers. A slow server answers the oldest first. */
    static final int MAX_OVERDUE = 64;

    /** How early a lock joins a batch, as a share of its interval. With more than half, all locks fall into step. */
    private static final double BATCH_LEAD = 2.0 / 3;
    /** The same for single renewals, where it only saves checks of the {@link Keeper}. */
    private static final double SINGLE_LEAD = 1.0 / 20;
    /** The renewer is behind if a single renewal has waited for its turn for this share of its interval. */
    private static final double MAX_LAG = 1.0 / 4;

    private final Transport transport;
    private final Consumer<Duration> checkWithin;
    private final Batching batching = new Batching();
    private final Concurrency concurrency = new Concurrency();
    private final Semaphore overdue = new Semaphore(MAX_OVERDUE);
    /** Has at most one entry for each grant. */
    private final Queue<Waiting> queue = new PriorityQueue<>();
    private int requests;
    private int locks;
    /** The time that a request gets for its answer. It doubles with each silence, until a server decides. */
    private Duration silence = Attempts.FIRST_SILENCE;
    /** The longest pause before a retry. It is zero unless the latest request has failed. */
    private Duration pause = Duration.ZERO;
    private Deadline lastStart = Deadline.now();
    private volatile boolean hasConnections;
    private volatile boolean isBehind;

    private record Waiting(Deadline leaseEnd, Grant grant) implements Comparable<Waiting> {
        @Override
        public int compareTo(Waiting other) {
            return Long.signum(leaseEnd.nanos() - other.leaseEnd.nanos());
        }
    }

    /** The consumer asks the {@link Keeper} for a check within a time. */
    Renewer(Transport transport, Consumer<Duration> checkWithin) {
        this.transport = transport;
        this.checkWithin = checkWithin;
    }

    /** Queues those of the client's grants that are due or nearly due. */
    synchronized void add(Collection<Grant> grants) {
        locks = grants.size();
        double lead = batching.isOn() ? BATCH_LEAD : SINGLE_LEAD;
        for (Grant grant : grants) {
            boolean hasBegun = grant.lease.beginRenewal(lead);
            if (hasBegun) {
                enqueue(grant);
            }
        }
    }

    /** Starts requests for the queued grants. While requests fail, it starts only two in each pause. */
    synchronized void dispatch() {
        startRequests();
        isBehind = !queue.isEmpty() && !batching.isOn() && queue.element().grant().lease.isLate(MAX_LAG);
    }

    /** Reports whether single renewals don't keep up with the locks. Batches always do. */
    boolean isBehind() {
        return isBehind;
    }

    private void startRequests() {
        while (!queue.isEmpty() && requests < concurrency.limit(locks, queue.size() + requests)) {
            Deadline nextStart = lastStart.plus(Duration.ofNanos(pause.toNanos() / 2));
            if (!nextStart.passed()) {
                checkWithin.accept(nextStart.left());
                return;
            }
            List<Grant> grants = take(batching.nextSize());
            if (grants.isEmpty()) {
                return;
            }
            Duration minTimeout = batching.isOn() ? Duration.ZERO : concurrency.slowTime().multipliedBy(2);
            Renewal renewal = new Renewal(transport, grants, silence, minTimeout, !pause.isZero());
            try {
                Transport.THREADS.execute(() -> run(renewal));
            } catch (OutOfMemoryError e) { // the system has no thread, so the keeper's next check tries again
                grants.forEach(this::enqueue);
                return;
            }
            requests++;
            lastStart = Deadline.now();
            hasConnections = true;
        }
    }

    /** Lets other requests have the renewals' connections, because the client holds no lock any more. */
    void rest() {
        if (hasConnections) {
            hasConnections = false;
            transport.shareRenewalConnections();
        }
    }

    private void enqueue(Grant grant) {
        queue.add(new Waiting(grant.lease.end(), grant));
    }

    /** Returns the most urgent grants, and forgets those that have ended. */
    private List<Grant> take(int limit) {
        List<Grant> grants = new ArrayList<>();
        while (!queue.isEmpty() && grants.size() < limit) {
            Grant grant = queue.remove().grant();
            if (!grant.timeLeft().isZero()) {
                grants.add(grant);
            }
        }
        return grants;
    }

    private synchronized void putBack(List<Grant> grants) {
        grants.forEach(this::enqueue);
        dispatch();
    }

    private void run(Renewal renewal) {
        try (renewal) {
            Answer answer = Answer.unknown("the renewal has failed in this process");
            try {
                answer = renewal.send(this::putBack);
            } finally {
                finish(renewal, answer);
            }
            if (answer.kind() == Answer.Kind.SILENCE) {
                listen(renewal);
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            Transport.logLater(Level.ERROR, "a renewal failed", e);
        }
    }

    /** Waits for the answer to an overdue request, while its locks are sent again. */
    private void listen(Renewal renewal) throws InterruptedException {
        boolean hasRoom = overdue.tryAcquire();
        if (!hasRoom) {
            return;
        }
        try {
            renewal.awaitLateAnswer().ifPresent(answer -> noteLateAnswer(renewal, answer));
        } finally {
            overdue.release();
        }
    }

    private synchronized void noteLateAnswer(Renewal renewal, Answer answer) {
        if (!answer.isNodeFailure()) {
            learn(renewal, answer);
        }
        checkWithin.accept(renewal.untilEvent());
        dispatch();
    }

    private synchronized void finish(Renewal renewal, Answer answer) {
        requests--;
        learn(renewal, answer);
        if (answer.is(Answer.BATCH_REFUSED)) {
            putBack(renewal.grants());
            return;
        }

        // If the request has worked, only a lock that was rejected needs a retry.
        Duration untilRetry = pause.isZero() ? Attempts.URGENT : Attempts.withJitter(pause);
        renewal.grants().forEach(grant -> grant.lease.endRenewal(untilRetry));
        checkWithin.accept(renewal.untilEvent());
        dispatch();
    }

    private void learn(Renewal renewal, Answer answer) {
        if (renewal.grants().isEmpty()) { // all had ended, so nothing was sent
            return;
        }
        if (renewal.isBatch()) {
            batching.noteBatch(answer, renewal.began(), renewal.wasWritten());
        } else {
            batching.noteSingle(answer, renewal.began());
        }

        if (answer.kind() == Answer.Kind.SILENCE) {
            silence = Deadline.max(silence, Attempts.doubled(renewal.silence()));
        } else if (answer.isDecision()) {
            silence = Attempts.FIRST_SILENCE;
        }
        if (answer.is(Answer.OK)) {
            concurrency.noteAnswer(answer.sent().elapsed(), renewal.grants().get(0).hold.terms.lease());
        }
        Duration longer = Deadline.min(Deadline.max(pause.plus(pause), Attempts.FIRST_PAUSE), Attempts.URGENT);
        pause = answer.isTemporary() ? longer : Duration.ZERO;
    }
}
