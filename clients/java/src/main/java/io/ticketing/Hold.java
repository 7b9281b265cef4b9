package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The grants of one acquire, which are renewed and end together. Its monitor guards all state. The application's
 * listeners run under it, so the renewer and the keeper's checks never take it.
 */
final class Hold {
    private static final String ENDED_BY_SERVER = "the server has ended the lock";

    /** How often the leases are checked against the wall clock. Timers don't count while the machine sleeps. */
    static final Duration CHECK_TIME = Timer.TICK;

    private static final Set<Hold> ALL = ConcurrentHashMap.newKeySet();
    private static final Duration RELEASE_TIME = Duration.ofSeconds(10);
    /** The time to record a success. It can exceed the lease, which stands still while a cluster has no leader. */
    private static final Duration REPORT_TIME = Duration.ofSeconds(30);

    final Locks locks;
    final Terms terms;
    final Owner owner;
    final Source source;
    /** The hold stands for another program in a test, and so belongs to none of this program's transactions. */
    volatile boolean isSimulated;

    private final List<Grant> grants = new CopyOnWriteArrayList<>();
    private final List<Runnable> lossListeners = new ArrayList<>();
    private final List<Runnable> endListeners = new ArrayList<>();
    /** Opens when the work must end. Before Java 24, a wait on the monitor would pin a virtual thread's carrier. */
    private final CountDownLatch ended = new CountDownLatch(1);
    /** When the work began, or null before that. */
    private Deadline began;
    private volatile Deadline maximum = Deadline.after(Deadline.FOREVER);
    /** Why the lock is lost, or null. It never comes back. */
    private volatile Loss loss;
    /** An operator's request, or null. It ends the work, but neither the lock nor its renewals. */
    private volatile Stop stop;
    /** The work has ended, so a request to stop comes too late. */
    private boolean isWorkOver;
    /** The caller has left. That ends the work as a stop does, and the lock stays held until the work has ended. */
    private boolean isLeft;
    private volatile boolean closed;
    /** The hold has closed without ending its grants, which now belong to another one. */
    private volatile boolean isPassedOn;
    /** The failure of the work, for the release. It is null without keepOutput. */
    private volatile String output;

    /** The cause is null if the client can't tell the server more than that knows. */
    private record Loss(String key, String reason, boolean isTimeout, LossCause cause) {
        /** Returns the loss of a grant that the server no longer has. */
        static Loss revoked(String key, Answer answer) {
            String reason = ENDED_BY_SERVER;
            if (answer.isLost()) {
                reason = "the server has lost its data, or was restored or replaced, and no longer knows this grant";
            } else if (answer.flag("forced")) {
                reason = "an admin released the lock";
            } else if (answer.flag("grace_period")) {
                reason = "the server ended the lock because it began a grace period after a crash";
            }
            return new Loss(key, reason, false, null);
        }

        /** Reports whether a grant itself is lost, and not only another one of the hold. */
        boolean includes(Grant grant) {
            return isTimeout || key.equals(grant.key()) || grant.lease.usable().isZero();
        }

        TicketingException exception(Throwable cause) {
            return new TicketingException("hold", key, "lost",
                    reason + "; another holder may have worked at the same time", cause);
        }
    }

    Hold(Locks locks, Terms terms, Owner owner, Source source) {
        this.locks = locks;
        this.terms = terms;
        this.owner = owner;
        this.source = source;
    }

    /** Returns the holds of this process that have a grant and have not ended. */
    static Set<Hold> all() {
        return ALL;
    }

    /** Starts to renew another key. */
    synchronized void add(Claim claim, Answer answer) {
        Grant grant = new Grant(this, claim, answer);
        grants.add(grant);
        ALL.add(this);
        noteStop(grant, answer);
        locks.keeper.add(grant);
    }

    /** Starts to count the maximum. Returns false if a key is lost already, and throws after a stop. */
    synchronized boolean begin() {
        if (stop != null) {
            throw stop.exception(null);
        }
        if (!isHeld()) {
            return false;
        }
        began = Deadline.now();
        maximum = began.plus(terms.maximum());
        locks.keeper.checkWithin(terms.maximum());
        if (terms.isJob()) {
            Exit.add(new RunningJob(this));
        }
        return true;
    }

    /** Closes this hold, and moves its grants to a new one. Returns false if the work had to end. */
    synchronized boolean passTo(Hold next) {
        if (!mayWork()) {
            return false;
        }
        next.grants.addAll(grants);
        ALL.add(next);
        grants.forEach(grant -> grant.hold = next);
        isPassedOn = true;
        markClosed();
        return true;
    }

    List<Grant> grants() {
        return grants;
    }

    Grant grant(String key) {
        return grants.stream().filter(grant -> grant.key().equals(key)).findFirst().orElseThrow(
                () -> new IllegalArgumentException("this lock has the keys " + terms.keys() + ", not " + key));
    }

    /** Reports whether a grant has arrived late, and has not been renewed yet. */
    boolean isStale() {
        for (Grant grant : grants) {
            if (grant.lease.isStale()) {
                return true;
            }
        }
        return false;
    }

    synchronized boolean isHeld() {
        if (closed || loss != null) {
            return false;
        }
        for (Grant grant : grants) {
            if (grant.lease.usable().isZero() && !hasMaximumEndedFirst(grant.lease)) {
                lose(lossOf(grant));
                return false;
            }
        }
        if (maximum.passed()) {
            long held = TimeUnit.NANOSECONDS.toMillis(maximum.nanos() - began.nanos());
            lose(new Loss(terms.keys().get(0), "its maximum time is over", true, new LossCause("maximum", held)));
        }
        return loss == null;
    }

    /** After a pause of the process, both can be over. */
    private boolean hasMaximumEndedFirst(Lease lease) {
        return maximum.passed() && maximum.isBefore(lease.end()) && lease.revocation().isEmpty();
    }

    private Loss lossOf(Grant grant) {
        Lease lease = grant.lease;
        Optional<Answer> revocation = lease.revocation();
        if (revocation.isPresent()) {
            return Loss.revoked(grant.key(), revocation.get());
        }
        LossCause cause = lease.causeOfExpiry(locks.keeper.stalls);
        return new Loss(grant.key(), lease.whyExpired(cause), false, cause);
    }

    synchronized boolean mayWork() {
        return isHeld() && stop == null && !isLeft;
    }

    synchronized Optional<Stop> stop() {
        return Optional.ofNullable(stop);
    }

    /** Signals the work as a loss does. Only the first request counts. */
    synchronized void askToStop(Stop request) {
        if (!mayWork() || isWorkOver) {
            return;
        }
        stop = request;
        Transport.warnLater("hold \"" + request.key() + "\": " + request.describe());
        ended.countDown();
        notifyListeners();
    }

    /** Tells work that has outlasted its caller to end. */
    synchronized void leave() {
        isLeft = true;
        ended.countDown();
        notifyListeners();
    }

    synchronized void endWork() {
        isWorkOver = true;
    }

    void noteFailure(Throwable failure) {
        grants.forEach(Grant::noteThrown);
        if (terms.keepsOutput()) {
            output = Output.of(failure);
        }
    }

    /** Reports whether a loss or an admin's stop has come before the end of the hold. */
    synchronized boolean wasCutShort() {
        return loss != null || stop != null;
    }

    synchronized boolean isTimedOut() {
        return !isHeld() && loss != null && loss.isTimeout();
    }

    synchronized Duration remaining() {
        if (!isHeld()) {
            return Duration.ZERO;
        }
        return grants.stream().map(grant -> grant.lease.usable()).reduce(maximum.left(), Deadline::min);
    }

    /** Returns the exception that says why the work must end. The cause may be null. */
    synchronized TicketingException whyEnded(Throwable cause) {
        if (loss != null) {
            return loss.exception(cause);
        }
        String reason = closed ? "the lock has been released" : "the call that holds the lock was interrupted";
        return stop != null ? stop.exception(cause)
                : new TicketingException("hold", terms.keys().get(0), "closed", reason, cause);
    }

    synchronized String state() {
        if (isHeld()) {
            return stop == null ? "held" : "stopping";
        }
        return loss != null ? "lost" : "closed";
    }

    synchronized void onLost(Runnable action) {
        lossListeners.add(action);
        notifyListeners();
    }

    synchronized void onEnd(Runnable action) {
        endListeners.add(action);
        notifyListeners();
    }

    boolean awaitEnd(Duration time) throws InterruptedException {
        Deadline deadline = Deadline.after(time);
        while (mayWork() && !deadline.passed()) {
            ended.await(Deadline.min(deadline.left(), CHECK_TIME).toNanos(), TimeUnit.NANOSECONDS);
        }
        return !mayWork();
    }

    boolean extend(Duration time) {
        return extend(time, true);
    }

    /** A lease that was cut to the old maximum needs a renewal at once. */
    synchronized boolean extend(Duration time, boolean renewsNow) {
        if (!isHeld()) {
            return false;
        }
        maximum = Deadline.after(time);
        if (renewsNow) {
            grants.forEach(grant -> grant.lease.renewNow());
        }
        locks.keeper.checkWithin(renewsNow ? Duration.ZERO : time);
        return true;
    }

    /** Takes note that the server has ended a grant. */
    synchronized void revoke(String key) {
        lose(new Loss(key, ENDED_BY_SERVER, false, null));
        notifyListeners();
    }

    /** Ends the renewals without a release. Returns false if the hold was closed before. */
    synchronized boolean abandon() {
        isHeld(); // notices a lease that has just expired
        if (!closed && loss != null) { // the keeper may not have called the listeners yet
            notifyListeners();
        }
        if (closed) { // possibly by one of those listeners
            return false;
        }
        if (loss == null) { // otherwise, the keeper still has to report it
            grants.forEach(locks.keeper::remove);
        }
        markClosed();
        return true;
    }

    private void markClosed() {
        closed = true;
        ended.countDown();
        unregister();
        notifyListeners();
    }

    private void unregister() {
        ALL.remove(this);
        if (terms.isJob()) {
            Exit.remove(new RunningJob(this));
        }
    }

    /** Releases all keys. The outcome may be null. */
    void close(Outcome outcome, Duration cooldown) {
        if (!abandon()) {
            return;
        }
        Loss lost = loss(); // after the close, only a release can change it
        // Work that was interrupted while it waited for a task or a process leaves that running.
        boolean wasCutOff = outcome == Outcome.INTERRUPTED || outcome == Outcome.TIMED_OUT;
        if (owner.isCaller() && !wasCutOff) {
            grants.forEach(Grant::noteReturned);
        }
        if (lost != null) {
            grants.stream().filter(lost::includes).forEach(grant -> grant.giveUp(lost.cause()));
            // A lease stands still while a cluster has no leader, so the server may still have the lock.
            Deadline deadline = Deadline.after(RELEASE_TIME);
            Outcome failure = lost.isTimeout() ? Outcome.TIMED_OUT : Outcome.FAILED;
            grants.forEach(grant -> grant.release(failure, output, Duration.ZERO, deadline));
            throw lost.exception(null);
        }

        Optional<Stop> request = stop();
        Outcome ofWork = request.isPresent() ? Outcome.INTERRUPTED : outcome;
        release(isHandOver() ? Outcome.SUCCEEDED : ofWork, cooldown);
        if (request.isPresent()) {
            throw request.get().exception(null);
        }
    }

    /** Reports whether a leader was told to end, by a shutdown or an admin. */
    synchronized boolean isHandOver() {
        return terms.isElection() && (stop != null || isLeft);
    }

    private void release(Outcome outcome, Duration cooldown) {
        boolean mustRecord = outcome == Outcome.SUCCEEDED && terms.mustRecord();
        Deadline deadline = Deadline.after(mustRecord ? REPORT_TIME : RELEASE_TIME);
        List<Release> releases = new ArrayList<>();
        for (Grant grant : grants) {
            releases.add(new Release(grant, outcome, outcome == Outcome.SUCCEEDED ? null : output, cooldown));
        }
        Release.tryTogether(releases, deadline);

        List<TicketingException> failures = new ArrayList<>();
        for (Release release : releases) {
            Answer answer = release.finish(deadline);
            String key = release.grant.key();
            if (release.lacksCooldown(answer)) {
                failures.add(new TicketingException("release", key, "unconfirmed", Release.NO_COOLDOWN));
            }
            if (answer.is(Answer.OK)) {
                continue;
            }
            if (answer.is("not_current")) {
                loss = Loss.revoked(key, answer);
                failures.add(0, loss.exception(null));
            } else if (mustRecord) {
                failures.add(new TicketingException("release", key, "not_recorded",
                        "no server confirmed the success, so the job may run again: " + answer, answer.cause()));
            } else if (!cooldown.isZero()) {
                failures.add(new TicketingException("release", key, "unconfirmed",
                        "the key may have no cooldown: " + answer, answer.cause()));
            } else {
                Transport.LOG.log(Level.WARNING,
                        "release \"{0}\": not confirmed; the key is free within a lease: {1}", key, answer);
            }
        }
        if (!failures.isEmpty()) {
            failures.stream().skip(1).forEach(failures.get(0)::addSuppressed);
            throw failures.get(0);
        }
    }

    /** Returns zero if the hold has ended. It needs no monitor, so it may be outdated. */
    Duration untilMaximum() {
        return closed && !isPassedOn || loss != null ? Duration.ZERO : maximum.left();
    }

    /** Returns the lease that a renewal asks for. It needs no monitor. */
    String nextLease() {
        return terms.leaseWithin(maximum.left());
    }

    /** Logs the loss of a grant, if the hold has ended by one. It also releases the key if the maximum should. */
    void reportLoss(Grant grant) {
        Loss lost = loss();
        if (lost != null && lost.key().equals(grant.key())) {
            Transport.warnLater("hold \"" + lost.key() + "\": lock lost: " + lost.reason());
        }
        if (lost != null && lost.isTimeout() && terms.releasesAtMaximum()) {
            grant.giveUp(lost.cause());
            grant.release(Outcome.TIMED_OUT, null, Duration.ZERO, Deadline.after(RELEASE_TIME));
        }
    }

    synchronized void endRenewals(Grant grant) {
        unregister();
        isHeld(); // notices why the lease has ended
        lose(new Loss(grant.key(), "its renewals have stopped", false, null));
        notifyListeners();
    }

    /** Passes a renewal's request to stop to another thread, because it runs the listeners. */
    void noteStopLater(Grant grant, Answer answer) {
        if (stop == null && answer.flag("stop")) {
            Transport.THREADS.execute(() -> noteStop(grant, answer));
        }
    }

    private void noteStop(Grant grant, Answer answer) {
        if (answer.flag("stop")) {
            askToStop(new Stop(grant.key(), answer.text("by").orElse(""), answer.text("reason").orElse("")));
        }
    }

    private synchronized Loss loss() {
        return loss;
    }

    private void lose(Loss reason) {
        if (!closed && loss == null) {
            loss = reason;
            ended.countDown();
            locks.keeper.checkWithin(Duration.ZERO);
        }
    }

    private void notifyListeners() {
        if (mayWork()) {
            return;
        }
        while (!closed && !lossListeners.isEmpty()) {
            runListener(lossListeners.remove(0));
        }
        while (!endListeners.isEmpty()) {
            runListener(endListeners.remove(0));
        }
    }

    /** A failed action must stop neither the other actions nor the release. */
    private void runListener(Runnable action) {
        try {
            Owner.runAsListener(action);
        } catch (RuntimeException | Error e) {
            Transport.LOG.log(Level.ERROR, "hold " + terms.keys() + ": the action for the end of the lock failed", e);
        }
    }
}
