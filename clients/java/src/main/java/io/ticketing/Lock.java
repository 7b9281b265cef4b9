package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A lock that you hold. The library renews it in the background until you close it. This class is thread-safe.
 *
 * <p>If you requested several keys, they are lost and released together. {@link #key} and {@link #token} then describe
 * the first key in the request, and {@link #forKey} gives you the others.
 */
public final class Lock implements AutoCloseable {
    private static final Duration CANCEL_WAIT = Duration.ofSeconds(1);

    final Hold hold;
    private final Grant grant;

    Lock(Hold hold, Grant grant) {
        this.hold = hold;
        this.grant = grant;
    }

    /** Returns the key, which is the name of the lock. */
    public String key() {
        return grant.key();
    }

    /**
     * Returns the fencing token, a number that is greater than that of every earlier holder. Send it with your writes,
     * so that your database can reject writes from a client that has lost the lock. The number is unsigned, so print it
     * with {@link Long#toUnsignedString(long)}.
     */
    public long token() {
        return grant.token();
    }

    /** Returns all keys, in the order of the request. */
    public List<String> keys() {
        return hold.terms.keys();
    }

    /** Returns a view of this lock whose {@link #key} and {@link #token} are those of another of its {@link #keys}. */
    public Lock forKey(String key) {
        return new Lock(hold, hold.grant(key));
    }

    /**
     * Reports whether no other client can hold the lock at the same time. Only then can the fencing token protect your
     * writes.
     */
    public boolean exclusive() {
        return grant.answer.flag("exclusive");
    }

    /** Reports whether the server stores its locks on disk, so that fencing tokens keep increasing after a restart. */
    public boolean durable() {
        return grant.answer.flag("durable");
    }

    /**
     * Returns the scheduled time that this run belongs to, such as today at 02:00. The result is empty without a
     * {@link LockRequest#schedule}.
     */
    public Optional<Instant> tick() {
        return grant.answer.time("tick");
    }

    /**
     * Returns the server's warning that the job also runs with a different period or schedule, if there is one. The
     * library has already logged it.
     */
    public Optional<String> warning() {
        return grant.answer.text("warning");
    }

    /**
     * Reports whether your work may continue. It returns false once the lock is lost or closed, or an admin has asked
     * the work to stop. Because it reads the clock, it notices a lost lock even right after the process was paused.
     */
    public boolean isHeld() {
        return hold.mayWork();
    }

    /** Returns an admin's request to stop the work, if there is one. The lock stays held until you close it. */
    public Optional<Stop> stopRequest() {
        return hold.stop();
    }

    /**
     * Throws if your work must end. Call it before each write, and regularly during long work.
     *
     * @throws TicketingException with the code {@code lost} if the lock is lost, {@code stopped} if an admin has asked
     *     the work to stop, or {@code closed} if the lock was closed
     */
    public void check() {
        if (!hold.mayWork()) {
            throw hold.whyEnded(null);
        }
    }

    /** Returns how long the lock will last if it isn't renewed again. The result is zero once the lock has ended. */
    public Duration remaining() {
        return hold.remaining();
    }

    /** Reports whether the lock has ended because of its {@link LockRequest#maximum}. */
    public boolean isTimedOut() {
        return hold.isTimedOut();
    }

    /**
     * Runs an action when the lock is lost or an admin stops the work, or at once if that has already happened. The
     * action must not block, because the lock's other methods wait for it. It never runs after {@link #close},
     * so it is safe to write {@code lock.onLost(Thread.currentThread()::interrupt)}.
     */
    public void onLost(Runnable action) {
        hold.onLost(Objects.requireNonNull(action));
    }

    /**
     * Runs an action when the lock is lost or closed or an admin stops the work, or at once if that has already
     * happened. Use it to stop other threads and child processes. When you close the lock, the action runs before the
     * release is sent to the server. The action must not block, because the lock's other methods wait for it.
     */
    public void onEnd(Runnable action) {
        hold.onEnd(Objects.requireNonNull(action));
    }

    /**
     * Waits for up to the given time until the lock ends or an admin stops the work.
     *
     * @return true if one of those has happened, and false if the time ran out first
     */
    public boolean awaitEnd(Duration time) throws InterruptedException {
        return hold.awaitEnd(Durations.checkNotNegative("time", time));
    }

    /**
     * Restarts the {@link LockRequest#maximum}. Call it whenever your work has made progress, so that the lock ends
     * only if the work hangs.
     *
     * @return false if the lock has already ended
     */
    public boolean extend() {
        return hold.extend(hold.terms.maximum(), hold.terms.releasesAtMaximum());
    }

    /**
     * Resets the {@link LockRequest#maximum}, so that the lock ends after the given time from now.
     *
     * @return false if the lock has already ended
     */
    public boolean extend(Duration time) {
        return hold.extend(Durations.checkNotNegative("maximum of \"" + key() + "\"", time));
    }

    /**
     * Declares that another thread will close this lock. The thread that acquired it can then wait for the same key
     * again, which would otherwise fail with the code {@code nested}.
     *
     * @return this lock
     */
    public Lock handOff() {
        hold.owner.handOff();
        return this;
    }

    /**
     * Says that the work has thrown. If you then close the lock without a success, the console shows that the hold
     * ended with an error, and {@link LockRequest#keepOutput} sends the exception to the server.
     * You only need it with {@link LockRequest#hold}, because {@link LockRequest#run} and
     * {@link LockRequest#call} set the exception themselves.
     */
    public void noteFailure(Throwable failure) {
        hold.noteFailure(Objects.requireNonNull(failure));
    }

    /**
     * Releases the lock, which takes about 10 seconds at most. If no server answers, the library logs a warning, and
     * keeps trying in the background for 5 minutes. Calling this method again does nothing.
     *
     * <p>This method can't know how the work ended, so it reports the {@link LockRequest#defaultOutcome}, if there is
     * one. Use {@link #close(Outcome)} to report another.
     *
     * <p>Inside a transaction of Spring, an exclusive lock that isn't a job stays held until the commit or rollback,
     * but for one more lease at most. If the transaction repeats the same request, it gets the lock back, unless that
     * has a minimum or a cooldown. Any other request of this thread releases the lock first, with a warning. If the
     * library notices a loss before the commit, the commit fails with the code {@code lost}.
     *
     * <p>If a job calls {@link System#exit}, a shutdown hook can't close its lock, which then ends with its lease.
     *
     * @throws TicketingException with the code {@code lost} if the lock was lost, so that another client may have
     *     worked at the same time, or with the code {@code stopped} if an admin has asked the work to stop
     */
    @Override
    public void close() {
        Outcome outcome = hold.terms.defaultOutcome();
        if (outcome == null) {
            closeWithCooldown(Duration.ZERO);
        } else {
            close(outcome);
        }
    }

    /**
     * Releases the lock as {@link #close()} does, and reports how the work ended. A success starts the
     * {@link LockRequest#cooldown}. Whatever you pass, a lost lock is reported as failed or timed out, and work that an
     * admin has stopped is reported as interrupted.
     *
     * @throws TicketingException in the same cases as {@link #close()}, and with the code {@code not_recorded} if the
     *     job has a period, a schedule or {@code overdue}, and no server confirmed its success within 30 seconds. The
     *     library then keeps reporting it in the background, until the period is over or the process ends. Unless
     *     a signal ends the program, its exit waits for that report until the lease is over.
     */
    public void close(Outcome outcome) {
        hold.endWork();
        boolean succeeded = outcome == Outcome.SUCCEEDED && hold.stop().isEmpty();
        close(outcome, succeeded ? hold.terms.cooldown() : Duration.ZERO);
    }

    /**
     * Reports the outcome as {@link #close(Outcome)} does, and starts a cooldown as {@link #closeWithCooldown} does.
     * This cooldown starts whether or not the work succeeded.
     */
    public void close(Outcome outcome, Duration cooldown) {
        end(Objects.requireNonNull(outcome), checkCooldown(cooldown));
    }

    /**
     * Releases an exclusive lock as {@link #close()} does, and keeps it unavailable for the given time, up to 7 days.
     *
     * @throws TicketingException in the same cases as {@link #close()}, and with the code {@code unconfirmed} if no
     *     server confirmed the cooldown
     */
    public void closeWithCooldown(Duration cooldown) {
        checkCooldown(cooldown);
        Outcome outcome = hold.terms.defaultOutcome();
        // Without a default, only a job that closes its own lock inside run has a period.
        boolean lacksOutcome = outcome == null && hold.terms.period() != null;
        if (lacksOutcome && hold.mayWork()) {
            Transport.LOG.log(Level.WARNING, "release \"{0}\": the lock was closed without an outcome, so the run "
                    + "counts as failed, and another instance may repeat it: leave the close to run", key());
        }
        end(lacksOutcome ? Outcome.FAILED : outcome, cooldown);
    }

    /** The outcome may be null. */
    private void end(Outcome outcome, Duration cooldown) {
        if (hold.terms.isJob() && hold.owner.isExiting()) { // a shutdown hook calls, and the job's threads still run
            return;
        }
        boolean isKept = KeptLock.tryKeep(hold, outcome, cooldown);
        if (!isKept) {
            hold.close(outcome, cooldown);
        }
    }

    /**
     * Ends the lock as if you had never acquired it, so that its {@link LockRequest#minimum} no longer applies and the
     * server doesn't record a run. This also works after the lock was lost, but does nothing after it was closed.
     *
     * <p>The call waits for the server for up to 1 second, and then keeps trying in the background. It never throws.
     */
    public void cancel() {
        if (hold.abandon()) {
            Claim.cancelAll(hold.grants().stream().map(each -> each.claim).toList(), CANCEL_WAIT);
        }
    }

    private Duration checkCooldown(Duration cooldown) {
        return Durations.check("cooldown of \"" + key() + "\"", cooldown, Duration.ZERO, Terms.MAX_COOLDOWN);
    }

    @Override
    public String toString() {
        return "Lock[key=" + key() + ", token=" + Long.toUnsignedString(token()) + ", " + hold.state() + "]";
    }
}
