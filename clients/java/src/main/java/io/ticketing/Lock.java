package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A held lock, which is renewed in the background until it is closed. It is thread-safe.
 *
 * <p>A lock of several keys is lost and closed as a whole. {@link #key} and {@link #token} are those of the first key
 * in the request, and {@link #forKey} gives access to the others.
 */
public final class Lock implements AutoCloseable {
    private static final Duration CANCEL_WAIT = Duration.ofSeconds(1);

    final Hold hold;
    private final Grant grant;

    Lock(Hold hold, Grant grant) {
        this.hold = hold;
        this.grant = grant;
    }

    /** Returns the key. */
    public String key() {
        return grant.key();
    }

    /** Returns the fencing token, which is unsigned: see {@link Long#toUnsignedString(long)}. */
    public long token() {
        return grant.token();
    }

    /** Returns all keys, in the order of the request. */
    public List<String> keys() {
        return hold.terms.keys();
    }

    /** Returns the same lock with the key and the token of another of its {@link #keys}. */
    public Lock forKey(String key) {
        return new Lock(hold, hold.grant(key));
    }

    /** Reports whether nobody else can hold the key at the same time. Only then can the token fence. */
    public boolean exclusive() {
        return grant.answer.flag("exclusive");
    }

    /** Reports whether tokens increase across restarts. It is false for a server with its locks in memory. */
    public boolean durable() {
        return grant.answer.flag("durable");
    }

    /** Returns the tick of the {@link LockRequest#schedule} to which this run belongs. */
    public Optional<Instant> tick() {
        return grant.answer.time("tick");
    }

    /** Returns the server's warning that the job also runs with another period or schedule. It was logged too. */
    public Optional<String> warning() {
        return grant.answer.text("warning");
    }

    /**
     * Reports whether the work may go on, so it is false after a {@link #stopRequest}. It reads the clock, so it is
     * also right after a pause of the process.
     */
    public boolean isHeld() {
        return hold.mayWork();
    }

    /** Returns an operator's request to stop the work. The lock is still renewed until it is closed. */
    public Optional<Stop> stopRequest() {
        return hold.stop();
    }

    /**
     * Returns if the work may go on.
     *
     * @throws TicketingException with the code {@code lost}, {@code stopped} or {@code closed} otherwise
     */
    public void check() {
        if (!hold.mayWork()) {
            throw hold.whyEnded(null);
        }
    }

    /** Returns how long the lock lasts even if no further renewal succeeds. It is zero after the lock has ended. */
    public Duration remaining() {
        return hold.remaining();
    }

    /** Reports whether the lock has ended because of its {@link LockRequest#maximum}. */
    public boolean isTimedOut() {
        return hold.isTimedOut();
    }

    /**
     * Runs an action when the lock is lost or stopped, or at once if it already is. The action must not block. It
     * never runs after {@link #close}, so {@code lock.onLost(Thread.currentThread()::interrupt)} is safe.
     */
    public void onLost(Runnable action) {
        hold.onLost(Objects.requireNonNull(action));
    }

    /**
     * Runs an action when the lock ends for any reason or is stopped, or at once if that has happened. On a close, it
     * runs before the release is sent. Use it to stop other threads and child processes. The action must not block.
     */
    public void onEnd(Runnable action) {
        hold.onEnd(Objects.requireNonNull(action));
    }

    /** Sleeps until the lock ends or is stopped, but not longer than this time. Returns true if that has happened. */
    public boolean awaitEnd(Duration time) throws InterruptedException {
        return hold.awaitEnd(Durations.checkNotNegative("time", time));
    }

    /** Replaces the {@link LockRequest#maximum} by this time from now. Returns false if the lock has ended. */
    public boolean extend(Duration time) {
        return hold.extend(Durations.checkNotNegative("maximum of \"" + key() + "\"", time));
    }

    /**
     * Says that another thread will close this lock. The thread that acquired it can then wait for the same key, which
     * would otherwise fail as {@code nested}.
     *
     * @return this lock
     */
    public Lock handOff() {
        hold.owner.handOff();
        return this;
    }

    /**
     * Sets the exception that the release sends with {@link LockRequest#keepOutput}, unless it reports a success.
     * {@link LockRequest#run} and {@link LockRequest#call} do this themselves.
     */
    public void noteFailure(Throwable failure) {
        hold.noteFailure(Objects.requireNonNull(failure));
    }

    /**
     * Releases the lock, within about 10 s. If no server answers, it logs a warning, and the lease frees the key.
     * Further calls do nothing. A run with a period or a schedule counts as failed, and that is logged: see
     * {@link #close(Outcome)}.
     *
     * @throws TicketingException with the code {@code lost} if another holder may have worked at the same time, and
     *     with {@code stopped} after a {@link #stopRequest}
     */
    @Override
    public void close() {
        closeWithCooldown(Duration.ZERO);
    }

    /**
     * Like {@link #close()}, and reports how the work ended. A success starts the {@link LockRequest#cooldown}. A lost
     * lock is always reported as failed or timed out, and a stopped one as interrupted.
     *
     * @throws TicketingException also with the code {@code not_recorded} if the job has a period, a schedule or
     *     {@code overdue}, and no server confirmed its success within 30 s
     */
    public void close(Outcome outcome) {
        hold.endWork();
        boolean succeeded = outcome == Outcome.SUCCEEDED && hold.stop().isEmpty();
        close(outcome, succeeded ? hold.terms.cooldown() : Duration.ZERO);
    }

    /** Combines {@link #close(Outcome)} and {@link #closeWithCooldown}. This cooldown follows any outcome. */
    public void close(Outcome outcome, Duration cooldown) {
        hold.close(Objects.requireNonNull(outcome), checkCooldown(cooldown));
    }

    /**
     * Like {@link #close()}, but the key of an exclusive lock stays unavailable for this time, up to 7 days.
     *
     * @throws TicketingException also with the code {@code unconfirmed} if no server confirmed the cooldown
     */
    public void closeWithCooldown(Duration cooldown) {
        checkCooldown(cooldown);
        boolean needsOutcome = hold.terms.period() != null;
        if (needsOutcome && hold.mayWork()) {
            Transport.LOG.log(Level.WARNING, "release \"{0}\": the lock was closed without an outcome, so the run "
                    + "counts as failed, and another instance may repeat it: after a success, call "
                    + "close(Outcome.SUCCEEDED), or use run instead of hold", key());
        }
        hold.close(needsOutcome ? Outcome.FAILED : null, cooldown);
    }

    /**
     * Ends the lock as if it had never been granted: its {@link LockRequest#minimum} is void, and the job's record
     * shows no run. It also works after a loss. It waits for up to 1 s, goes on in the background, and never throws.
     * After a close it does nothing.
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
