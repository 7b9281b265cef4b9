package io.ticketing;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** One thread for the delayed actions of all clients. It ends when none is left. */
final class Timer {
    /**
     * All actions have the same delay. A pool's sweep is then ahead of each new hold in the queue, so a hold doesn't
     * wake the thread.
     */
    static final Duration TICK = Duration.ofSeconds(1);

    private static final ScheduledThreadPoolExecutor THREAD = new ScheduledThreadPoolExecutor(1, Transport::newThread);

    static {
        THREAD.setRemoveOnCancelPolicy(true);
        THREAD.setKeepAliveTime(1, TimeUnit.MINUTES);
        THREAD.allowCoreThreadTimeOut(true);
    }

    private Timer() {
    }

    /** The action must not block, because the renewals of all locks depend on this thread. */
    static Future<?> afterTick(Runnable action) {
        return THREAD.schedule(action, TICK.toNanos(), TimeUnit.NANOSECONDS);
    }
}
