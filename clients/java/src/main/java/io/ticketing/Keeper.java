package io.ticketing;

import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/** The thread that renews a grant. It starts only when it has something to do, so a short hold needs none. */
final class Keeper {
    private final Runnable work;
    private final Runnable withoutThread;
    /** The thread has started, or never will. */
    private final AtomicBoolean isDecided = new AtomicBoolean();
    private final Future<?> alarm;

    /** Starts the work after a tick. If the system has no thread for it, the second action runs instead. */
    Keeper(Runnable work, Runnable withoutThread) {
        this.work = work;
        this.withoutThread = withoutThread;
        alarm = Timer.afterTick(this::start);
    }

    /** Starts the work now, unless it has started or was cancelled. */
    void start() {
        boolean wasDecided = isDecided.getAndSet(true);
        if (wasDecided) {
            return;
        }
        try {
            Transport.THREADS.execute(work);
        } catch (OutOfMemoryError e) {
            withoutThread.run();
        }
    }

    /** Has no effect on work that has started. */
    void cancel() {
        isDecided.set(true);
        alarm.cancel(false);
    }
}
