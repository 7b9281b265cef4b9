package io.ticketing;

import java.util.Arrays;

/**
 * The code that acquired a lock, and would deadlock if it waited for it. The stack trace shows where that was.
 *
 * <p>The thread alone doesn't identify it: a pool's thread can hand a lock on and start an unrelated task. So the stack
 * at the acquire is compared with the stack at a later one.
 */
final class Owner extends Exception {
    private static final long serialVersionUID = 1;
    private static final ThreadLocal<Boolean> IN_LISTENER = ThreadLocal.withInitial(() -> false);

    private transient volatile Thread thread = Thread.currentThread();
    private volatile boolean isScoped;
    private volatile boolean isHandedOff;

    Owner() {
        super("the lock was acquired here");
    }

    /** Says that this thread does the work and then closes the lock, so the stacks need no comparison. */
    void scope() {
        thread = Thread.currentThread();
        isScoped = true;
    }

    void handOff() {
        isHandedOff = true;
    }

    /** Reports whether the calling thread does the work. A shutdown hook or a listener can close a lock during it. */
    boolean isCaller() {
        if (IN_LISTENER.get()) {
            return false;
        }
        return isHandedOff ? !Exit.mayHaveBegun() : thread == Thread.currentThread();
    }

    /** Runs a lock's listener. Meanwhile, the thread doesn't count as the worker of any lock. */
    static void runAsListener(Runnable action) {
        boolean wasInListener = IN_LISTENER.get();
        IN_LISTENER.set(true);
        try {
            action.run();
        } finally {
            IN_LISTENER.set(wasInListener);
        }
    }

    /** Reports whether the work has called System.exit, and so will never return. */
    boolean isExiting() {
        if (isHandedOff || !Exit.mayHaveBegun()) {
            return false;
        }
        return Arrays.stream(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals("java.lang.Shutdown"));
    }

    /** Reports whether a later acquire is part of the same work. */
    boolean encloses(Owner later) {
        if (thread != later.thread || isHandedOff) {
            return false;
        }
        return isScoped || isSameTask(getStackTrace(), later.getStackTrace());
    }

    private static boolean isSameTask(StackTraceElement[] first, StackTraceElement[] later) {
        // ThreadPoolExecutor, ForkJoinPool and Tomcat's pool all run their tasks from a method of this name.
        boolean inPool = Arrays.stream(first).anyMatch(frame -> frame.getMethodName().equals("runWorker"));
        if (!inPool) {
            return true;
        }
        // Within one task, the paths part in a method that has gone on to another line. Otherwise, the same line has
        // called something anew, as the loop of a pool does.
        for (int depth = 1; depth <= Math.min(first.length, later.length); depth++) {
            StackTraceElement a = first[first.length - depth];
            StackTraceElement b = later[later.length - depth];
            if (!a.equals(b)) {
                return a.getClassName().equals(b.getClassName()) && a.getMethodName().equals(b.getMethodName());
            }
        }
        return false;
    }
}
