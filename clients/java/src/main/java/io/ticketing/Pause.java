package io.ticketing;

import java.io.Serializable;
import java.time.Instant;
import java.util.Optional;

/**
 * An operator's pause of a job. Its runs are skipped, and their periods are not done.
 *
 * @param by the operator
 * @param reason the operator's text
 * @param until when the pause ends by itself
 */
public record Pause(String by, String reason, Instant until) implements Serializable {
    /** Returns the pause that an answer to an acquire names. */
    static Optional<Pause> of(Answer answer) {
        return answer.time("paused_until")
                .map(until -> new Pause(answer.text("by").orElse(""), answer.text("reason").orElse(""), until));
    }

    String describe() {
        return Text.quote(by) + " has paused the job until " + until + ": " + Text.quote(reason);
    }
}
