package io.ticketing;

import io.ticketing.internal.ReactiveResults;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs work under a lock, interrupts it if the lock ends or is stopped, and closes the lock with its outcome. */
final class Runner {
    private static final ThreadLocal<Runner> INNERMOST = new ThreadLocal<>();
    /** How often a wait for a stopped future checks that the lock is still held. */
    private static final long CHECK_MILLIS = 100;

    private final Lock lock;
    private final Thread worker = Thread.currentThread();
    private final Runner enclosing = INNERMOST.get();
    private boolean isWorking = true;
    /** The lock ended or was stopped during the work, and the worker was interrupted for that. */
    private volatile boolean wasStopped;
    /** Completes when the lock may be released, if the work behind a returned future can outlast this call. */
    private CompletableFuture<?> outlasting;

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
            ReactiveResults.refuse(lock.key(), result, "return a Future: mono.toFuture() or flux.then().toFuture()");
            outcome = result instanceof Future<?> future ? runner.await(future) : Outcome.SUCCEEDED;
        } catch (Throwable failure) {
            runner.closeAfter(failure);
            throw failure;
        }
        runner.closeWith(outcome);
        return result;
    }

    static <E extends Exception> boolean run(Lock granted, LockRequest.Task<E> task) throws E, InterruptedException {
        return call(granted, lock -> {
            task.run(lock);
            return true;
        });
    }

    /** Runs a task if it gets its lock, and logs each failure with the job's prefix. It never throws. */
    static void runForScheduler(String job, Callable<Optional<Lock>> acquire, LockRequest.Task<?> task) {
        try {
            Optional<Lock> granted = acquire.call();
            if (granted.isPresent()) {
                run(granted.get(), task);
            }
        } catch (InterruptedException e) {
            Transport.LOG.log(Level.WARNING, job + "interrupted");
            Thread.currentThread().interrupt();
        } catch (TicketingException e) {
            Transport.LOG.log(Level.WARNING, job + "this call ended without a success: " + e.getMessage(), e);
        } catch (Throwable e) {
            Transport.LOG.log(Level.ERROR, job + "failed: " + e, e);
        }
    }

    /** Keeps the lock until a returned future is complete. Its exception stays in it, for the caller. */
    private Outcome await(Future<?> future) throws InterruptedException {
        try {
            get(future);
            return Outcome.SUCCEEDED;
        } catch (ExecutionException e) {
            lock.noteFailure(Objects.requireNonNullElse(e.getCause(), e));
            return Outcome.of(e.getCause());
        } catch (CancellationException e) {
            return Outcome.INTERRUPTED;
        } catch (InterruptedException e) {
            if (ignoresCancel(future) && lock.hold.mayWork()) {
                outlasting = (CompletableFuture<?>) future;
                throw e;
            }
            future.cancel(true);
            boolean mustOutlastTask = lock.isTimedOut() && !lock.hold.terms.releasesAtMaximum();
            if (mustOutlastTask) { // a cancelled future doesn't show when its task ends
                long lease = lock.hold.terms.lease().toMillis();
                outlasting = new CompletableFuture<>().completeOnTimeout(null, lease, TimeUnit.MILLISECONDS);
            }
            throw e;
        }
    }

    private static boolean ignoresCancel(Future<?> future) {
        return future.getClass() == CompletableFuture.class;
    }

    /**
     * Goes on waiting after a stop or a leader's shutdown, because a cancelled future is done at once, but its task can
     * still be working. After a loss, a leader waits only for a task that a cancel wouldn't interrupt.
     */
    private void get(Future<?> future) throws ExecutionException, InterruptedException {
        try {
            future.get();
        } catch (InterruptedException e) {
            boolean isLeader = lock.hold.terms.isElection();
            if (isLeader && ignoresCancel(future)) {
                get(future);
                return;
            }
            boolean isComplete = (isLeader || lock.stopRequest().isPresent()) && awaitWhileHeld(future);
            if (!isComplete) {
                throw e;
            }
        }
    }

    private boolean awaitWhileHeld(Future<?> future) throws ExecutionException, InterruptedException {
        while (lock.hold.isHeld()) {
            try {
                future.get(CHECK_MILLIS, TimeUnit.MILLISECONDS);
                return true;
            } catch (TimeoutException e) {
                continue;
            }
        }
        return false;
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
        lock.hold.endWork();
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
        lock.hold.endWork();
        endWork();
        lock.noteFailure(failure);
        TicketingException end = null;
        try {
            if (outlasting != null) {
                closeWhenComplete(outlasting);
            } else {
                lock.close(Outcome.of(failure));
            }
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

    /** Tells the future's work to end, and leaves the close to another thread. */
    private void closeWhenComplete(CompletableFuture<?> future) {
        String end = lock.isTimedOut() ? "its lease ends" : "the returned future is complete";
        Transport.LOG.log(Level.WARNING, "hold \"{0}\": interrupted; the lock stays held until {1}", lock.key(), end);
        lock.handOff();
        lock.hold.leave();
        future.whenCompleteAsync((result, error) -> {
            try {
                lock.close(Outcome.INTERRUPTED);
            } catch (TicketingException e) {
                Transport.LOG.log(Level.WARNING, e.getMessage());
            }
        }, Transport.THREADS);
    }
}
