package io.ticketing;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** One thread for the delayed actions of all clients. It ends when none is left. */
final class Timer {
    /** The usual delay of the actions that repeat. */
    static final Duration TICK = Duration.ofSeconds(1);

    private static final ScheduledThreadPoolExecutor THREAD = new ScheduledThreadPoolExecutor(1, Transport::newThread);

    static {
        THREAD.setRemoveOnCancelPolicy(true);
        THREAD.setKeepAliveTime(1, TimeUnit.MINUTES);
        THREAD.allowCoreThreadTimeOut(true);
    }

    private Timer() {
    }

    static Future<?> afterTick(Runnable action) {
        return after(TICK, action);
    }

    /** The action must not block, because the renewals of all locks depend on this thread. */
    static Future<?> after(Duration delay, Runnable action) {
        return THREAD.schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
    }
}
