package io.ticketing;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A held lock, which is renewed in the background until it is closed. It is thread-safe. */
public final class Lock implements AutoCloseable {
    /** How far a lease reaches beyond the maximum, so that a living holder ends its lock itself. */
    private static final Duration OVERHANG = Duration.ofSeconds(3);
    /** The holder learns of a loss when a twentieth of the lease is left, but not more than this. */
    private static final Duration MAX_MARGIN = Duration.ofSeconds(1);
    /** How often the lease is checked against the wall clock. Timers don't count while the machine sleeps. */
    private static final Duration CHECK_TIME = Duration.ofSeconds(1);

    /** The thread that acquired the lock. */
    final Thread thread = Thread.currentThread();

    private final Locks locks;
    private final String key;
    private final long token;
    private final Duration lease;

    /** Guards the fields below. It is private, so that no application can stop the renewals by holding it. */
    private final Object state = new Object();
    private final List<Runnable> listeners = new ArrayList<>();
    private Deadline leaseEnd;
    private Deadline nextRenewal;
    private Deadline maximum;
    private Answer failedRenewal;
    /** Why the lock is lost, or null. It never comes back. */
    private String loss;
    private boolean timedOut;
    private boolean closed;

    private Lock(Locks locks, String key, Answer grant, Duration lease, Duration maximum) {
        this.locks = locks;
        this.key = key;
        this.lease = lease;
        this.maximum = Deadline.after(maximum);
        token = grant.token();
        countLease(grant);
    }

    static Lock start(Locks locks, String key, Answer grant, Duration lease, Duration maximum) {
        Lock lock = new Lock(locks, key, grant, lease, maximum);
        locks.held.add(lock);
        Transport.THREADS.execute(lock::keep);
        return lock;
    }

    static Duration leaseWithin(Duration lease, Duration maximum) {
        return Deadline.min(lease, maximum.plus(OVERHANG));
    }

    /** Returns the time for which a holder may rely on a lease. */
    static Duration usable(Deadline leaseEnd, Duration lease) {
        return leaseEnd.plus(Deadline.min(lease.dividedBy(20), MAX_MARGIN).negated()).leaseLeft();
    }

    /** Returns the key. */
    public String key() {
        return key;
    }

    /** Returns the fencing token, which is unsigned: see {@link Long#toUnsignedString(long)}. */
    public long token() {
        return token;
    }

    /** Reports whether the work may go on. It reads the clock, so it is also right after a pause of the process. */
    public boolean isHeld() {
        synchronized (state) {
            if (closed || loss != null) {
                return false;
            }
            if (usable(leaseEnd, lease).isZero()) {
                lose("the lease was not renewed in time" + (failedRenewal == null ? "" : ": " + failedRenewal));
            } else if (maximum.passed()) {
                timedOut = true;
                lose("its maximum time is over");
            }
            return loss == null;
        }
    }

    /** Reports whether the lock has ended because of its {@link LockRequest#maximum}. */
    public boolean isTimedOut() {
        synchronized (state) {
            return !isHeld() && timedOut;
        }
    }

    /**
     * Runs an action when the lock is lost, or at once if it already is. The action must not block. It never runs
     * after {@link #close}, so {@code lock.onLost(Thread.currentThread()::interrupt)} is safe.
     */
    public void onLost(Runnable action) {
        synchronized (state) {
            listeners.add(action);
            if (!isHeld()) {
                runListeners();
            }
        }
    }

    /** Replaces the {@link LockRequest#maximum} by this time from now. Returns false if the lock has ended. */
    public boolean extend(Duration time) {
        synchronized (state) {
            if (!isHeld()) {
                return false;
            }
            maximum = Deadline.after(LockRequest.checkNotNegative("maximum", time));
            nextRenewal = Deadline.now();
            state.notifyAll();
            return true;
        }
    }

    /**
     * Releases the lock, within 10 s. If no server answers, it logs a warning, and the lease frees the key. Further
     * calls do nothing.
     *
     * @throws TicketingException with the code {@code lost} if another holder may have worked at the same time
     */
    @Override
    public void close() {
        closeWithCooldown(Duration.ZERO);
    }

    /**
     * Like {@link #close}, but the key of an exclusive lock stays unavailable for this time, up to 7 days.
     *
     * @throws TicketingException also with the code {@code unconfirmed} if no server confirmed the cooldown
     */
    public void closeWithCooldown(Duration cooldown) {
        LockRequest.check("cooldown", cooldown, Duration.ZERO, LockRequest.MAX_COOLDOWN);
        JsonObject release = request();
        String lost;
        synchronized (state) {
            if (closed) {
                return;
            }
            if (!isHeld()) {
                release.addProperty("outcome", timedOut ? "timed_out" : "failed");
            } else if (!cooldown.isZero()) {
                release.addProperty("cooldown", Transport.millis(cooldown));
            }
            lost = loss;
            closed = true;
            state.notifyAll();
        }
        locks.held.remove(this);
        // Also after a loss: a lease stands still while a cluster has no leader.
        Answer answer = locks.transport.end("release", release);
        if (lost != null || answer.is("not_current")) {
            throw new TicketingException("hold", key, "lost", (lost != null ? lost : "the server has ended the lock")
                    + "; another holder may have worked at the same time");
        }
        if (!answer.is(Answer.OK) && !cooldown.isZero()) {
            throw new TicketingException("release", key, "unconfirmed", "the key may have no cooldown: " + answer);
        }
        if (!answer.is(Answer.OK)) {
            Transport.LOG.log(Level.WARNING, "release \"{0}\": the key may stay locked for a lease: {1}", key, answer);
        }
    }

    /** Renews the lock until it ends. */
    private void keep() {
        try {
            while (awaitRenewal()) {
                renew();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            locks.held.remove(this);
            synchronized (state) {
                lose("its renewals have stopped");
                runListeners(); // before the log, which can block
                if (loss != null) {
                    Transport.LOG.log(Level.WARNING, "hold \"{0}\": lock lost: {1}", key, loss);
                }
            }
        }
        if (isTimedOut()) {
            JsonObject release = request();
            release.addProperty("outcome", "timed_out");
            locks.transport.end("release", release); // if this fails, the lease ends it
        }
    }

    /** Waits until a renewal is due. Returns false if the lock has ended. */
    private boolean awaitRenewal() throws InterruptedException {
        synchronized (state) {
            while (isHeld() && !nextRenewal.leaseLeft().isZero()) {
                Duration time = Deadline.min(Deadline.min(nextRenewal.left(), CHECK_TIME), timeLeft());
                TimeUnit.NANOSECONDS.timedWait(state, time.toNanos());
            }
            return isHeld();
        }
    }

    private void renew() throws InterruptedException {
        JsonObject renewal = request();
        synchronized (state) {
            renewal.addProperty("lease", Transport.millis(leaseWithin(lease, maximum.left())));
        }
        Answer answer = locks.transport.send("renew", renewal, Transport.attemptTime(timeLeft()));
        synchronized (state) {
            if (answer.is("not_current")) {
                lose("the server has ended the lock");
            }
            if (!isHeld()) {
                return;
            }
            if (answer.is(Answer.OK)) {
                countLease(answer);
                return;
            }
            // A rejection is repeated too, because the token file can change. It says more than a later timeout.
            if (failedRenewal == null || !answer.is(Answer.UNKNOWN)) {
                failedRenewal = answer;
            }
        }
        Transport.pause(timeLeft());
    }

    private void countLease(Answer answer) {
        leaseEnd = answer.leaseEnd();
        nextRenewal = Deadline.after(usable(leaseEnd, lease).dividedBy(3));
        failedRenewal = null;
    }

    private Duration timeLeft() {
        synchronized (state) {
            return Deadline.min(usable(leaseEnd, lease), maximum.left());
        }
    }

    private void lose(String reason) {
        if (!closed && loss == null) {
            loss = reason;
            state.notifyAll();
        }
    }

    private void runListeners() {
        while (!closed && !listeners.isEmpty()) {
            try {
                listeners.remove(0).run();
            } catch (RuntimeException e) {
                Transport.LOG.log(Level.ERROR, "hold \"" + key + "\": the action for a lost lock failed", e);
            }
        }
    }

    private JsonObject request() {
        JsonObject body = locks.transport.request(key);
        body.addProperty("token", Long.toUnsignedString(token));
        return body;
    }
}
