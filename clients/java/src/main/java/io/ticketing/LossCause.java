package io.ticketing;

import java.util.Locale;

/**
 * Why a lock was lost, as its release tells the server.
 *
 * @param name "maximum", "no_answer", "stalled" or "refused"
 * @param millis how long the lock was held, no server answered, or the process stood still; 0 with "refused"
 */
record LossCause(String name, long millis) {
    static final LossCause REFUSED = new LossCause("refused", 0);

    /** Returns the time for a message. */
    String time() {
        return String.format(Locale.ROOT, "%.1f s", millis / 1000.0);
    }
}
