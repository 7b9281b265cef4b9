package io.ticketing;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * An in-memory lock server for unit tests. Pass {@link #locks} to the code under test:
 *
 * <pre>{@code
 * FakeLocks fake = new FakeLocks();
 * Importer importer = new Importer(fake.locks());
 * }</pre>
 *
 * <p>Waits, slots, notes, minimums, maximums, cooldowns, periods, elections and observers all work, using the real
 * clock. Unlike with a real server, leases never expire, waiters get a lock in no particular order, and every schedule
 * counts as due once a minute, whatever its fields say. This class is thread-safe.
 */
public final class FakeLocks {
    private static final String OPERATOR = "an operator";

    private final FakeServer server = new FakeServer();
    private final Locks locks = client("test");
    private final Locks others = client("another client");

    /** Creates a fake in which all locks are free. It doesn't read any environment variables. */
    public FakeLocks() {
    }

    private Locks client(String name) {
        return new Locks.Builder(Map.of()).name(name).build(List.of(server));
    }

    /** Returns the client to pass to the code under test. */
    public Locks locks() {
        return locks;
    }

    /**
     * Makes the holders of a key lose their lock, as an outage or an admin would. They can see the loss by the time
     * this call returns.
     *
     * @throws IllegalStateException if the lock isn't held
     */
    public void takeAway(String key) {
        if (!server.evict(key)) {
            throw new IllegalStateException("take away \"" + key + "\": nobody holds the key");
        }
        holdsOf(key).forEach(hold -> hold.revoke(key));
    }

    /**
     * Asks the holders of a key to stop, as an admin would. They can see the request by the time this call returns.
     *
     * @throws IllegalStateException if the lock isn't held, or a holder isn't {@link LockRequest#stoppable}
     */
    public void stop(String key, String reason) {
        List<Hold> holds = holdsOf(key);
        if (holds.isEmpty()) {
            throw new IllegalStateException("stop \"" + key + "\": nobody holds the key");
        }
        if (!holds.stream().allMatch(hold -> hold.terms.options().has("stoppable"))) {
            throw new IllegalStateException("stop \"" + key + "\": its holder is not stoppable");
        }
        holds.forEach(hold -> hold.askToStop(new Stop(key, OPERATOR, reason)));
    }

    /** Pauses a job for the given time, or until you call {@link #resume}. A run that is in progress continues. */
    public void pause(String key, Duration time, String reason) {
        server.pause(key, new Pause(OPERATOR, reason, Instant.now().plus(time)));
    }

    /** Ends the pause of a job. */
    public void resume(String key) {
        server.pause(key, null);
    }

    private List<Hold> holdsOf(String key) {
        return Hold.all().stream()
                .filter(hold -> hold.locks == locks || hold.locks == others)
                .filter(hold -> hold.grants().stream().anyMatch(grant -> grant.key().equals(key)))
                .toList();
    }

    /** Simulates another client that holds the lock until you close the result. It waits if the lock is held. */
    public Lock holdElsewhere(String key) throws InterruptedException {
        Lock lock = others.hold(key).handOff();
        lock.hold.isSimulated = true;
        return lock;
    }

    /** Reports whether anybody holds a key. */
    public boolean isHeld(String key) {
        return server.isHeld(key);
    }

    /** Returns the outcomes that were reported for a key, oldest first. */
    public List<Outcome> outcomes(String key) {
        return server.outcomes(key);
    }

    /** Returns the exceptions that runs with {@link LockRequest#keepOutput} have sent for a key, oldest first. */
    public List<String> outputs(String key) {
        return server.outputs(key);
    }
}
