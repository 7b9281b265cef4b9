package io.ticketing;

import java.io.Serializable;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Says who held a lock when the wait for it ended. Get it from {@link LockRequest#onHeld} or
 * {@link TicketingException#blocker}. Its {@code toString} is safe to log.
 *
 * @param key the key that the call was waiting for
 * @param holder the name of the client that has held the lock longest, which can be empty. If the holders differ in
 *     their slots, only those with the fewest count. Escape the name before you display it.
 * @param heldFor the time since that client acquired the lock, not counting the servers' outages
 * @param holderCount the number of holders, which is more than 1 only for a semaphore or a shared lock
 */
public record Blocker(String key, String holder, Duration heldFor, long holderCount) implements Serializable {
    private static final int MAX_COUNT_DIGITS = 18;

    /** Returns the holder that an answer to an acquire names. */
    static Optional<Blocker> of(String key, Answer answer) {
        Optional<String> count = answer.text("holder_count").filter(text -> Text.isDigits(text, MAX_COUNT_DIGITS));
        return count.flatMap(digits -> answer.millis("held_ms")
                .map(age -> new Blocker(key, answer.text("holder").orElse(""), age, Long.parseLong(digits))));
    }

    @Override
    public String toString() {
        String who = holder.isEmpty() ? "a client without a name" : Text.quote(holder);
        Duration age = heldFor.toMinutes() == 0 ? heldFor : heldFor.truncatedTo(ChronoUnit.SECONDS);
        String others = holderCount > 1 ? ", and is one of " + holderCount + " holders" : "";
        return who + " has held " + Text.quote(key) + " for " + Durations.show(age) + others;
    }
}
