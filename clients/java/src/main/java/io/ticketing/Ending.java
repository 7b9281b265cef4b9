package io.ticketing;

import com.google.gson.JsonObject;
import java.util.function.BiConsumer;

/**
 * What a release says about the end of the work.
 *
 * @param errored the work has thrown
 * @param gaveUp the key was lost before the work ended
 * @param returned a moment after the work's end, or null if any part of it may still run
 * @param isInTime the work of a job ended while its lease was running; even the first attempt says so, because it can
 *     arrive after the lease
 * @param cause why the key was lost, or null if it wasn't or the client can't tell
 */
record Ending(boolean errored, boolean gaveUp, Deadline returned, boolean isInTime, LossCause cause) {
    /** A release that is this late says when the work ended. */
    private static final long MIN_IDLE_MILLIS = 100;

    void forEachHeader(BiConsumer<String, String> add) {
        if (errored) {
            add.accept("Ticketing-Errored", "true");
        }
        if (gaveUp) {
            add.accept("Ticketing-Gave-Up", "true");
        }
        if (cause != null) {
            add.accept("Ticketing-Loss", cause.name());
            if (!cause.equals(LossCause.REFUSED)) {
                add.accept("Ticketing-Loss-Ms", Long.toString(Math.max(1, cause.millis())));
            }
        }
        long idle = idleMillis();
        if (idle > 0) {
            add.accept("Ticketing-Idle-Ms", Long.toString(idle));
        }
        if (idle > 0 && isInTime) {
            add.accept("Ticketing-In-Time", "true");
        }
    }

    /** Adds the fields for the entry of a batch, which has none for a loss or a job. */
    void addTo(JsonObject entry) {
        if (errored) {
            entry.addProperty("errored", true);
        }
        long idle = idleMillis();
        if (idle > 0) {
            entry.addProperty("idle_ms", idle);
        }
    }

    /** Returns zero if the release leaves the time out. It rounds down, because too much would hide an overlap. */
    private long idleMillis() {
        if (returned == null) {
            return 0;
        }
        long idle = returned.elapsed().toMillis();
        return isInTime || gaveUp || idle >= MIN_IDLE_MILLIS ? Math.max(1, idle) : 0;
    }
}
