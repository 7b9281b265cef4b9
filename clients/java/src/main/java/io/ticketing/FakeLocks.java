package io.ticketing;

import java.util.List;
import java.util.Map;

/**
 * Locks in memory, for unit tests without a server.
 *
 * <pre>{@code
 * FakeLocks fake = new FakeLocks();
 * Importer importer = new Importer(fake.locks());
 * }</pre>
 *
 * <p>Waits, slots, notes, minimums, cooldowns, periods and observers work, in real time. Leases don't expire, and
 * waiters have no order. A schedule has a tick in each minute, whatever its fields say. It is thread-safe.
 */
public final class FakeLocks {
    private final FakeServer server = new FakeServer();
    private final Locks locks = client("test");
    private final Locks others = client("another client");

    /** Creates a fake in which all keys are free. It reads no variables. */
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
     * Takes a key from its holders, as an outage or an operator would. They know it when this call returns.
     *
     * @throws IllegalStateException if nobody holds the key
     */
    public void takeAway(String key) {
        if (!server.evict(key)) {
            throw new IllegalStateException("take away \"" + key + "\": nobody holds the key");
        }
        for (Hold hold : Hold.all()) {
            boolean isOurs = hold.locks == locks || hold.locks == others;
            if (isOurs && hold.grants().stream().anyMatch(grant -> grant.key().equals(key))) {
                hold.revoke(key);
            }
        }
    }

    /** Lets another client hold a key until the returned lock is closed. It waits if the key is locked. */
    public Lock holdElsewhere(String key) throws InterruptedException {
        return others.hold(key).handOff();
    }

    /** Reports whether anybody holds a key. */
    public boolean isHeld(String key) {
        return server.isHeld(key);
    }

    /** Returns the outcomes that were reported for a key, oldest first. */
    public List<Outcome> outcomes(String key) {
        return server.outcomes(key);
    }
}
