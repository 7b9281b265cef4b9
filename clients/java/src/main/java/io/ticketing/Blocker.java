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
 * @param note the holder's {@link LockRequest#note}, or "". Escape it before you display it.
 * @param reservedFor the time until the holder's reservation ends, or zero if the lock isn't a reservation
 */
public record Blocker(String key, String holder, Duration heldFor, long holderCount, String note, Duration reservedFor)
        implements Serializable {
    private static final int MAX_COUNT_DIGITS = 18;

    /** Creates a blocker without a note and a reservation. */
    public Blocker(String key, String holder, Duration heldFor, long holderCount) {
        this(key, holder, heldFor, holderCount, "", Duration.ZERO);
    }

    /** Returns the holder that an answer to an acquire names. */
    static Optional<Blocker> of(String key, Answer answer) {
        Optional<String> count = answer.text("holder_count").filter(text -> Text.isDigits(text, MAX_COUNT_DIGITS));
        String holder = answer.text("holder").orElse("");
        String note = answer.text("holder_note").orElse("");
        Duration reservedFor = answer.millis("reserved_ms").orElse(Duration.ZERO);
        return count.flatMap(digits -> answer.millis("held_ms")
                .map(age -> new Blocker(key, holder, age, Long.parseLong(digits), note, reservedFor)));
    }

    @Override
    public String toString() {
        String who = holder.isEmpty() ? "a client without a name" : Text.quote(holder);
        String others = holderCount > 1 ? ", and is one of " + holderCount + " holders" : "";
        String reservation = reservedFor.isZero() ? "" : "; its reservation ends in " + show(reservedFor);
        String remark = note.isEmpty() ? "" : "; its note is " + Text.quote(note);
        return who + " has held " + Text.quote(key) + " for " + show(heldFor) + others + reservation + remark;
    }

    private static String show(Duration time) {
        return Durations.show(time.toMinutes() == 0 ? time : time.truncatedTo(ChronoUnit.SECONDS));
    }
}
