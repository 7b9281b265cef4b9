package io.ticketing;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * The library's shutdown hook. It is registered only while it has a duty, because a hook keeps an application's classes
 * in memory after a server has removed that application.
 */
final class Exit {
    /** How often the hook looks at its duties, and for a signal. */
    private static final Duration CHECK_TIME = Duration.ofMillis(100);
    /** The JVM handles each signal in a new thread of this name, which stays blocked while the hooks run. */
    private static final Pattern SIGNAL_THREAD = Pattern.compile("SIG(TERM|INT|HUP) handler");

    private static final Set<Duty> DUTIES = ConcurrentHashMap.newKeySet();
    /** Null without a duty. The class's monitor guards it. */
    private static Thread hook;

    /** What an exit must take care of. No method may block. */
    interface Duty {
        /** Reacts to the start of the exit. */
        void beginExit(boolean isSignalled);

        /** Reports whether the exit must go on waiting. That must end within a limit. */
        boolean delaysExit(boolean isSignalled);
    }

    private Exit() {
    }

    static synchronized void add(Duty duty) {
        DUTIES.add(duty);
        if (hook == null) {
            hook = Transport.newThread(Exit::run);
            tryChange(() -> Runtime.getRuntime().addShutdownHook(hook));
        }
    }

    static synchronized void remove(Duty duty) {
        boolean wasPresent = DUTIES.remove(duty);
        if (wasPresent && DUTIES.isEmpty()) {
            tryChange(() -> Runtime.getRuntime().removeShutdownHook(hook));
            hook = null;
        }
    }

    /** The JVM reveals its shutdown only by refusing to change its hooks. Until then, no running thread is a hook. */
    static boolean mayHaveBegun() {
        return !tryChange(() -> Runtime.getRuntime().removeShutdownHook(Thread.currentThread()));
    }

    /** Writes to the standard error, because the hooks of logging frameworks close their handlers at the same time. */
    static void warn(String message) {
        System.err.println("WARNING: io.ticketing: " + message);
    }

    private static boolean tryChange(Runnable change) {
        try {
            change.run();
            return true;
        } catch (IllegalStateException | SecurityException e) {
            return false;
        }
    }

    private static void run() {
        boolean isSignalled = isSignalled();
        DUTIES.forEach(duty -> duty.beginExit(isSignalled));
        while (isDelayed()) {
            LockSupport.parkNanos(CHECK_TIME.toNanos());
        }
    }

    private static boolean isDelayed() {
        boolean isSignalled = isSignalled();
        return DUTIES.stream().anyMatch(duty -> duty.delaysExit(isSignalled));
    }

    /** A handler of this library's own would replace that of the JVM or the application. */
    private static boolean isSignalled() {
        Set<Thread> threads = Thread.getAllStackTraces().keySet();
        return threads.stream().map(Thread::getName).anyMatch(SIGNAL_THREAD.asMatchPredicate());
    }
}
