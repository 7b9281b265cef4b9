package io.ticketing;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * Watches the time for one grant, without a thread of its own. It queues each renewal when that is due, and signals the
 * end of the lease however long the renewals take. Its checks run in the {@link Timer}'s thread, so they never take the
 * hold's monitor, under which the application's listeners run.
 */
final class Keeper {
    /** A check that comes this late shows a stall. A container's CPU limit causes longer pauses than this. */
    private static final Duration STALL_DELAY = Duration.ofMillis(40);

    private final Hold hold;
    private final Grant grant;
    private volatile Future<?> alarm = CompletableFuture.completedFuture(null);
    /** A renewal is queued or under way. */
    private volatile boolean isRenewing;
    /** A thread signals the end of the hold, or has done so. */
    private volatile boolean isEnding;

    /** The first check comes after a tick, so a short hold causes no work. */
    Keeper(Hold hold, Grant grant) {
        this.hold = hold;
        this.grant = grant;
        checkAfter(Timer.TICK);
    }

    /** Checks now, because the hold or one of its times has changed. */
    void wake() {
        Timer.after(Duration.ZERO, this::check);
    }

    /** Has no effect on a check that {@link #wake} has asked for. */
    void cancel() {
        alarm.cancel(false);
    }

    private void checkAfter(Duration delay) {
        Deadline due = Deadline.after(delay);
        alarm = Timer.after(delay, () -> {
            boolean isLate = due.elapsed().compareTo(STALL_DELAY) > 0;
            if (isLate) {
                hold.locks.throttle.noteLateCheck(due, Deadline.now());
            }
            check();
        });
    }

    private void check() {
        cancel();
        if (isEnding) {
            return;
        }
        Duration left = hold.timeLeft(grant);
        if (left.isZero()) {
            startEnding();
            return;
        }

        boolean isDue = !isRenewing && grant.untilRenewal().isZero();
        if (isDue) {
            isRenewing = true;
            hold.locks.renewals.add(Deadline.after(grant.usable()), this::renew);
        }
        Duration untilEvent = isRenewing ? left : Deadline.min(left, grant.untilRenewal());
        checkAfter(Deadline.min(untilEvent, Hold.CHECK_TIME));
    }

    private Duration renew() throws InterruptedException {
        try {
            boolean isOver = hold.timeLeft(grant).isZero(); // a listener may then have the hold's monitor
            return isOver ? Duration.ZERO : hold.renew(grant);
        } catch (RuntimeException | Error e) {
            hold.endRenewals(grant);
            throw e;
        } finally {
            isRenewing = false;
            boolean isDueSoon = grant.untilRenewal().compareTo(Hold.CHECK_TIME) < 0;
            if (isDueSoon && !hold.timeLeft(grant).isZero()) {
                wake();
            }
        }
    }

    /** Each end has a thread, so that a slow listener can't delay the signal of another loss. */
    private void startEnding() {
        isEnding = true;
        try {
            Transport.THREADS.execute(this::end);
        } catch (OutOfMemoryError e) { // the system has no thread, and the holder must learn of the loss all the same
            hold.endRenewals(grant);
        }
    }

    private void end() {
        if (hold.isHeld()) { // it was renewed or extended at the last moment
            isEnding = false;
            wake();
            return;
        }
        hold.endRenewals(grant);
        hold.reportLoss(grant);
    }
}
