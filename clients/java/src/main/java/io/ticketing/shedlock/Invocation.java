package io.ticketing.shedlock;

import io.ticketing.Outcome;
import io.ticketing.internal.ReactiveResults;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockingTaskExecutor.TaskResult;
import net.javacrumbs.shedlock.core.LockingTaskExecutor.TaskWithResult;
import net.javacrumbs.shedlock.support.LockException;

/**
 * A call that surrounds ShedLock's lock and unlock, and so sees how the job has ended, which ShedLock doesn't tell a
 * provider. It adopts the first run that starts inside it, and ends that run itself.
 *
 * <p>The run so also covers a transaction whose advice lies outside of ShedLock's: its commit happens under the lock,
 * and a failed commit is a failed run. Only the calling thread uses the fields.
 */
final class Invocation {
    private static final ThreadLocal<Invocation> CURRENT = new ThreadLocal<>();

    private final Thread thread = Thread.currentThread();
    private Run run;
    /** ShedLock has unlocked the run, but it has not ended yet. */
    private boolean unlocked;

    private Invocation() {
    }

    /** Calls a job with its locking. A loss or a stop is thrown, or added to the job's own exception. */
    static <T> T around(TaskWithResult<T> call) throws Throwable {
        Invocation outer = CURRENT.get();
        Invocation invocation = new Invocation();
        CURRENT.set(invocation);
        T result;
        try {
            result = call.call();
            invocation.refuseReactive(result);
        } catch (Throwable failure) {
            invocation.noteFailure(failure);
            invocation.end(Outcome.of(failure)).ifPresent(failure::addSuppressed);
            throw failure;
        } finally {
            CURRENT.set(outer);
        }
        Optional<LockException> loss = invocation.end(Outcome.SUCCEEDED);
        if (loss.isPresent()) {
            throw loss.get();
        }
        return result;
    }

    /** Ends an unlocked run. An advice that retries the job would otherwise find its lock held, and skip it. */
    static void beforeAcquire() {
        Invocation invocation = CURRENT.get();
        if (invocation != null && invocation.unlocked) {
            invocation.takeRun().endWithoutOutcome();
        }
    }

    /** Returns the invocation that will end this run, or null. */
    static Invocation adopt(Run run) {
        Invocation invocation = CURRENT.get();
        if (invocation == null || invocation.run != null) {
            return null;
        }
        invocation.run = run;
        return invocation;
    }

    /** Reports whether this invocation takes over the end of a run that ShedLock has unlocked. */
    boolean defer(Run unlocking) {
        if (thread != Thread.currentThread() || run != unlocking) {
            return false;
        }
        unlocked = true;
        return true;
    }

    private void refuseReactive(Object result) {
        if (run != null) {
            Object value = result instanceof TaskResult<?> wrapped ? wrapped.getResult() : result;
            ReactiveResults.refuse(run.lock().key(), value, "wait for it in the job: mono.block() or flux.blockLast()");
        }
    }

    private void noteFailure(Throwable failure) {
        if (run != null) {
            run.lock().noteFailure(failure);
        }
    }

    private Optional<LockException> end(Outcome outcome) {
        boolean due = unlocked;
        Run adopted = takeRun();
        return due ? adopted.end(Optional.of(outcome)) : Optional.empty();
    }

    private Run takeRun() {
        Run adopted = run;
        run = null;
        unlocked = false;
        return adopted;
    }
}
