package io.ticketing;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Decides which of a client's calls may wait at the server, where each needs a connection. The others wait here, in the
 * order of their arrival. The first call for a key always has its turn, so a held key never blocks another.
 *
 * <p>Its monitor guards all state. No thread waits on it, because that would pin the carrier of a virtual thread.
 */
final class Turns {
    static final int MAX_PER_KEY = 64;
    /** The limit for all keys together, which doesn't count the first turn of each. */
    static final int MAX_EXTRA = 256;

    private final Map<String, Line> lines = new HashMap<>();
    private int extra;

    /** The calls for one key. */
    private static final class Line {
        private final Set<Place> waiting = new LinkedHashSet<>();
        private int turns;
    }

    /** One call's place in the line of its key. */
    final class Place implements AutoCloseable {
        private final String key;
        private final CountDownLatch turn = new CountDownLatch(1);

        private Place(String key) {
            this.key = key;
        }

        /** Waits for up to a time, and reports whether the call has its turn. */
        boolean await(Duration time) throws InterruptedException {
            admit(key); // the calls for other keys may have made room
            return turn.await(time.toNanos(), TimeUnit.NANOSECONDS);
        }

        @Override
        public void close() {
            leave(this);
        }
    }

    /** Returns the last place in the line of a key. The caller must close it once. */
    synchronized Place join(String key) {
        Place place = new Place(key);
        lines.computeIfAbsent(key, absent -> new Line()).waiting.add(place);
        admit(key);
        return place;
    }

    /** Reports whether no call is in the line of a key. */
    synchronized boolean isUnused(String key) {
        return !lines.containsKey(key);
    }

    private synchronized void leave(Place place) {
        Line line = lines.get(place.key);
        boolean wasWaiting = line.waiting.remove(place);
        if (wasWaiting) {
            return;
        }
        line.turns--;
        if (line.turns > 0) {
            extra--;
        }
        admit(place.key);
        if (line.turns == 0) {
            lines.remove(place.key);
        }
    }

    private synchronized void admit(String key) {
        Line line = lines.get(key);
        while (!line.waiting.isEmpty() && hasRoom(line)) {
            Place next = line.waiting.iterator().next();
            line.waiting.remove(next);
            if (line.turns > 0) {
                extra++;
            }
            line.turns++;
            next.turn.countDown();
        }
    }

    private boolean hasRoom(Line line) {
        return line.turns == 0 || line.turns < MAX_PER_KEY && extra < MAX_EXTRA;
    }
}
