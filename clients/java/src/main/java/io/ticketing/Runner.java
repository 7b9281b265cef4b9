package io.ticketing;

import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Runs work under a lock, interrupts it if the lock ends, and closes the lock with the work's outcome. */
final class Runner {
    private static final ThreadLocal<Runner> INNERMOST = new ThreadLocal<>();

    private final Lock lock;
    private final Thread worker = Thread.currentThread();
    private final Runner enclosing = INNERMOST.get();
    private boolean isWorking = true;
    /** The lock ended during the work, and the worker was interrupted for that. */
    private volatile boolean wasStopped;

    private Runner(Lock lock) {
        this.lock = lock;
    }

    static <T, E extends Exception> T call(Lock lock, LockRequest.Work<T, E> work) throws E, InterruptedException {
        Runner runner = new Runner(lock);
        T result;
        Outcome outcome;
        try {
            runner.start();
            result = work.call(lock);
            outcome = result instanceof Future<?> future ? await(future) : Outcome.SUCCEEDED;
        } catch (Throwable failure) {
            runner.closeAfter(failure);
            throw failure;
        }
        runner.closeWith(outcome);
        return result;
    }

    /** Keeps the lock until a returned future is complete. Its exception stays in it, for the caller. */
    private static Outcome await(Future<?> future) throws InterruptedException {
        try {
            future.get();
            return Outcome.SUCCEEDED;
        } catch (ExecutionException e) {
            return Outcome.of(e.getCause());
        } catch (CancellationException e) {
            return Outcome.INTERRUPTED;
        } catch (InterruptedException e) {
            future.cancel(true);
            throw e;
        }
    }

    private void start() {
        INNERMOST.set(this);
        lock.hold.owner.scope();
        lock.onEnd(this::stop);
        lock.check();
    }

    /** Interrupts the work, unless it has closed the lock itself. */
    private void stop() {
        boolean closedByWorker = Thread.currentThread() == worker && lock.hold.state().equals("closed");
        synchronized (this) {
            if (isWorking && !closedByWorker) {
                wasStopped = true;
                worker.interrupt();
            }
        }
    }

    /** Takes back the interrupt, which was meant only for the work. That of an enclosing run must stay. */
    private synchronized void endWork() {
        isWorking = false;
        if (enclosing == null) {
            INNERMOST.remove();
        } else {
            INNERMOST.set(enclosing);
        }
        if (!wasStopped) {
            return;
        }
        Thread.interrupted();
        for (Runner outer = enclosing; outer != null; outer = outer.enclosing) {
            if (outer.wasStopped) {
                worker.interrupt();
            }
        }
    }

    /** Closes after work that returned. Work that was told to stop often returns early, so that is not a success. */
    private void closeWith(Outcome outcome) throws InterruptedException {
        endWork();
        boolean cutOff = outcome == Outcome.SUCCEEDED && worker.isInterrupted();
        boolean closedByWorker = !wasStopped && lock.hold.state().equals("closed");
        lock.close(cutOff ? Outcome.INTERRUPTED : outcome);
        if (wasStopped) {
            throw lock.hold.whyEnded(null);
        }
        Terms terms = lock.hold.terms;
        boolean dependsOnSuccess = terms.mustRecord() || !terms.cooldown().isZero();
        if (cutOff && dependsOnSuccess && !closedByWorker) {
            Thread.interrupted();
            throw new InterruptedException("hold \"" + lock.key() + "\": the run was interrupted, and doesn't count");
        }
    }

    /** Closes after work that threw. It throws only if that exception is the effect of this runner's interrupt. */
    private void closeAfter(Throwable failure) {
        endWork();
        TicketingException end = null;
        try {
            lock.close(Outcome.of(failure));
        } catch (TicketingException e) {
            end = e;
        }
        if (wasStopped && Outcome.isInterruption(failure)) {
            throw lock.hold.whyEnded(failure);
        }
        boolean saysSoAlready = end != null && end.getMessage().equals(failure.getMessage());
        if (end != null && !saysSoAlready) {
            failure.addSuppressed(end);
        }
    }
}
