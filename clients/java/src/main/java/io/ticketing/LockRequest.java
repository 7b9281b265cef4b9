package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A request for a lock. Get one from {@link Locks#request}, set its options, and then call {@link #run} or
 * {@link #call} to run your work under the lock, or {@link #hold} to get a lock that you close yourself.
 *
 * <p>An invalid option causes an {@link IllegalArgumentException}. You can reuse a request, also from several threads,
 * as long as you don't change its options anymore.
 */
public final class LockRequest {
    private static final Duration MIN_LEASE = Duration.ofSeconds(1);
    private static final Duration MAX_LEASE = Duration.ofSeconds(250);
    /** A shorter cooldown or minimum doesn't cover the time between the hosts' calls. */
    private static final Duration MIN_GUARD = Duration.ofSeconds(1);
    private static final Duration MAX_OVERDUE = Duration.ofDays(400);
    private static final Duration MAX_WARN_AFTER = Duration.ofDays(365);
    private static final int MAX_ALERT_AFTER = 1000;
    private static final int MAX_NOTE_BYTES = 256;

    private final Locks locks;
    private final List<String> keys;
    /** The options that only the server needs. */
    private final JsonObject options = new JsonObject();
    private final PeriodOptions periods = new PeriodOptions();
    /** Null unless the program has set one. */
    private Duration lease;
    private Duration minimum = Duration.ZERO;
    private Duration maximum = Deadline.FOREVER;
    private Duration cooldown = Duration.ZERO;
    private Duration overdue = Duration.ZERO;
    /** Null unless the program has set one, here or for the client. */
    private Duration retryTime;
    private Instant startBy;
    private Consumer<Duration> onCooldown = left -> { };
    private Consumer<Blocker> onHeld = blocker -> { };
    private Consumer<Pause> onPause = pause -> { };
    private boolean stoppable;
    private boolean keepsOutput;
    private boolean releasesAtMaximum;
    private boolean runsEveryCall;
    private Outcome defaultOutcome;

    /**
     * A function that runs while you hold a lock, and returns a result.
     *
     * @param <T> the type of the result
     * @param <E> the checked exception that the function may throw
     */
    @FunctionalInterface
    public interface Work<T, E extends Exception> {
        /** Does the work. */
        T call(Lock lock) throws E, InterruptedException;
    }

    /**
     * A function that runs while you hold a lock, and has no result.
     *
     * @param <E> the checked exception that the function may throw
     */
    @FunctionalInterface
    public interface Task<E extends Exception> {
        /** Does the work. */
        void run(Lock lock) throws E, InterruptedException;
    }

    LockRequest(Locks locks, List<String> keys) {
        keys.forEach(Keys::check);
        if (keys.isEmpty() || Set.copyOf(keys).size() < keys.size()) {
            throw new IllegalArgumentException("invalid keys " + keys + ": name one or more keys, each only once");
        }
        this.locks = locks;
        this.keys = keys;
        retryTime = locks.retryTime().orElse(null);
    }

    /**
     * Sets how long the lock stays held if this process dies or can't reach the server, from 1 to 250 seconds. The
     * library renews the lease, so it doesn't limit how long your work may take.
     *
     * <p>The default is 15 seconds. So that a job survives a server's reboot, {@link #schedule} and {@link #oncePer}
     * raise it to a quarter of the job's interval, up to 120 seconds.
     */
    public LockRequest lease(Duration time) {
        lease = Durations.check(named("lease"), time, MIN_LEASE, MAX_LEASE);
        return this;
    }

    /**
     * Makes the lock a semaphore that this many clients can hold at the same time. You can't use such a lock with a
     * fence.
     */
    public LockRequest slots(int slots) {
        require(slots >= 1, "slots " + slots + " must be 1 or more");
        options.addProperty("slots", slots);
        return this;
    }

    /**
     * Requests a shared (read) lock. Any number of clients can hold it together, but not with an exclusive holder. You
     * can't use such a lock with a fence.
     */
    public LockRequest shared() {
        options.addProperty("shared", true);
        return this;
    }

    /** Sets a text of up to 256 bytes that other clients can read with {@link Locks#holders}, such as your address. */
    public LockRequest note(String note) {
        require(note.getBytes(UTF_8).length <= MAX_NOTE_BYTES, "note too long: the limit is 256 bytes");
        options.addProperty("note", note);
        return this;
    }

    /**
     * Keeps the lock unavailable to others for at least this long after you acquired it, even if the work ends sooner
     * or this process dies. The limit is 7 days.
     */
    public LockRequest minimum(Duration time) {
        minimum = Durations.check(named("minimum"), time, Duration.ZERO, Terms.MAX_COOLDOWN);
        options.addProperty("minimum", Durations.millis(time));
        return this;
    }

    /**
     * Limits how long you may hold the lock. After this time, it counts as lost and isn't renewed anymore. It becomes
     * free when the work has ended, or otherwise when its lease runs out. {@link Lock#extend()} restarts the time.
     */
    public LockRequest maximum(Duration time) {
        maximum = Durations.checkPositive(named("maximum"), time);
        return this;
    }

    /**
     * Frees the lock exactly at its {@link #maximum}, even if the work is still running or this process has died. The
     * next holder may then work at the same time.
     */
    public LockRequest releaseAtMaximum() {
        releasesAtMaximum = true;
        return this;
    }

    /** Keeps the lock unavailable for this long after the work has succeeded, up to 7 days. It implies {@link #job}. */
    public LockRequest cooldown(Duration time) {
        cooldown = Durations.check(named("cooldown"), time, Duration.ZERO, Terms.MAX_COOLDOWN);
        return time.isZero() ? this : job();
    }

    /**
     * Records each run, so that it appears on the console's Jobs page. If you close the lock without an
     * {@link Outcome}, the run appears as <i>finished</i>.
     */
    public LockRequest job() {
        options.addProperty("job", true);
        return this;
    }

    /**
     * Triggers an alert if the job hasn't succeeded for this long, up to 400 days. The server remembers the limit even
     * if you remove this option, so pass zero to clear it.
     */
    public LockRequest overdue(Duration time) {
        overdue = Durations.check(named("overdue"), time, Duration.ZERO, MAX_OVERDUE);
        options.addProperty("overdue", Durations.millis(time));
        return job();
    }

    /**
     * Reports a run as slow if it takes longer than this (up to 365 days), but lets it continue. By default, the server
     * derives the limit from the job's recent successful runs.
     */
    public LockRequest warnAfter(Duration time) {
        Durations.check(named("warnAfter"), time, Duration.ofMillis(1), MAX_WARN_AFTER);
        options.addProperty("warn_after", Durations.millis(time));
        return job();
    }

    /** Triggers an alert only after the job has failed in this many periods in a row, from 1 (the default) to 1,000. */
    public LockRequest alertAfter(int periods) {
        require(periods >= 1 && periods <= MAX_ALERT_AFTER, "alertAfter " + periods + " must be 1 to 1000");
        options.addProperty("alert_after", periods);
        return job();
    }

    /**
     * Sends up to 4 KiB of the exception that the work throws to the server, which shows it on the run's page in the
     * console. With {@link #hold}, pass the exception to {@link Lock#noteFailure} yourself.
     */
    public LockRequest keepOutput() {
        keepsOutput = true;
        return job();
    }

    /**
     * Sets whether an admin may ask the work to stop. By default, the work can't be stopped.
     *
     * <p>After such a request, {@link #run} and {@link #call} interrupt the work, and release the lock when it has
     * ended. An interrupt ends a wait for a future or a child process, but those keep running. So allow stops only if
     * your work waits for everything that it has started, even after an interrupt.
     *
     * <p>With {@link #hold}, nothing is interrupted, so the work must call {@link Lock#check} or use
     * {@link Lock#onEnd}.
     */
    public LockRequest stoppable(boolean allowed) {
        stoppable = allowed;
        return this;
    }

    /**
     * Lets the job succeed once in each calendar period, such as once per hour or day, and skips further runs in that
     * period. The length must be a week, or whole seconds that divide a day evenly. The request stops waiting for the
     * lock when the period ends.
     */
    public LockRequest oncePer(Duration length) {
        require(Period.isValid(length),
                "period " + Durations.show(length) + " must be 7 days, or whole seconds that divide a day");
        periods.oncePer = length;
        options.addProperty("once_per", Durations.millis(length));
        return job();
    }

    /**
     * Sets the job's cron schedule, with five fields, such as {@code "0 2 * * 1-5"}. The job succeeds once for each
     * scheduled time, and the other hosts skip that run. The request stops waiting for the lock at the next scheduled
     * time.
     *
     * <p>The library starts no timer, so give {@link #asRunnable} to a scheduler that uses the same schedule.
     */
    public LockRequest schedule(String crontab) {
        options.addProperty("schedule", Objects.requireNonNull(crontab));
        return job();
    }

    /**
     * Triggers an alert if no host has started the job this long after a scheduled time. It needs a {@link #schedule},
     * and the default is 5 minutes.
     */
    public LockRequest lateAfter(Duration time) {
        Durations.check(named("lateAfter"), time, Duration.ofMillis(1), Deadline.FOREVER);
        options.addProperty("late_after", Durations.millis(time));
        return this;
    }

    /**
     * Sets the time zone of {@link #schedule} or {@link #oncePer}. The default is the JVM's time zone, but a schedule
     * uses the environment variable CRON_TZ if that is set.
     */
    public LockRequest zone(ZoneId id) {
        periods.zone = Objects.requireNonNull(id);
        return this;
    }

    /**
     * Sets when this run was due, which decides the scheduled time or period that it counts for. If that period is
     * already over, the request doesn't wait for the lock.
     */
    public LockRequest scheduledAt(Instant time) {
        periods.scheduledAt = Objects.requireNonNull(time);
        return this;
    }

    /**
     * Sets when the program started, for programs that take long to reach this call. That time, instead of the time of
     * the call, then decides the scheduled time or period that the run counts for.
     */
    public LockRequest startedAt(Instant time) {
        periods.startedAt = Objects.requireNonNull(time);
        return this;
    }

    /** Runs the job even if it has already succeeded for this scheduled time or period, or if that period is over. */
    public LockRequest again() {
        options.addProperty("again", true);
        return this;
    }

    /**
     * Lets {@link #asRunnable} accept a job without {@link #schedule}, {@link #oncePer}, {@link #cooldown} and
     * {@link #minimum}. Each call on each host then runs the job, one at a time.
     */
    public LockRequest everyCall() {
        runsEveryCall = true;
        return this;
    }

    /**
     * Sets the outcome that {@link Lock#close()} reports. A try-with-resources block can't see how its work ended, so
     * {@link #hold} and {@link #tryHold} need this for a job with a schedule, a period or a cooldown. Usually, pass
     * {@link Outcome#FAILED}, and call {@code lock.close(Outcome.SUCCEEDED)} wherever the work has succeeded.
     * {@link #run} and {@link #call} are simpler, because they report the outcome themselves.
     */
    public LockRequest defaultOutcome(Outcome outcome) {
        defaultOutcome = Objects.requireNonNull(outcome);
        return this;
    }

    /** Replaces {@link Locks.Builder#retryTime} for this request. */
    public LockRequest retryTime(Duration time) {
        retryTime = Durations.checkNotNegative(named("retry time"), time);
        return this;
    }

    /**
     * Sets a deadline for acquiring the lock, including all retries. At that time, the request fails with the code
     * {@code too_late}. If the server grants the lock later, the library cancels it.
     */
    public LockRequest startBy(Instant time) {
        startBy = Objects.requireNonNull(time);
        return this;
    }

    /**
     * Sets an action to call if the request gives up because the lock stays held. It gets the holder's name and age.
     * It isn't called during a cooldown or a pause, or between two holders.
     */
    public LockRequest onHeld(Consumer<Blocker> action) {
        onHeld = Objects.requireNonNull(action);
        return this;
    }

    /** Sets an action to call if the request gives up because of a cooldown. It gets the cooldown's remaining time. */
    public LockRequest onCooldown(Consumer<Duration> action) {
        onCooldown = Objects.requireNonNull(action);
        return this;
    }

    /** Sets an action to call if the request gives up because an admin has paused the job. */
    public LockRequest onPause(Consumer<Pause> action) {
        onPause = Objects.requireNonNull(action);
        return this;
    }

    /**
     * Acquires the lock and returns it. Close it when your work is done, usually with try-with-resources. The call
     * waits without a time limit, even while no server is available.
     *
     * @throws AlreadyDoneException if the job has already succeeded for this scheduled time or period
     * @throws PausedException if the job has a period or a schedule, and an admin has paused it
     * @throws TicketingException if retrying can't help, for example because the server denies access to the key
     * @throws IllegalArgumentException if the job has a schedule, a period or a cooldown, but no
     *     {@link #defaultOutcome}
     */
    public Lock hold() throws InterruptedException {
        requireOutcome();
        return acquire(Deadline.FOREVER).orElseThrow();
    }

    private void requireOutcome() {
        require(defaultOutcome != null || !isPeriodic() && cooldown.isZero(),
                "close() can't see whether the job has succeeded, so another host would repeat it: use run or call, "
                + "or set defaultOutcome(Outcome.FAILED) and call lock.close(Outcome.SUCCEEDED) after the work");
    }

    private boolean isPeriodic() {
        return periods.oncePer != null || options.has("schedule");
    }

    /**
     * Like {@link #tryHold(Duration)}, but gives up at once if the lock is held. During an outage, it keeps looking for
     * a server for the {@link #retryTime} (30 seconds by default), so in a request handler, pass a short wait instead.
     */
    public Optional<Lock> tryHold() throws InterruptedException {
        return tryHold(Duration.ZERO);
    }

    /**
     * Acquires the lock, waiting for up to the given time.
     *
     * @return the lock, or an empty result if a server answered that the lock stayed held, or that the job is already
     *     done or paused. To learn who holds the lock, use {@link #onHeld}.
     * @throws TicketingException for every other failure, for example if access is denied or no server is reachable
     */
    public Optional<Lock> tryHold(Duration wait) throws InterruptedException {
        requireOutcome();
        return acquireOrSkip(wait);
    }

    private Optional<Lock> acquireOrSkip(Duration wait) throws InterruptedException {
        try {
            return acquire(Durations.checkNotNegative(named("wait"), wait));
        } catch (AlreadyDoneException | PausedException e) {
            return Optional.empty();
        }
    }

    /**
     * Acquires the lock as {@link #hold} does, calls the work in this thread, and returns its result. It then releases
     * the lock and reports the work's {@link Outcome}. If the work returns a {@link java.util.concurrent.Future}, the
     * call waits for that future first. An interrupt cancels it. Because that doesn't stop the work behind a plain
     * {@link java.util.concurrent.CompletableFuture}, its lock stays held until it is complete.
     *
     * <p>If the lock is lost during the work, the library interrupts the thread. The call then throws a
     * {@link TicketingException} with the code {@code lost} in place of the exception that the interrupt caused. Any
     * other exception from the work is thrown unchanged, with the loss attached as a suppressed exception.
     *
     * <p>If the request is {@link #stoppable} and an admin stops the work, the same happens with the code
     * {@code stopped}, but the lock stays held until the work has ended.
     *
     * @throws IllegalArgumentException if the work returns a reactive type such as {@code Mono} or {@code Flux}, which
     *     would run only after the release. Return {@code mono.toFuture()} instead, and keep this blocking call off the
     *     event loop. The check comes after the work, so whatever that has done by then counts as a failed run.
     *     {@code Mono.just} and {@code Mono.empty} are accepted, unless an operator or one of Reactor's hooks, such as
     *     its debug mode, has wrapped them.
     */
    public <T, E extends Exception> T call(Work<T, E> work) throws E, InterruptedException {
        Objects.requireNonNull(work);
        return Runner.call(acquire(Deadline.FOREVER).orElseThrow(), work);
    }

    /**
     * Runs a task while holding the lock, in the same way as {@link #call}.
     *
     * @return true if the task ran, and false if the job had already succeeded for this scheduled time or period
     * @throws PausedException if the job has a period or a schedule, and an admin has paused it
     */
    public <E extends Exception> boolean run(Task<E> task) throws E, InterruptedException {
        Objects.requireNonNull(task);
        Lock lock;
        try {
            lock = acquire(Deadline.FOREVER).orElseThrow();
        } catch (AlreadyDoneException e) {
            return false;
        }
        return Runner.run(lock, task);
    }

    /** Like {@link #run}, but returns false at once if the lock is held. */
    public <E extends Exception> boolean tryRun(Task<E> task) throws E, InterruptedException {
        return tryRun(Duration.ZERO, task);
    }

    /** Like {@link #run}, but also returns false if the lock stays held for the whole wait, or the job is paused. */
    public <E extends Exception> boolean tryRun(Duration wait, Task<E> task) throws E, InterruptedException {
        Objects.requireNonNull(task);
        Optional<Lock> granted = acquireOrSkip(wait);
        if (granted.isEmpty()) {
            return false;
        }
        return Runner.run(granted.get(), task);
    }

    /**
     * Waits until this program is the leader, calls the work in a new thread, and returns its result or throws its
     * exception. If the lock is lost or an admin stops the work, the library interrupts that thread, waits for the
     * work to end, and becomes a candidate again a second later. The call outlasts outages.
     *
     * <p>To shut down, interrupt the calling thread. The call then interrupts the work, waits for it, and hands the
     * lock over, which counts as a success. An exit of the JVM does the same, but waits for 5 seconds at most. If the
     * work returns a future, its task must watch the lock, because only a loss cancels it.
     *
     * @throws TicketingException if retrying can't help, for example because the server denies access to the key
     * @throws IllegalArgumentException if the request has several keys, or an option that contradicts an election.
     *     You can set {@link #note}, {@link #lease}, {@link #maximum} and {@link #stoppable}.
     */
    public <T, E extends Exception> T elect(Work<T, E> work) throws E, InterruptedException {
        Objects.requireNonNull(work);
        boolean hasOthers = !Set.of("note", "job").containsAll(options.keySet()) || hasRest() || releasesAtMaximum;
        require(keys.size() == 1 && !hasOthers && startBy == null,
                "an election has one key, and only the options note, lease, maximum and stoppable");
        Terms terms = terms(true);
        return new Election<>(() -> acquire(terms, Deadline.FOREVER, onHeld, null).orElseThrow(), work).run();
    }

    /**
     * Returns a {@link Runnable} that you can give to a scheduler. Each call runs the task as {@link #run} does.
     *
     * <p>The request must say what keeps other hosts from repeating a run: {@link #schedule}, {@link #oncePer},
     * or a {@link #cooldown} or {@link #minimum} of at least a second. With only the last two, a call doesn't wait for
     * the lock. To run the task in each call on each host, use {@link #everyCall} instead.
     *
     * <p>The runnable never throws, because an exception would end the schedule of a
     * {@link java.util.concurrent.ScheduledExecutorService}. It logs each failure instead, and keeps the thread's
     * interrupt flag set after an interrupt. With a period or a schedule, it stops waiting for the lock 1 second before
     * the next call is due, even if no server answers.
     *
     * @throws IllegalArgumentException from this method itself, if the request's options conflict or lack one of those
     */
    public Runnable asRunnable(Task<?> task) {
        boolean wouldOutwaitRest = hasRest() && !isPeriodic();
        return asRunnable(wouldOutwaitRest ? Duration.ZERO : Deadline.FOREVER, task);
    }

    /** Like {@link #asRunnable(Task)}, but each call waits for at most this time. */
    public Runnable asRunnable(Duration wait, Task<?> task) {
        Objects.requireNonNull(task);
        Durations.checkNotNegative(named("wait"), wait);
        terms(false); // checks the options
        require(isPeriodic() || hasRest() || runsEveryCall, "every host would run this job: "
                + "set schedule, oncePer, cooldown or minimum, or everyCall if you want that");
        if (!isPeriodic() && !runsEveryCall) {
            String guard = cooldown.compareTo(minimum) >= 0 ? "cooldown" : "minimum";
            Durations.check(named(guard), Deadline.max(cooldown, minimum), MIN_GUARD, Terms.MAX_COOLDOWN);
        }
        Throwable origin = new Throwable("the job was defined here");
        String job = "job \"" + String.join("\", \"", keys) + "\": ";
        return () -> Runner.runForScheduler(job, () -> acquireForScheduler(job, wait, origin), task);
    }

    private boolean hasRest() {
        return !cooldown.isZero() || !minimum.isZero();
    }

    /** Returns nothing if the call is skipped, and the log then has the reason. */
    private Optional<Lock> acquireForScheduler(String job, Duration wait, Throwable origin)
            throws InterruptedException {
        Terms terms = terms(false);
        if (terms.period() != null) {
            terms.period().yieldToNextCall();
        }
        boolean hasOwnLimit = !wait.equals(Deadline.FOREVER) || startBy != null;
        if (options.has("schedule") && !hasOwnLimit) {
            terms.period().assumeEnd(options.get("schedule").getAsString());
        }

        try {
            StringBuilder reason = new StringBuilder("the key stayed locked for the entire wait");
            Consumer<Blocker> explain = blocker -> reason.append(": ").append(blocker);
            Optional<Lock> granted = acquire(terms, wait, explain.andThen(onHeld), origin);
            if (granted.isEmpty()) {
                Transport.LOG.log(wait.isZero() ? Level.DEBUG : Level.WARNING, job + "skipped: " + reason);
            }
            return granted;
        } catch (AlreadyDoneException | PausedException e) {
            return Optional.empty();
        }
    }

    private Terms terms(boolean isElection) {
        JsonObject fields = options.deepCopy();
        Period period = periods.choose(keys, fields, overdue, locks.cronZone);
        if (period != null) {
            fields.addProperty("skip_paused", true);
        }
        if (stoppable) {
            fields.addProperty("stoppable", true);
        }
        if (isElection) { // the server then counts the job as a service
            fields.addProperty("job", true);
            fields.addProperty("warn_after", Durations.millis(MAX_WARN_AFTER));
        }

        boolean mustRecord = period != null || !overdue.isZero();
        Duration pace = lease != null ? lease : Terms.DEFAULT_LEASE; // renewals bring the news of a stop or a loss
        Terms terms = new Terms(keys, fields, leaseOrDefault(), pace, minimum, maximum, releasesAtMaximum, cooldown,
                period, mustRecord, keepsOutput, defaultOutcome, isElection);
        require(!terms.isShared() || cooldown.isZero(), "a cooldown needs an exclusive lock");
        return terms;
    }

    private Duration leaseOrDefault() {
        return lease != null ? lease : Terms.defaultLease(options, periods.oncePer);
    }

    private Optional<Lock> acquire(Duration wait) throws InterruptedException {
        return acquire(terms(false), wait, onHeld, null);
    }

    private Optional<Lock> acquire(Terms terms, Duration wait, Consumer<Blocker> whenHeld, Throwable origin)
            throws InterruptedException {
        Acquisition.Limits limits = Acquisition.Limits.of(wait, retryTime, locks, startBy);
        try {
            return new Acquisition(locks, terms, limits, onCooldown, whenHeld, origin).acquire();
        } catch (PausedException e) {
            onPause.accept(e.pause());
            throw e;
        }
    }

    private String named(String option) {
        return Terms.named(keys, option);
    }

    private void require(boolean condition, String rule) {
        Terms.require(keys, condition, rule);
    }

    @Override
    public String toString() {
        return "LockRequest[keys=" + keys + ", lease=" + Durations.show(leaseOrDefault())
                + ", options=" + options + "]";
    }
}
