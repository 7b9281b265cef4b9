package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The options of an acquire. Invalid ones cause an {@link IllegalArgumentException}. It is not thread-safe. */
public final class LockRequest {
    static final Duration MAX_COOLDOWN = Duration.ofDays(7);

    private static final Duration MIN_LEASE = Duration.ofSeconds(1);
    private static final Duration MAX_LEASE = Duration.ofSeconds(250);
    private static final Duration MAX_WAIT = Duration.ofDays(365);
    private static final int MAX_NOTE_BYTES = 256;
    private static final int MAX_HOLDING = 16;
    /** The first poll is short, because its answer has the stamp that keeps the place in the queue. */
    private static final Duration FIRST_POLL = Duration.ofSeconds(1);
    private static final Duration POLL = Duration.ofSeconds(20);
    /** How long after its poll a working server answers. */
    private static final Duration ANSWER_TIME = Duration.ofSeconds(10);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(10);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    private static final Duration FIRST_WARNING = Duration.ofSeconds(5);
    private static final Duration NEXT_WARNING = Duration.ofMinutes(1);

    private final Locks locks;
    private final String key;
    private final JsonObject options;
    private Duration lease = Duration.ofSeconds(15);
    private Duration maximum = Deadline.FOREVER;

    LockRequest(Locks locks, String key) {
        if (!Keys.isValid(key)) {
            throw new IllegalArgumentException(
                    "invalid key: use 1 to 128 bytes without spaces and line breaks, or call Keys.fromName");
        }
        this.locks = locks;
        this.key = key;
        options = locks.transport.request(key);
    }

    /** Sets how long the lock outlives a dead or cut-off holder: 1 to 250 s. The default is 15 s. */
    public LockRequest lease(Duration time) {
        lease = check("lease", time, MIN_LEASE, MAX_LEASE);
        return this;
    }

    /** Lets up to this number of clients hold the key at once. The tokens of such locks can't fence. */
    public LockRequest slots(int slots) {
        if (slots < 1) {
            throw new IllegalArgumentException("invalid slots " + slots + ": use 1 or more");
        }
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
        if (note.getBytes(UTF_8).length > MAX_NOTE_BYTES) {
            throw new IllegalArgumentException("note too long: the limit is " + MAX_NOTE_BYTES + " bytes");
        }
        options.addProperty("note", note);
        return this;
    }

    /** Keeps the key unavailable for this time from the grant, up to 7 days, also if this process dies. */
    public LockRequest minimum(Duration time) {
        options.addProperty("minimum", Transport.millis(check("minimum", time, Duration.ZERO, MAX_COOLDOWN)));
        return this;
    }

    /** Releases the lock this long after the grant, even if the work goes on. The lock then counts as lost. */
    public LockRequest maximum(Duration time) {
        maximum = checkNotNegative("maximum", time);
        return this;
    }

    /** Shows the runs of this key on the Jobs page, as <i>finished</i>. */
    public LockRequest job() {
        options.addProperty("job", true);
        return this;
    }

    /**
     * Waits for the lock without limit, also while no server is available.
     *
     * @throws TicketingException if a retry can't help, for example after a denial
     */
    public Lock hold() throws InterruptedException {
        return tryHold(Deadline.FOREVER).orElseThrow();
    }

    /** Like {@link #tryHold(Duration)}, but gives up at once if the lock is held. */
    public Optional<Lock> tryHold() throws InterruptedException {
        return tryHold(Duration.ZERO);
    }

    /**
     * Waits for the lock for up to this time.
     *
     * @return empty only if a server answered that the key stayed locked
     * @throws TicketingException for every other failure, such as a denial or an unreachable server
     */
    public Optional<Lock> tryHold(Duration wait) throws InterruptedException {
        JsonObject body = options.deepCopy();
        if (!checkNotNegative("wait", wait).isZero()) {
            body.add("holding", holding());
        }
        return new Claim(body).acquire(wait);
    }

    /** Returns the tokens that this thread keeps while it waits, so that the server can show deadlocks. */
    private JsonArray holding() {
        List<Lock> own = locks.held.stream().filter(lock -> lock.thread == Thread.currentThread()).toList();
        if (own.stream().anyMatch(lock -> lock.key().equals(key))) {
            throw new TicketingException("acquire", key, "nested", "this thread holds it, and locks are not reentrant");
        }
        JsonArray tokens = new JsonArray();
        own.stream().limit(MAX_HOLDING).forEach(lock -> tokens.add(Long.toUnsignedString(lock.token())));
        return tokens;
    }

    static Duration checkNotNegative(String name, Duration time) {
        return check(name, Deadline.min(time, Deadline.FOREVER), Duration.ZERO, Deadline.FOREVER);
    }

    static Duration check(String name, Duration time, Duration least, Duration most) {
        if (time.compareTo(least) < 0 || time.compareTo(most) > 0) {
            throw new IllegalArgumentException("invalid " + name + " " + time + ": use " + least + " to " + most);
        }
        return time;
    }

    /** The attempts of one acquire. */
    private final class Claim {
        private final String secret = UUID.randomUUID().toString();
        private final long began = System.nanoTime();
        private final JsonObject body;
        /** An attempt may have a grant that no Lock holds. */
        private boolean mayHold;

        Claim(JsonObject body) {
            this.body = body;
            body.addProperty("claim", secret);
            body.addProperty("lease", Transport.millis(Lock.leaseWithin(lease, maximum)));
        }

        Optional<Lock> acquire(Duration wait) throws InterruptedException {
            try {
                Answer answer = decide(Deadline.after(wait), Deadline.after(wait.isZero() ? locks.retryTime : wait));
                mayHold = false;
                if (answer.is("held")) {
                    return Optional.empty();
                }
                return Optional.of(Lock.start(locks, key, answer, lease, maximum));
            } finally {
                if (mayHold) {
                    cancel();
                }
            }
        }

        /** Returns a grant or the answer "held". */
        private Answer decide(Deadline waitEnd, Deadline retryEnd) throws InterruptedException {
            Duration pause = FIRST_PAUSE;
            Deadline warning = Deadline.after(FIRST_WARNING);
            while (true) {
                Answer answer = attempt(Deadline.min(waitEnd.left(), MAX_WAIT));
                if (answer.is(Answer.OK) || answer.is("held")) {
                    return answer;
                }
                if (answer.is("waiting")) {
                    pause = FIRST_PAUSE;
                    continue;
                }
                if (!answer.isTemporary() || retryEnd.passed()) {
                    throw answer.exception("acquire", key);
                }
                if (warning.passed()) {
                    Transport.LOG.log(Level.WARNING, "acquire \"{0}\": still retrying: {1}", key, answer);
                    warning = Deadline.after(NEXT_WARNING);
                }
                Transport.sleepAbout(Deadline.min(pause, retryEnd.left()));
                pause = Deadline.min(pause.multipliedBy(2), LONGEST_PAUSE);
            }
        }

        private Answer attempt(Duration wait) throws InterruptedException {
            Duration poll = body.has("stamp") ? POLL : FIRST_POLL;
            body.addProperty("wait", Transport.millis(wait));
            body.addProperty("poll", Transport.millis(poll));
            boolean earlierMayHold = mayHold;
            mayHold = true;
            Answer answer = locks.transport.send("acquire", body, Deadline.min(wait, poll).plus(ANSWER_TIME));
            if (answer.is(Answer.OK) && Lock.usable(answer.leaseEnd(), lease).isZero()) {
                answer = Answer.failure(Answer.UNKNOWN, "the grant arrived too late; use a longer lease");
            }
            mayHold = earlierMayHold || answer.is(Answer.UNKNOWN) || answer.is("waiting") || answer.is("superseded");
            if (answer.stamp() != null) {
                body.addProperty("stamp", answer.stamp());
            }
            Duration waited = Duration.ofNanos(System.nanoTime() - began);
            body.addProperty("waited", Transport.millis(Deadline.min(waited, MAX_WAIT)));
            return answer;
        }

        private void cancel() {
            JsonObject cancel = locks.transport.request(key);
            cancel.addProperty("claim", secret);
            Answer answer = locks.transport.end("cancel", cancel);
            if (!answer.is(Answer.OK)) {
                Transport.LOG.log(Level.WARNING,
                        "cancel \"{0}\": the key may stay locked for its lease or minimum: {1}", key, answer);
            }
        }
    }
}
