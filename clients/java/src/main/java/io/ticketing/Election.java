package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One call of {@link LockRequest#elect}. The leader's function runs in a thread of its own, because the interrupt that
 * tells it of a loss would otherwise hide the one that shuts the caller down.
 */
final class Election<T, E extends Exception> implements Exit.Duty {
    private static final Duration PAUSE = Duration.ofSeconds(1);
    /** How long an exit waits for the hand-over. After that, the lock ends with its lease. */
    private static final Duration HAND_OVER_TIME = Duration.ofSeconds(5);

    private final Thread caller = Thread.currentThread();
    private final Campaign campaign;
    private final LockRequest.Work<T, E> work;
    /** The hold of the latest term, or null before the first. */
    private volatile Hold hold;
    private volatile Deadline handOverEnd = Deadline.now();

    /** Waits for the lock without a limit, also through outages. */
    interface Campaign {
        Lock win() throws InterruptedException;
    }

    /** How the leader's function and the release have ended. The failure is null if neither has thrown. */
    private record Term<T>(T result, Throwable failure) {
    }

    Election(Campaign campaign, LockRequest.Work<T, E> work) {
        this.campaign = campaign;
        this.work = work;
    }

    T run() throws E, InterruptedException {
        Exit.add(this);
        try {
            while (true) {
                Optional<Lock> lock = win();
                if (lock.isPresent()) {
                    Term<T> term = lead(lock.get());
                    if (!hold.wasCutShort()) {
                        return resultOf(term);
                    }
                    logEnd(lock.get().key(), term.failure());
                }
                Thread.sleep(PAUSE.toMillis());
            }
        } finally {
            Exit.remove(this);
        }
    }

    /** Returns nothing if an admin has stopped the grant before its work could start. */
    private Optional<Lock> win() throws InterruptedException {
        try {
            return Optional.of(campaign.win());
        } catch (TicketingException e) {
            if (!e.code().equals("stopped")) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Returns or throws only when the function has ended and the lock is closed. */
    private Term<T> lead(Lock lock) throws InterruptedException {
        hold = lock.hold;
        CompletableFuture<Term<T>> term = new CompletableFuture<>();
        Thread leader = new Thread(() -> term.complete(serve(lock)), "leader of " + lock.key());
        try {
            leader.start();
        } catch (OutOfMemoryError e) { // the system has no thread
            lock.cancel();
            throw e;
        }
        try {
            leader.join();
            return term.join();
        } catch (InterruptedException e) {
            hold.leave();
            ownFailure(term.join().failure()).ifPresent(e::addSuppressed);
            throw e;
        }
    }

    private Term<T> serve(Lock lock) {
        try {
            return new Term<>(Runner.call(lock, work), null);
        } catch (Throwable failure) {
            return new Term<>(null, failure);
        }
    }

    @SuppressWarnings("unchecked") // the function can throw nothing else
    private T resultOf(Term<T> term) throws E {
        if (term.failure() instanceof Error error) {
            throw error;
        }
        if (term.failure() != null) {
            throw (E) term.failure();
        }
        return term.result();
    }

    private void logEnd(String key, Throwable failure) {
        String reason = hold.whyEnded(null).getMessage();
        String message = "elect \"" + key + "\": this program is a candidate again: " + reason;
        Transport.LOG.log(Level.WARNING, message, ownFailure(failure).orElse(null));
    }

    /** Leaves out the exception that only says that the function was told to end. */
    private static Optional<Throwable> ownFailure(Throwable failure) {
        return Optional.ofNullable(failure).filter(each -> !(each instanceof TicketingException));
    }

    /** A function that has called System.exit never ends, so its lock can't be handed over. */
    @Override
    public void beginExit(boolean isSignalled) {
        Hold latest = hold;
        if (latest == null || !latest.owner.isExiting()) {
            handOverEnd = Deadline.after(HAND_OVER_TIME);
            caller.interrupt();
        }
    }

    @Override
    public boolean delaysExit(boolean isSignalled) {
        return !handOverEnd.passed();
    }
}
