package io.ticketing;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;

/**
 * Watches the time for all grants of a client, without a thread of its own. It calls the {@link Renewer} when a renewal
 * is due, and signals the end of a lease however long the renewals take. Its checks run in the {@link Timer}'s thread,
 * so they never take a hold's monitor, under which the application's listeners run.
 */
final class Keeper {
    final Stalls stalls = new Stalls(System::currentTimeMillis);
    final Renewer renewer;

    private final Set<Grant> grants = ConcurrentHashMap.newKeySet();
    /** The monitor guards it. */
    private Future<?> alarm = CompletableFuture.completedFuture(null);
    /** When the next check begins, or null if none is planned. The monitor guards its changes. */
    private volatile Deadline nextCheck;
    /** When the check that is running was due, or null. */
    private volatile Deadline runningCheck;

    Keeper(Transport transport) {
        renewer = new Renewer(transport, this::checkWithin);
    }

    void add(Grant grant) {
        grants.add(grant);
        checkWithin(grant.lease.untilRenewal());
    }

    void remove(Grant grant) {
        grants.remove(grant);
        if (grants.isEmpty()) {
            renewer.rest();
        }
    }

    /** Makes sure of a check within a time. One is usually planned already, so a short hold causes no work. */
    void checkWithin(Duration time) {
        Deadline due = Deadline.after(Deadline.min(time, Hold.CHECK_TIME));
        if (!isPlannedBy(due)) {
            plan(due);
        }
    }

    /** Reports whether this process is late with a check or a renewal right now. It takes no monitor. */
    boolean isLate() {
        return isLate(nextCheck) || isLate(runningCheck) || renewer.isLate();
    }

    private static boolean isLate(Deadline due) {
        return due != null && due.plus(Renewal.USUAL_DELAY).passed();
    }

    private boolean isPlannedBy(Deadline due) {
        Deadline planned = nextCheck;
        return planned != null && !due.isBefore(planned);
    }

    private synchronized void plan(Deadline due) {
        if (isPlannedBy(due)) {
            return;
        }
        alarm.cancel(false);
        alarm = Timer.after(due.left(), this::check);
        nextCheck = due;
        stalls.expect(due.wallMillis());
    }

    /** Returns false if there is nothing to watch. */
    private synchronized boolean beginCheck() {
        alarm.cancel(false);
        boolean hasGrants = !grants.isEmpty();
        runningCheck = hasGrants ? nextCheck : null;
        nextCheck = null;
        stalls.expect(hasGrants ? System.currentTimeMillis() : Stalls.NEVER);
        return hasGrants;
    }

    private void check() {
        boolean hasGrants = beginCheck();
        if (!hasGrants) {
            renewer.dispatch(); // empties its queue
            return;
        }
        Duration untilEvent = Hold.CHECK_TIME;
        try {
            renewer.add(grants);
            renewer.dispatch();
            for (Grant grant : grants) {
                untilEvent = Deadline.min(untilEvent, watch(grant));
            }
        } finally { // all locks of the client depend on the next check
            runningCheck = null;
            checkWithin(untilEvent);
        }
    }

    /** Returns the time until the grant needs the next check. */
    private Duration watch(Grant grant) {
        Duration left = grant.timeLeft();
        if (left.isZero()) {
            remove(grant);
            startEnding(grant);
            return Deadline.FOREVER;
        }
        return Deadline.min(left, grant.lease.untilRequest());
    }

    /** Each end has a thread, so that a slow listener can't delay the signal of another loss. */
    private void startEnding(Grant grant) {
        try {
            Transport.THREADS.execute(() -> end(grant));
        } catch (OutOfMemoryError e) { // the system has no thread, and the holder must learn of the loss all the same
            grant.hold.endRenewals(grant);
        }
    }

    private void end(Grant grant) {
        if (grant.hold.isHeld()) { // it was extended at the last moment, and the renewer may have forgotten it
            grant.lease.endRenewal(Duration.ZERO);
            add(grant);
            return;
        }
        grant.hold.endRenewals(grant);
        grant.hold.reportLoss(grant);
    }
}
