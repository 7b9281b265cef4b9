package io.ticketing.shedlock;

import io.ticketing.Blocker;
import io.ticketing.Keys;
import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import io.ticketing.TicketingException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * A ShedLock provider that keeps its locks in Ticketing. It is immutable and thread-safe.
 *
 * <p>A run is skipped only if a server answers that the lock is held. Any other failure throws a {@link LockException}.
 * If a lock is lost before {@code lockAtMostFor} has passed, the provider interrupts the thread that acquired it. It
 * also interrupts a {@link #withStoppable stoppable} job that an admin stops, and that job keeps its lock until it has
 * ended.
 *
 * <p>Most jobs ignore an interrupt, so they could still be running when another instance gets the lock. To prevent
 * that, each run first acquires a second lock, called its guard, and cancels it when the job has ended. If the instance
 * dies or can't reach the server, the guard keeps the other instances out until {@code lockAtMostFor} has passed. The
 * guard needs its own key because it uses that time as its minimum, which a release doesn't shorten.
 *
 * <p>{@code lockAtMostFor} and {@code lockAtLeastFor} count from the server's grant, and {@code extend} can't shorten
 * the original {@code lockAtLeastFor}. If a job throws after losing its lock, the loss is a suppressed exception.
 */
public final class TicketingLockProvider implements ExtensibleLockProvider {
    private static final Duration DEFAULT_LEASE = Duration.ofSeconds(60);
    /** Enough for an election, and short, because Spring runs all scheduled methods on one thread by default. */
    private static final Duration DEFAULT_RETRY_TIME = Duration.ofSeconds(5);
    /** The time for the first requests of a process, however short lockAtLeastFor is. */
    private static final Duration SHORTEST_START_TIME = Duration.ofSeconds(1);
    private static final Duration SHORTEST_MAXIMUM = Duration.ofMillis(1);
    private static final Duration MAX_MINIMUM = Duration.ofDays(7);
    private static final String GUARD_SUFFIX = "~guard";

    private final Locks locks;
    private final String prefix;
    private final Duration lease;
    private final boolean guarded;
    private final Predicate<String> isJob;
    /** Adds the options of single jobs to the request for a name. */
    private final BiConsumer<String, LockRequest> options;
    private final boolean keepsOutput;

    /** Creates a provider that uses ShedLock's lock names as keys, with a lease of 60 seconds. */
    public TicketingLockProvider(Locks locks) {
        this(locks, "");
    }

    /** Creates a provider that puts a prefix before each lock name, such as your team's namespace. */
    public TicketingLockProvider(Locks locks, String prefix) {
        this(locks, prefix, DEFAULT_LEASE);
    }

    /**
     * Creates a provider with a prefix and a lease of 1 to 250 seconds. A running job keeps its lock through a server
     * outage of up to about two thirds of the lease.
     */
    public TicketingLockProvider(Locks locks, String prefix, Duration lease) {
        this(locks, prefix, lease, true, name -> true, (name, request) -> { }, false);
    }

    private TicketingLockProvider(Locks locks, String prefix, Duration lease, boolean guarded, Predicate<String> isJob,
            BiConsumer<String, LockRequest> options, boolean keepsOutput) {
        locks.request(prefix + "name").lease(lease); // so a mistake shows at the start, not at the first run
        this.locks = locks;
        this.prefix = prefix;
        this.lease = lease;
        this.guarded = guarded;
        this.isJob = isJob;
        this.options = options;
        this.keepsOutput = keepsOutput;
    }

    /**
     * Returns a provider that lets another instance run the job as soon as a holder's lease expires, instead of after
     * {@code lockAtMostFor}. The old holder may still be working then, so use this only for jobs whose writes are
     * protected by a fence. It takes over even if the old holder's provider lacks this option. To choose for each job,
     * define two providers and use ShedLock's {@code LockProviderToUse}.
     */
    public TicketingLockProvider withTakeover() {
        return new TicketingLockProvider(locks, prefix, lease, false, isJob, options, keepsOutput);
    }

    /**
     * Returns a provider that shows only the matching lock names on the console's Jobs page. Use it to leave out locks
     * that aren't recurring jobs, such as "order-42".
     */
    public TicketingLockProvider withJobs(Predicate<String> names) {
        Objects.requireNonNull(names);
        return new TicketingLockProvider(locks, prefix, lease, guarded, names, options, keepsOutput);
    }

    /**
     * Returns a provider that triggers an alert if the named job hasn't succeeded for this long. Pass zero to clear a
     * limit that the server remembers from earlier runs.
     */
    public TicketingLockProvider withOverdue(String name, Duration limit) {
        return withOption(name, request -> request.overdue(limit));
    }

    /** Returns a provider that reports a run of the named job as slow if it takes longer than this. */
    public TicketingLockProvider withWarnAfter(String name, Duration limit) {
        return withOption(name, request -> request.warnAfter(limit));
    }

    /** Returns a provider that triggers an alert for the named job only after this many failures in a row. */
    public TicketingLockProvider withAlertAfter(String name, int failures) {
        return withOption(name, request -> request.alertAfter(failures));
    }

    /**
     * Returns a provider that lets an admin stop the named job, which interrupts its thread. The job must wait for the
     * threads and processes that it has started, even after an interrupt, or they could overlap with its next run.
     */
    public TicketingLockProvider withStoppable(String name) {
        return withOption(name, request -> request.stoppable(true));
    }

    /** Returns a provider that sends each failed job's exception to the server, for the run's page in the console. */
    public TicketingLockProvider withOutput() {
        return new TicketingLockProvider(locks, prefix, lease, guarded, isJob, options, true);
    }

    private TicketingLockProvider withOption(String job, Consumer<LockRequest> option) {
        option.accept(locks.request(key(job))); // so a mistake shows at the start
        BiConsumer<String, LockRequest> added = (name, request) -> {
            if (name.equals(job)) {
                option.accept(request);
            }
        };
        return new TicketingLockProvider(locks, prefix, lease, guarded, isJob, options.andThen(added), keepsOutput);
    }

    /**
     * Returns the lock of the job that this thread is running, so that you can read its fencing token or call
     * {@link Lock#check}. With nested locks, it returns the innermost one. Don't close it.
     *
     * @throws IllegalStateException if this thread isn't running a job
     */
    public static Lock currentLock() {
        return Run.current().orElseThrow(() -> new IllegalStateException("this thread has no lock of ShedLock: "
                + "call currentLock in the thread of a @SchedulerLock method, which Spring must call through its proxy"
                )).lock();
    }

    /** Returns an executor that also tells Ticketing whether each task succeeded, which ShedLock's own doesn't do. */
    public LockingTaskExecutor executor() {
        return new ReportingExecutor(this);
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        String name = configuration.getName();
        checkAtLeast(name, configuration.getLockAtLeastFor());
        Instant startBy = Instant.now().plus(startTime(configuration.getLockAtLeastFor()));
        Invocation.beforeAcquire();
        try {
            return start(configuration, startBy).map(Run::handle);
        } catch (TicketingException e) {
            if (e.code().equals("nested")) { // ShedLock expects a skip if this thread has the lock
                return Optional.empty();
            }
            throw new LockException("lock \"" + name + "\": this instance doesn't run the job: " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockException("acquire \"" + name + "\": interrupted", e);
        }
    }

    /**
     * Returns how long after its trigger a run may start. Another instance may have run the same trigger, and its
     * lockAtLeastFor hides that only for a while. Half of it is for the requests, and half for different clocks.
     */
    private Duration startTime(Duration atLeast) {
        Duration limit = max(retryTime(), DEFAULT_RETRY_TIME);
        if (atLeast.isZero()) {
            return limit;
        }
        return min(limit, max(atLeast.dividedBy(2), SHORTEST_START_TIME));
    }

    private Optional<Run> start(LockConfiguration configuration, Instant startBy) throws InterruptedException {
        String name = configuration.getName();
        Optional<Lock> guard = Optional.empty();
        if (guarded) {
            guard = guardRequest(name, configuration.getLockAtMostFor()).startBy(startBy).tryHold();
            if (guard.isEmpty()) {
                return Optional.empty();
            }
        }
        Optional<Lock> lock = Optional.empty();
        try {
            lock = jobRequest(configuration).startBy(startBy).tryHold();
        } finally {
            if (lock.isEmpty()) {
                guard.ifPresent(Lock::cancel);
            }
        }
        return lock.isEmpty() ? Optional.empty() : Optional.of(Run.start(this, name, lock.get(), guard));
    }

    private LockRequest jobRequest(LockConfiguration configuration) {
        String name = configuration.getName();
        LockRequest request = request(name, configuration.getLockAtMostFor());
        request.minimum(configuration.getLockAtLeastFor()).onHeld(blocker -> logSkip(name, blocker));
        options.accept(name, request);
        if (keepsOutput && isJob.test(name)) {
            request.keepOutput();
        }
        return isJob.test(name) ? request.job() : request;
    }

    private LockRequest guardRequest(String name, Duration atMost) {
        return request(name + GUARD_SUFFIX, atMost).minimum(min(atMost, MAX_MINIMUM))
                .onCooldown(rest -> warnOfLostHolder(name, rest)).onHeld(blocker -> logSkip(name, blocker));
    }

    /** ShedLock's own line about a skipped run has this level too. */
    private static void logSkip(String name, Blocker blocker) {
        Run.LOG.log(Level.DEBUG, () -> "lock \"" + name + "\": run skipped: " + blocker);
    }

    private void warnOfLostHolder(String name, Duration rest) {
        Run.LOG.log(Level.WARNING, "lock \"" + name + "\": run skipped: an earlier holder was lost, and may still "
                + "work for " + rest.toSeconds() + " s; if it is dead, run: ticketing locks end-cooldown "
                + key(name + GUARD_SUFFIX));
    }

    /** Acquires the guard for an extension. Another instance may have it briefly, until it finds the job's key held. */
    Optional<Lock> guardAgain(String name, Duration atMost, Consumer<Blocker> onHeld) throws InterruptedException {
        return guardRequest(name, atMost).onHeld(onHeld).tryHold(DEFAULT_RETRY_TIME);
    }

    private LockRequest request(String name, Duration atMost) {
        Duration maximum = max(atMost, SHORTEST_MAXIMUM); // ShedLock accepts zero
        return locks.request(key(name)).lease(lease).maximum(maximum).releaseAtMaximum().retryTime(retryTime());
    }

    private String key(String name) {
        return Keys.fromName(prefix + name);
    }

    private Duration retryTime() {
        return locks.retryTime().orElse(DEFAULT_RETRY_TIME);
    }

    static void checkAtLeast(String name, Duration atLeast) {
        if (atLeast.compareTo(MAX_MINIMUM) > 0) {
            throw new IllegalArgumentException("lock \"" + name + "\": invalid lockAtLeastFor " + atLeast
                    + ": use up to 7 days; it only has to cover the time between the instances' triggers");
        }
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    private static Duration max(Duration a, Duration b) {
        return a.compareTo(b) > 0 ? a : b;
    }
}
