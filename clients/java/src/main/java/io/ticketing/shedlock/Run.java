package io.ticketing.shedlock;

import io.ticketing.Lock;
import io.ticketing.Outcome;
import io.ticketing.TicketingException;
import java.lang.System.Logger.Level;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/** One run of a job, with its lock and its guard. */
final class Run {
    static final System.Logger LOG = System.getLogger("io.ticketing");

    /** The runs that a thread has started, the latest first. They are weak, because some callers never unlock. */
    private static final ThreadLocal<Deque<WeakReference<Run>>> STARTED = ThreadLocal.withInitial(ArrayDeque::new);

    private final TicketingLockProvider provider;
    private final String name;
    private final Lock lock;
    private volatile Optional<Lock> guard;
    /** When the lockAtLeastFor of the last extension ends. The server knows only that of the acquire. */
    private volatile long atLeastUntilNanos = System.nanoTime();
    /** The invocation that ends this run, or null if the unlock does. */
    private volatile Invocation invocation;
    private volatile boolean ended;

    private Run(TicketingLockProvider provider, String name, Lock lock, Optional<Lock> guard) {
        this.provider = provider;
        this.name = name;
        this.lock = lock;
        this.guard = guard;
    }

    static Run start(TicketingLockProvider provider, String name, Lock lock, Optional<Lock> guard) {
        Run run = new Run(provider, name, lock, guard);
        Thread job = Thread.currentThread();
        lock.onLost(() -> {
            if (!lock.isTimedOut()) { // after lockAtMostFor, a job goes on, as with every other provider
                job.interrupt();
            }
        });
        dropEnded();
        STARTED.get().push(new WeakReference<>(run));
        run.invocation = Invocation.adopt(run);
        return run;
    }

    /** Returns the latest run of this thread that has not ended. */
    static Optional<Run> current() {
        dropEnded();
        return Optional.ofNullable(STARTED.get().peek()).map(WeakReference::get);
    }

    private static void dropEnded() {
        STARTED.get().removeIf(reference -> {
            Run run = reference.get();
            return run == null || run.ended;
        });
    }

    Lock lock() {
        return lock;
    }

    SimpleLock handle() {
        return new Handle();
    }

    /**
     * Releases the lock, and then frees the guard.
     *
     * @return an exception if the lock was lost or stopped, or if the server has not confirmed the end
     */
    Optional<LockException> end(Optional<Outcome> outcome) {
        ended = true;
        Duration cooldown = Duration.ofNanos(Math.max(0, atLeastUntilNanos - System.nanoTime()));
        try {
            outcome.ifPresentOrElse(known -> lock.close(known, cooldown), () -> lock.closeWithCooldown(cooldown));
            return Optional.empty();
        } catch (TicketingException e) {
            return lock.isTimedOut() ? Optional.empty() : Optional.of(new LockException(e.getMessage(), e));
        } finally {
            guard.ifPresent(Lock::cancel);
        }
    }

    /** ShedLock unlocks in a finally block, so an exception would replace that of the job. */
    void endWithoutOutcome() {
        end(Optional.empty()).ifPresent(e -> LOG.log(Level.ERROR, "unlock \"" + name + "\": " + e.getMessage(), e));
    }

    private boolean extend(Duration atMost, Duration atLeast) {
        new LockConfiguration(ClockProvider.now(), name, atMost, atLeast); // rejects what ShedLock rejects
        TicketingLockProvider.checkAtLeast(name, atLeast);
        if (!lock.extend(atMost)) {
            return false;
        }
        if (guard.isPresent()) {
            replaceGuard(atMost);
        }
        atLeastUntilNanos = System.nanoTime() + atLeast.toNanos();
        return true;
    }

    /** A minimum can't be changed. The job's own key keeps the others out between the two guards. */
    private void replaceGuard(Duration atMost) {
        String failure = "extend \"" + name + "\": only the lease protects the job now, so it must stop: ";
        guard.ifPresent(Lock::cancel);
        try {
            StringBuilder reason = new StringBuilder("its guard stayed locked");
            Optional<Lock> next = provider.guardAgain(name, atMost, blocker -> reason.append(": ").append(blocker));
            if (next.isEmpty()) {
                throw new LockException(failure + reason);
            }
            guard = next;
        } catch (TicketingException e) {
            throw new LockException(failure + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockException(failure + "interrupted", e);
        }
    }

    /**
     * ShedLock's view of the run, valid until it is unlocked or extended. Unlike AbstractSimpleLock, it stays valid
     * after a failed extension: ShedLock still unlocks it, and an exception would hide that of the job.
     */
    private final class Handle implements SimpleLock {
        private volatile boolean valid = true;

        @Override
        public void unlock() {
            checkValid();
            valid = false;
            boolean deferred = invocation != null && invocation.defer(Run.this);
            if (!deferred) {
                endWithoutOutcome();
            }
        }

        @Override
        public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
            checkValid();
            if (!Run.this.extend(lockAtMostFor, lockAtLeastFor)) {
                return Optional.empty();
            }
            valid = false;
            return Optional.of(new Handle());
        }

        private void checkValid() {
            if (!valid) {
                throw new IllegalStateException("lock \"" + name + "\" was already unlocked or extended");
            }
        }
    }
}
