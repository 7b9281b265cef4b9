package io.ticketing.fence;

import java.sql.Connection;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * How a check compares and stores its tokens, and the limits of the wait for their rows.
 *
 * @param once whether an equal token is rejected
 * @param frozenAfter zero if frozen holders are left alone
 * @param lockHasEnded asks all locks of the check
 */
record Upsert(Connection connection, boolean once, int timeoutSeconds, Duration frozenAfter,
        BooleanSupplier lockHasEnded) {
}
