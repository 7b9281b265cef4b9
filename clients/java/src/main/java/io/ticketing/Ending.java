package io.ticketing;

import java.util.function.BiConsumer;

/**
 * What a release says about the end of the work.
 *
 * @param errored the work has thrown
 * @param gaveUp the key was lost before the work ended
 * @param returned a moment after the work's end, or null if any part of it may still run
 * @param cause why the key was lost, or null if it wasn't or the client can't tell
 */
record Ending(boolean errored, boolean gaveUp, Deadline returned, LossCause cause) {
    /** A release that is this late says when the work ended. */
    private static final long MIN_IDLE_MILLIS = 100;

    /** Rounds the time down, because too much would hide an overlap. */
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
        if (returned == null) {
            return;
        }
        long idle = returned.elapsed().toMillis();
        if (gaveUp || idle >= MIN_IDLE_MILLIS) {
            add.accept("Ticketing-Idle-Ms", Long.toString(Math.max(1, idle)));
        }
    }
}
