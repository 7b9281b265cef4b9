package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The options of an acquire. Invalid ones cause an {@link IllegalArgumentException}. A request can be used again and by
 * several threads, as long as nobody changes it.
 */
public final class LockRequest {
    private static final Duration MIN_LEASE = Duration.ofSeconds(1);
    private static final Duration MAX_LEASE = Duration.ofSeconds(250);
    private static final Duration MAX_OVERDUE = Duration.ofDays(400);
    private static final Duration MAX_WARN_AFTER = Duration.ofDays(365);
    private static final int MAX_ALERT_AFTER = 1000;
    private static final int MAX_NOTE_BYTES = 256;

    private final Locks locks;
    private final List<String> keys;
    /** The options that only the server needs. */
    private final JsonObject options = new JsonObject();
    private Duration lease = Duration.ofSeconds(15);
    private Duration minimum = Duration.ZERO;
    private Duration maximum = Deadline.FOREVER;
    private Duration cooldown = Duration.ZERO;
    private Duration overdue = Duration.ZERO;
    /** Null unless the program has set one, here or for the client. */
    private Duration retryTime;
    private Instant startBy;
    private Consumer<Duration> onCooldown = left -> { };
    private Consumer<Pause> onPause = pause -> { };
    private boolean stoppable;
    private boolean keepsOutput;
    private Duration oncePer;
    private ZoneId zone;
    private Instant scheduledAt;
    private Instant startedAt;

    /**
     * Work under a lock that has a result.
     *
     * @param <T> the result
     * @param <E> the checked exception of the work
     */
    @FunctionalInterface
    public interface Work<T, E extends Exception> {
        /** Does the work. */
        T call(Lock lock) throws E, InterruptedException;
    }

    /**
     * Work under a lock that has no result.
     *
     * @param <E> the checked exception of the work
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

    /** Sets how long the lock outlives a dead or cut-off holder: 1 to 250 s. The default is 15 s. */
    public LockRequest lease(Duration time) {
        lease = Durations.check(named("lease"), time, MIN_LEASE, MAX_LEASE);
        return this;
    }

    /** Lets up to this number of clients hold the key at once. The tokens of such locks can't fence. */
    public LockRequest slots(int slots) {
        require(slots >= 1, "slots " + slots + " must be 1 or more");
        options.addProperty("slots", slots);
        return this;
    }

    /** Shares the key with any number of other shared holders. The tokens of such locks can't fence. */
    public LockRequest shared() {
        options.addProperty("shared", true);
        return this;
    }

    /** Sets a text of up to 256 bytes for observers, such as the address of this process. */
    public LockRequest note(String note) {
        require(note.getBytes(UTF_8).length <= MAX_NOTE_BYTES, "note too long: the limit is 256 bytes");
        options.addProperty("note", note);
        return this;
    }

    /** Keeps the key unavailable for this time from the grant, up to 7 days, also if this process dies. */
    public LockRequest minimum(Duration time) {
        minimum = Durations.check(named("minimum"), time, Duration.ZERO, Terms.MAX_COOLDOWN);
        options.addProperty("minimum", Durations.millis(time));
        return this;
    }

    /** Releases the lock this long after the grant, even if the work goes on. The lock then counts as lost. */
    public LockRequest maximum(Duration time) {
        maximum = Durations.checkNotNegative(named("maximum"), time);
        return this;
    }

    /** Keeps the key unavailable for this time after a success, up to 7 days. It implies {@link #job}. */
    public LockRequest cooldown(Duration time) {
        cooldown = Durations.check(named("cooldown"), time, Duration.ZERO, Terms.MAX_COOLDOWN);
        return time.isZero() ? this : job();
    }

    /** Shows the runs of this key on the Jobs page. A run without an {@link Outcome} appears as <i>finished</i>. */
    public LockRequest job() {
        options.addProperty("job", true);
        return this;
    }

    /** Reports the job to operators when it has had no success for this long, up to 400 days. Zero removes that. */
    public LockRequest overdue(Duration time) {
        overdue = Durations.check(named("overdue"), time, Duration.ZERO, MAX_OVERDUE);
        options.addProperty("overdue", Durations.millis(time));
        return job();
    }

    /** Reports a run to operators when it takes longer, up to 365 days. The default depends on recent successes. */
    public LockRequest warnAfter(Duration time) {
        Durations.check(named("warnAfter"), time, Duration.ofMillis(1), MAX_WARN_AFTER);
        options.addProperty("warn_after", Durations.millis(time));
        return job();
    }

    /** Alerts operators only after failures in this many periods in a row: 1 to 1000. The default is 1. */
    public LockRequest alertAfter(int periods) {
        require(periods >= 1 && periods <= MAX_ALERT_AFTER, "alertAfter " + periods + " must be 1 to 1000");
        options.addProperty("alert_after", periods);
        return job();
    }

    /** Sends up to 4 KiB of the work's exception to the page of the run. See {@link Lock#noteFailure}. */
    public LockRequest keepOutput() {
        keepsOutput = true;
        return job();
    }

    /**
     * Says whether operators may ask the work to stop. By default they may not.
     *
     * <p>{@link #run} and {@link #call} then interrupt the work, and release the lock when it has ended. An interrupt
     * ends a wait for a future or a child process, but not their work. So allow it only if the work waits for what it
     * has started, also after an interrupt. With {@link #hold}, it must check its lock or have an action for its end.
     */
    public LockRequest stoppable(boolean allowed) {
        stoppable = allowed;
        return this;
    }

    /**
     * Lets the job succeed once in each period of the calendar. The length is a week, or whole seconds that divide a
     * day. The wait ends with the period.
     */
    public LockRequest oncePer(Duration length) {
        require(Period.isValid(length),
                "period " + Durations.show(length) + " must be 7 days, or whole seconds that divide a day");
        oncePer = length;
        options.addProperty("once_per", Durations.millis(length));
        return job();
    }

    /**
     * Lets the job succeed once for each tick of a crontab schedule with five fields, such as {@code "0 2 * * 1-5"}.
     * It starts nothing: give {@link #asRunnable} to a scheduler with the same times. The wait ends at the next
     * tick.
     */
    public LockRequest schedule(String crontab) {
        options.addProperty("schedule", Objects.requireNonNull(crontab));
        return job();
    }

    /** Reports a job with a schedule to operators if nobody asks this soon after a tick. The default is 5 minutes. */
    public LockRequest lateAfter(Duration time) {
        Durations.check(named("lateAfter"), time, Duration.ofMillis(1), Deadline.FOREVER);
        options.addProperty("late_after", Durations.millis(time));
        return this;
    }

    /** Sets the time zone of the period or schedule. The default is Java's, and for a schedule first CRON_TZ. */
    public LockRequest zone(ZoneId id) {
        zone = Objects.requireNonNull(id);
        return this;
    }

    /** Chooses the period by the time at which the run was due. If that period is over, the acquire doesn't wait. */
    public LockRequest scheduledAt(Instant time) {
        scheduledAt = Objects.requireNonNull(time);
        return this;
    }

    /** Chooses the period by this time instead of that of the call, for programs that start slowly. */
    public LockRequest startedAt(Instant time) {
        startedAt = Objects.requireNonNull(time);
        return this;
    }

    /** Runs the job although its period is done or over. */
    public LockRequest again() {
        options.addProperty("again", true);
        return this;
    }

    /** Replaces {@link Locks.Builder#retryTime} for this request. */
    public LockRequest retryTime(Duration time) {
        retryTime = Durations.checkNotNegative(named("retry time"), time);
        return this;
    }

    /** Ends the wait and all retries at this time, with the code {@code too_late}. A later grant is cancelled. */
    public LockRequest startBy(Instant time) {
        startBy = Objects.requireNonNull(time);
        return this;
    }

    /** Calls an action with the time that is left, if the request gives up because the key is cooling down. */
    public LockRequest onCooldown(Consumer<Duration> action) {
        onCooldown = Objects.requireNonNull(action);
        return this;
    }

    /** Calls an action if the request gives up because an operator has paused the job. */
    public LockRequest onPause(Consumer<Pause> action) {
        onPause = Objects.requireNonNull(action);
        return this;
    }

    /**
     * Waits for the lock without limit, also while no server is available.
     *
     * @throws AlreadyDoneException if the job has succeeded in this period
     * @throws PausedException if the job has a period or a schedule, and is paused
     * @throws TicketingException if a retry can't help, for example after a denial
     */
    public Lock hold() throws InterruptedException {
        return acquire(Deadline.FOREVER).orElseThrow();
    }

    /** Like {@link #tryHold(Duration)}, but gives up at once if the lock is held. */
    public Optional<Lock> tryHold() throws InterruptedException {
        return tryHold(Duration.ZERO);
    }

    /**
     * Waits for the lock for up to this time.
     *
     * @return empty only if a server answered that the key stayed locked, or that the job is done or paused
     * @throws TicketingException for every other failure, such as a denial or an unreachable server
     */
    public Optional<Lock> tryHold(Duration wait) throws InterruptedException {
        try {
            return acquire(Durations.checkNotNegative(named("wait"), wait));
        } catch (AlreadyDoneException | PausedException e) {
            return Optional.empty();
        }
    }

    /**
     * Waits for the lock as {@link #hold} does, calls the work in this thread, and closes the lock with the work's
     * {@link Outcome}. If the work returns a {@link java.util.concurrent.Future}, the call also waits for that.
     *
     * <p>If the lock ends early, the thread is interrupted, and the call throws a {@link TicketingException} with the
     * code {@code lost} instead of the effect of that interrupt. Any other exception of the work is thrown as it is,
     * with the loss as a suppressed exception. If the request is {@link #stoppable}, an operator's stop does the same
     * with the code {@code stopped}, but the lock stays held until the work has ended.
     */
    public <T, E extends Exception> T call(Work<T, E> work) throws E, InterruptedException {
        Objects.requireNonNull(work);
        return Runner.call(hold(), work);
    }

    /**
     * Like {@link #call}, without a result. Returns false only if the job has already succeeded in this period.
     *
     * @throws PausedException if the job has a period or a schedule, and is paused
     */
    public <E extends Exception> boolean run(Task<E> task) throws E, InterruptedException {
        Objects.requireNonNull(task);
        Lock lock;
        try {
            lock = hold();
        } catch (AlreadyDoneException e) {
            return false;
        }
        return runUnder(lock, task);
    }

    /** Like {@link #run}, but returns false at once if the lock is held. */
    public <E extends Exception> boolean tryRun(Task<E> task) throws E, InterruptedException {
        return tryRun(Duration.ZERO, task);
    }

    /** Like {@link #run}, but also returns false if the key stays locked for this time, or the job is paused. */
    public <E extends Exception> boolean tryRun(Duration wait, Task<E> task) throws E, InterruptedException {
        Objects.requireNonNull(task);
        Optional<Lock> granted = tryHold(wait);
        if (granted.isEmpty()) {
            return false;
        }
        return runUnder(granted.get(), task);
    }

    /**
     * Returns the job for a scheduler. Each of its calls does what {@link #run} does, but it never throws, because that
     * would end the schedule of a {@link java.util.concurrent.ScheduledExecutorService}. It logs each failure instead,
     * and leaves an interrupt set. With a period or a schedule, it stops waiting 1 s before the next call is due, also
     * if no server answers.
     *
     * @throws IllegalArgumentException now, if the options don't fit together
     */
    public Runnable asRunnable(Task<?> task) {
        return asRunnable(Deadline.FOREVER, task);
    }

    /** Like {@link #asRunnable(Task)}, but each call waits for at most this time. */
    public Runnable asRunnable(Duration wait, Task<?> task) {
        Objects.requireNonNull(task);
        Durations.checkNotNegative(named("wait"), wait);
        terms(); // checks the options
        return () -> runForScheduler(wait, task);
    }

    private void runForScheduler(Duration wait, Task<?> task) {
        String job = "job \"" + String.join("\", \"", keys) + "\": ";
        try {
            Optional<Lock> granted = acquireForScheduler(job, wait);
            if (granted.isPresent()) {
                runUnder(granted.get(), task);
            }
        } catch (InterruptedException e) {
            Transport.LOG.log(Level.WARNING, job + "interrupted");
            Thread.currentThread().interrupt();
        } catch (TicketingException e) {
            Transport.LOG.log(Level.WARNING, job + "this call ended without a success: " + e.getMessage(), e);
        } catch (Throwable e) {
            Transport.LOG.log(Level.ERROR, job + "failed: " + e, e);
        }
    }

    /** Returns nothing if the call is skipped, and the log then has the reason. */
    private Optional<Lock> acquireForScheduler(String job, Duration wait) throws InterruptedException {
        Terms terms = terms();
        if (terms.period() != null) {
            terms.period().yieldToNextCall();
        }
        boolean hasOwnLimit = !wait.equals(Deadline.FOREVER) || startBy != null;
        if (options.has("schedule") && !hasOwnLimit) {
            terms.period().assumeEnd(options.get("schedule").getAsString());
        }

        try {
            Optional<Lock> granted = acquire(terms, wait);
            if (granted.isEmpty()) {
                Transport.LOG.log(wait.isZero() ? Level.DEBUG : Level.WARNING,
                        job + "skipped: the key stayed locked for the entire wait");
            }
            return granted;
        } catch (AlreadyDoneException | PausedException e) {
            return Optional.empty();
        }
    }

    private static <E extends Exception> boolean runUnder(Lock granted, Task<E> task) throws E, InterruptedException {
        return Runner.call(granted, lock -> {
            task.run(lock);
            return true;
        });
    }

    private Terms terms() {
        JsonObject fields = options.deepCopy();
        Period period = choosePeriod(fields);
        if (period != null) {
            fields.addProperty("skip_paused", true);
        }
        if (stoppable) {
            fields.addProperty("stoppable", true);
        }

        boolean mustRecord = period != null || !overdue.isZero();
        Terms terms = new Terms(keys, fields, lease, minimum, maximum, cooldown, period, mustRecord, keepsOutput);
        require(!terms.isShared() || cooldown.isZero(), "a cooldown needs an exclusive lock");
        return terms;
    }

    private Optional<Lock> acquire(Duration wait) throws InterruptedException {
        return acquire(terms(), wait);
    }

    private Optional<Lock> acquire(Terms terms, Duration wait) throws InterruptedException {
        try {
            return new Acquisition(locks, terms, limits(wait), onCooldown).acquire();
        } catch (PausedException e) {
            onPause.accept(e.pause());
            throw e;
        }
    }

    private Acquisition.Limits limits(Duration wait) {
        if (retryTime != null) {
            return Acquisition.Limits.patient(wait, retryTime, startBy);
        }
        return wait.isZero() ? Acquisition.Limits.patient(wait, locks.retryTimeOrDefault(), startBy)
                : Acquisition.Limits.punctual(wait, startBy);
    }

    /** Adds the zone and the start to the fields of a periodic job, and returns its period. Other requests get null. */
    private Period choosePeriod(JsonObject fields) {
        boolean hasSchedule = fields.has("schedule");
        require(hasSchedule || !fields.has("late_after"), "lateAfter needs a schedule");
        if (!hasSchedule && oncePer == null) {
            require(zone == null && scheduledAt == null && startedAt == null && !fields.has("again"),
                    "zone, scheduledAt, startedAt and again need oncePer or a schedule");
            return null;
        }
        require(!hasSchedule || oncePer == null, "oncePer and schedule exclude each other");
        require(keys.size() == 1, "a period or a schedule needs exactly one key");
        if (oncePer != null && !overdue.isZero() && overdue.compareTo(oncePer) <= 0) {
            Transport.LOG.log(Level.WARNING, "job \"{0}\": overdue is not longer than the period, "
                    + "so the job can be reported although no run is missing", keys.get(0));
        }

        ZoneId calendar = zone != null ? zone : defaultZone(hasSchedule);
        Instant start = scheduledAt != null ? scheduledAt : Objects.requireNonNullElseGet(startedAt, Instant::now);
        // Only a schedule tells the two apart, and servers before 0.3.0 know only scheduled_at.
        boolean mayBeEarly = hasSchedule && scheduledAt == null;
        fields.addProperty("zone", Period.nameOf(calendar));
        fields.addProperty(mayBeEarly ? "started_at" : "scheduled_at", Period.format(start));
        return new Period(oncePer, start, calendar, fields.has("again"));
    }

    private ZoneId defaultZone(boolean hasSchedule) {
        if (!hasSchedule || locks.cronZone == null) {
            return ZoneId.systemDefault();
        }
        try {
            return ZoneId.of(locks.cronZone);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "unknown zone " + Text.quote(locks.cronZone) + " in CRON_TZ: use a name such as Europe/Berlin", e);
        }
    }

    private String named(String option) {
        return option + " of \"" + String.join("\", \"", keys) + "\"";
    }

    private void require(boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException("invalid " + named("options") + ": " + rule);
        }
    }

    @Override
    public String toString() {
        return "LockRequest[keys=" + keys + ", lease=" + Durations.show(lease) + ", options=" + options + "]";
    }
}
