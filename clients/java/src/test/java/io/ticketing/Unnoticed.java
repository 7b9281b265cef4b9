package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;

/** Ends locks behind the back of their holders, for the tests of other packages. */
public final class Unnoticed {
    private Unnoticed() {
    }

    /** Frees one key at the server. The lock learns of it with its next renewal. */
    public static void release(Lock lock, String key) {
        Answer answer = lock.hold.grant(key).release(null, null, Duration.ZERO, Deadline.after(Server.TIMEOUT));
        assertThat(answer.code()).isEqualTo(Answer.OK);
    }
}
