package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Renews all locks of a client, with as few requests as it can, by the rules of docs/internals/CLIENT.md. Each request
 * is a {@link Renewal}, and borrows a thread until its answer. No code of the application runs here.
 *
 * <p>Its monitor guards all state, and is never held during a request.
 */
final class Renewer {
    /** The status of a rate limit, which smaller requests would only reach sooner. */
    private static final int TOO_MANY_REQUESTS = 429;
    /** The limit of overdue requests that still listen for their answers. */
    static final int MAX_OVERDUE = 64;
    /** The limit of a batch's unanswered copies. */
    static final int MAX_COPIES = 3;

    /** The limit of different batches under way. It matters only if a proxy forces them to be tiny. */
    private static final int MAX_BATCHES = 64;
    /** How early a lock joins a batch, as a share of its interval. With more than half, all locks fall into step. */
    private static final double LEAD = 2.0 / 3;
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(250);
    /** How long batches keep the size that halving has found. */
    private static final Duration HALVED_TIME = Duration.ofMinutes(1);

    private final Transport transport;
    private final Consumer<Duration> checkWithin;
    private final Backlog backlog = new Backlog(this::skip);
    /** The requests that have neither ended nor timed out. It can be read without the monitor. */
    private final Set<Renewal> underWay = ConcurrentHashMap.newKeySet();
    private final List<Renewal> overdue = new ArrayList<>();
    /** Null while no batch is failing. */
    private SmallRequests small;
    private int batches;
    private int halvedSize;
    private Deadline halvedUntil = Deadline.now();
    /** The time that a batch gets for its answer. It doubles with each silence, until a server decides. */
    private Duration silence = Attempts.FIRST_SILENCE;
    /** The longest pause before a retry. It is zero unless the latest batch has failed. */
    private Duration pause = Duration.ZERO;
    private Deadline lastStart = Deadline.now();
    /** Why the latest batch has failed, or null if it was answered. */
    private Answer failure;
    private boolean hasWarned;
    private volatile boolean hasConnections;

    /** The consumer asks the {@link Keeper} for a check within a time. */
    Renewer(Transport transport, Consumer<Duration> checkWithin) {
        this.transport = transport;
        this.checkWithin = checkWithin;
    }

    /** Returns the pause that follows another failure. */
    static Duration longer(Duration pause) {
        return Deadline.min(Deadline.max(pause.plus(pause), Attempts.FIRST_PAUSE), LONGEST_PAUSE);
    }

    /** Queues those of the client's grants that are nearly due, if one is due, and those whose batches keep failing. */
    synchronized void add(Collection<Grant> grants) {
        boolean isAnyDue = false;
        for (Grant grant : grants) {
            isAnyDue |= grant.lease.untilRenewal().isZero();
            boolean needsSmallRequest = grant.lease.beginSmallRequests();
            if (needsSmallRequest) {
                small = small == null ? new SmallRequests() : small;
                small.backlog.add(grant);
            }
        }
        if (!isAnyDue) {
            return;
        }
        for (Grant grant : grants) {
            boolean hasBegun = grant.lease.beginRenewal(LEAD);
            if (hasBegun) {
                backlog.add(grant);
            }
        }
    }

    /** Starts requests for the queued grants. */
    synchronized void dispatch() {
        startBatches();
        if (small != null && small.isOver()) {
            small = null;
            pause = Duration.ZERO;
        }
        if (small != null) {
            startSmallRequests();
        }
    }

    /** See {@link Renewal#isLate}. */
    boolean isLate() {
        for (Renewal renewal : underWay) {
            if (renewal.isLate()) {
                return true;
            }
        }
        return false;
    }

    /** Lets other requests have the renewals' connections, because the client holds no lock any more. */
    void rest() {
        if (hasConnections) {
            hasConnections = false;
            transport.shareRenewalConnections();
        }
    }

    /** While batches fail, it starts only two in each pause. */
    private void startBatches() {
        while (batches < MAX_BATCHES && !backlog.isEmpty()) {
            Deadline nextStart = lastStart.plus(Duration.ofNanos(pause.toNanos() / 2));
            if (!nextStart.passed()) {
                checkWithin.accept(nextStart.left());
                return;
            }
            boolean hasStarted = start(new Renewal(transport, backlog.take(batchSize()), silence, false));
            if (!hasStarted) {
                return;
            }
            batches++;
            lastStart = Deadline.now();
        }
    }

    private void startSmallRequests() {
        while (small.untilNext().isZero()) {
            List<Grant> grants = small.backlog.take(Math.min(small.nextSize(), batchSize()));
            boolean hasStarted = start(new Renewal(transport, grants, Attempts.FIRST_SILENCE, true));
            if (!hasStarted) {
                return;
            }
            small.noteStart();
        }
        checkWithin.accept(small.untilNext());
    }

    private int batchSize() {
        return halvedUntil.passed() ? Batch.MAX_ENTRIES : halvedSize;
    }

    private boolean start(Renewal renewal) {
        if (!renewal.isSmall && renewal.isBatch()) {
            checkWithin.accept(renewal.planSmallRequests());
        }
        underWay.add(renewal);
        try {
            Transport.THREADS.execute(() -> run(renewal));
        } catch (OutOfMemoryError e) { // the system has no thread, so the keeper's next check tries again
            underWay.remove(renewal);
            renewal.grants().forEach(backlogOf(renewal)::add);
            return false;
        }
        hasConnections = true;
        return true;
    }

    private Backlog backlogOf(Renewal renewal) {
        return renewal.isSmall ? small.backlog : backlog;
    }

    /** Takes note that a queued grant needs no batch any more. */
    private void skip(Grant grant) {
        grant.lease.endRenewal(Duration.ZERO);
        checkWithin.accept(grant.lease.untilRenewal());
    }

    private synchronized void putBack(Renewal renewal, List<Grant> grants) {
        grants.forEach(backlogOf(renewal)::add);
        dispatch();
    }

    private void run(Renewal renewal) {
        try (renewal) {
            Answer answer = Answer.unknown("the renewal has failed in this process");
            boolean staysOpen;
            try {
                answer = renewal.send(surplus -> putBack(renewal, surplus));
            } finally {
                staysOpen = finish(renewal, answer);
            }
            if (staysOpen) {
                listen(renewal);
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            Transport.logLater(Level.ERROR, "a renewal failed", e);
        }
    }

    /** Waits for the answer to an overdue request, while its locks are sent again. */
    private void listen(Renewal renewal) throws InterruptedException {
        try {
            renewal.awaitLateAnswer().ifPresent(answer -> noteLateAnswer(renewal, answer));
        } finally {
            forgetOverdue(renewal);
        }
    }

    /** The newest copy makes room for the next one, because a slow server answers the oldest first. */
    private boolean admitOverdue(Renewal renewal) {
        long copies = 1 + overdue.stream().filter(renewal::isCopyOf).count();
        boolean hasRoom = copies < MAX_COPIES && overdue.size() < MAX_OVERDUE;
        if (hasRoom) {
            overdue.add(renewal);
        }
        return hasRoom;
    }

    private synchronized void forgetOverdue(Renewal renewal) {
        overdue.remove(renewal);
    }

    private synchronized void noteLateAnswer(Renewal renewal, Answer answer) {
        if (answer.isDecision()) {
            silence = Attempts.FIRST_SILENCE;
        }
        if (!renewal.isSmall && !answer.isNodeFailure()) {
            learn(renewal, answer);
        }
        checkWithin.accept(renewal.untilEvent());
        dispatch();
    }

    /**
     * Returns true if the request is overdue and stays open. That is decided in the same step that sends its copy, so
     * the copy can't take its place.
     */
    private synchronized boolean finish(Renewal renewal, Answer answer) {
        underWay.remove(renewal);
        if (answer.isDecision()) {
            silence = Attempts.FIRST_SILENCE;
        }
        if (renewal.isSmall) {
            finishSmallRequest(renewal, answer);
        } else {
            finishBatch(renewal, answer);
        }
        checkWithin.accept(renewal.untilEvent());
        dispatch();
        return answer.kind() == Answer.Kind.SILENCE && admitOverdue(renewal);
    }

    private void finishSmallRequest(Renewal renewal, Answer answer) {
        boolean isRateLimited = answer.status() == TOO_MANY_REQUESTS;
        Renewal.Result result = isRateLimited ? Renewal.Result.UNAVAILABLE : renewal.resultOf(answer);
        List<Grant> left = renewal.unrenewed();
        int size = renewal.grants().size();
        boolean ignoresKeys = isRateLimited || answer.is("no_leader") || answer.is("unauthorized");
        boolean isError = answer.status() != 0 && !answer.hasResults() && !ignoresKeys;
        boolean isRejected = isError || result == Renewal.Result.FAILED;
        for (Grant grant : left) {
            boolean losesTurn = result == Renewal.Result.OVERDUE && small.backlog.wasAddedLast(grant);
            if (isRejected || losesTurn) {
                small.addRejected(grant, size);
            } else {
                small.backlog.add(grant);
            }
        }
        small.noteEnd(size, result, left.isEmpty());
        if (result == Renewal.Result.ANSWERED) {
            warnOnce();
        }
    }

    private void finishBatch(Renewal renewal, Answer answer) {
        batches--;
        learn(renewal, answer);
        if (renewal.isTooLarge(answer)) {
            renewal.grants().forEach(backlog::add);
            return;
        }
        boolean isFullSuccess = renewal.isBatch() && renewal.isFirstAttempt && failure == null;
        if (isFullSuccess && small == null && halvedUntil.passed()) {
            hasWarned = false;
        }

        // If the request has worked, only a lock that was rejected needs a retry.
        Duration untilRetry = pause.isZero() ? Attempts.URGENT : Attempts.withJitter(pause);
        renewal.grants().forEach(grant -> grant.lease.endRenewal(untilRetry));
    }

    /** Learns from the answer to a batch or a lone renewal, or from its silence. */
    private void learn(Renewal renewal, Answer answer) {
        if (renewal.grants().isEmpty()) { // all had ended, so nothing was sent
            return;
        }
        Renewal.Result result = renewal.resultOf(answer);
        failure = result == Renewal.Result.ANSWERED ? null : answer;
        if (renewal.isTooLarge(answer)) {
            halvedSize = Math.min(batchSize(), (renewal.grants().size() + 1) / 2);
            halvedUntil = Deadline.after(HALVED_TIME);
            warnOnce();
            return;
        }
        if (renewal.isBatch()) {
            renewal.noteInLeases(result);
        }
        if (answer.kind() == Answer.Kind.SILENCE) {
            silence = Deadline.max(silence, Attempts.doubled(renewal.silence));
        }
        pause = failure == null ? Duration.ZERO : longer(pause);
    }

    private void warnOnce() {
        if (!hasWarned) {
            hasWarned = true;
            Transport.warnLater("renewing locks in smaller requests, because a batch has failed; if this repeats, "
                    + "check that your proxy accepts bodies of 512 KiB: " + (failure == null ? "no answer" : failure));
        }
    }
}
