package io.ticketing;

import java.time.Duration;
import java.util.Optional;

/**
 * The countdown of one grant, and what its renewals have shown. Its monitor guards all state. No other code runs under
 * that monitor, so the renewer can take it while a listener blocks the {@link Hold}.
 */
final class Lease {
    /** After this many failed batches, a lock also goes in small requests. */
    private static final int MAX_FAILED_BATCHES = 2;

    private final Terms terms;
    /** When the request was sent whose answer gave the current times. */
    private Deadline confirmed;
    /** When that answer arrived. */
    private Deadline renewed;
    private Deadline serverEnd;
    /** The holder stops a little before the server does. */
    private Deadline end;
    private Deadline due;
    /** When the holder last asked for a renewal, or null. Only a request that is sent later satisfies that. */
    private Deadline requested;
    /** The usual time from one renewal to the next. */
    private Duration interval;
    private boolean isStale;
    /** A renewal is queued, or under way and not overdue. */
    private boolean isRenewing;
    /** The end of the pause after a failed renewal, or null. */
    private Deadline retry;
    /** When the first of a series of renewals began that no node has answered, or null. */
    private Deadline unansweredSince;
    /** The batches since the last confirmation that may have failed because of their size. */
    private int failedBatches;
    /** When the lock needs small requests unless it is confirmed first, or null. */
    private Deadline smallRequestsDue;
    private boolean isInSmallRequests;
    private Answer failure;
    /** The latest refusal of the client token since the last confirmation, or null. */
    private Answer tokenRefusal;
    private Answer revocation;

    /** The answer is the server's grant. */
    Lease(Terms terms, Answer answer) {
        this.terms = terms;
        confirm(answer);
        Duration expected = Deadline.min(terms.lease(), terms.maximum());
        isStale = usable().compareTo(expected.dividedBy(2)) < 0;
        if (isStale) {
            renewNow();
        }
    }

    /** Reports whether the grant arrived with less than half of its lease, and has not been renewed yet. */
    synchronized boolean isStale() {
        return isStale;
    }

    /** Returns the time for which the holder may rely on the lease. */
    synchronized Duration usable() {
        return revocation == null ? end.leaseLeft() : Duration.ZERO;
    }

    synchronized Deadline end() {
        return end;
    }

    /** Returns when the next renewal is due, or was. */
    synchronized Deadline due() {
        return due;
    }

    /** Returns the time that the last confirmation gave, counted from its request. */
    synchronized Duration length() {
        return Deadline.min(Duration.ofNanos(serverEnd.nanos() - confirmed.nanos()), terms.lease());
    }

    synchronized boolean hasEndedAtServer() {
        return serverEnd.leaseLeft().isZero();
    }

    /** Returns the answer with which the server has ended the lease early. */
    synchronized Optional<Answer> revocation() {
        return Optional.ofNullable(revocation);
    }

    /** Returns the time until a renewal must be queued. */
    synchronized Duration untilRenewal() {
        if (isRenewing) {
            return Deadline.FOREVER;
        }
        return retry == null ? due.leaseLeft() : retry.left();
    }

    /** Returns the time until a renewal or a small request must be queued. */
    synchronized Duration untilRequest() {
        return Deadline.min(untilRenewal(), untilSmallRequests());
    }

    private Duration untilSmallRequests() {
        return smallRequestsDue == null || isInSmallRequests ? Deadline.FOREVER : smallRequestsDue.left();
    }

    /** Takes note that a batch is on its way, which must have an answer by a time. An earlier such time stays. */
    synchronized void planSmallRequests(Deadline start) {
        smallRequestsDue = smallRequestsDue == null ? start : Deadline.earlier(smallRequestsDue, start);
    }

    /** Takes note of what has become of a batch that began at this moment. */
    synchronized void countBatch(Renewal.Result result, Deadline began) {
        if (isRenewedSince(began) || result == Renewal.Result.OVERDUE) {
            return;
        }
        if (result != Renewal.Result.FAILED) {
            smallRequestsDue = null;
            return;
        }
        failedBatches++;
        if (failedBatches >= MAX_FAILED_BATCHES) {
            smallRequestsDue = Deadline.now();
        }
    }

    /** Begins small requests if they are due, and reports whether it did. They go on until a confirmation. */
    synchronized boolean beginSmallRequests() {
        boolean begins = untilSmallRequests().isZero();
        isInSmallRequests |= begins;
        return begins;
    }

    /** Reports whether a renewal has failed since the last confirmation. */
    synchronized boolean hasFailed() {
        return failure != null;
    }

    /** Reports whether a confirmation has arrived since a moment. */
    synchronized boolean isRenewedSince(Deadline moment) {
        return moment.isBefore(renewed);
    }

    synchronized void renewNow() {
        requested = Deadline.now();
        due = Deadline.earlier(due, requested);
    }

    /** Begins a renewal if it is a retry or is due within a share of the usual interval, and reports whether it did. */
    synchronized boolean beginRenewal(double share) {
        boolean isNearlyDue = due.leaseLeft().toNanos() <= share * interval.toNanos();
        boolean isRetryDue = retry != null && retry.passed();
        boolean begins = !isRenewing && (isNearlyDue || isRetryDue);
        isRenewing |= begins;
        return begins;
    }

    /** Ends what {@link #beginRenewal} began. Unless the lease was confirmed meanwhile, a retry follows the pause. */
    synchronized void endRenewal(Duration pause) {
        isRenewing = false;
        retry = failure == null ? null : Deadline.after(pause);
    }

    /** Reports whether the answer to an attempt that began at this moment can still matter. */
    synchronized boolean awaits(Deadline began) {
        return confirmed.isBefore(began) && !usable().isZero();
    }

    /** Takes the result of a renewal into account. Nothing brings back a lease that has ended. */
    synchronized void count(Answer answer, Deadline began) {
        if (usable().isZero()) {
            return;
        }
        if (answer.is("not_current")) {
            revocation = answer;
            return;
        }
        if (!awaits(began)) {
            return;
        }
        if (answer.is(Answer.OK)) {
            confirm(answer);
            return;
        }
        if (isRenewedSince(began)) { // by another copy, so the lock needs no retry
            return;
        }
        if (answer.is("unauthorized")) {
            tokenRefusal = answer;
        }
        if (!answer.isNodeFailure()) {
            unansweredSince = null;
        } else if (unansweredSince == null) {
            unansweredSince = began;
        }
        boolean wasRejected = failure != null && !failure.is(Answer.TOO_LARGE);
        if (!wasRejected || !answer.is(Answer.UNKNOWN)) { // a rejection says more than a later timeout
            failure = answer;
        }
    }

    private void confirm(Answer answer) {
        confirmed = answer.sent();
        renewed = Deadline.now();
        serverEnd = answer.leaseEnd();
        end = terms.usableEnd(serverEnd);
        // At least two thirds of the lease are left for the next renewal, also if this answer took long.
        long whole = Math.max(Math.min(end.nanos() - confirmed.nanos(), terms.lease().toNanos()), 0);
        interval = Duration.ofNanos(Math.min(whole, terms.pace().toNanos()) / 3);
        due = end.plus(interval.minusNanos(whole));
        if (requested != null && confirmed.isBefore(requested)) {
            due = Deadline.earlier(due, requested);
        }
        isStale = false;
        retry = null;
        unansweredSince = null;
        failedBatches = 0;
        smallRequestsDue = null;
        isInSmallRequests = false;
        failure = null;
        tokenRefusal = null;
    }

    /** The cause is that of {@link #causeOfExpiry}, and may be null. */
    synchronized String whyExpired(LossCause cause) {
        String lastFailure = failure == null ? "" : ": " + failure;
        String reason = switch (cause == null ? "" : cause.name()) {
            case "stalled" -> ": this process was paused for at least " + cause.time();
            case "refused" -> ": the server no longer accepts the client token: " + tokenRefusal;
            // One attempt's limit would read like the outage's length.
            case "no_answer" -> ": no server answered for " + cause.time()
                    + (lastFailure.contains(Exchanges.TIMED_OUT) ? "" : lastFailure);
            default -> lastFailure;
        };
        return "the lease was not renewed in time" + reason;
    }

    /** Returns what has filled most of the time between the due renewal and the end of the lease, or null. */
    synchronized LossCause causeOfExpiry(Stalls stalls) {
        long endMillis = end.wallMillis();
        long half = (endMillis - due.wallMillis()) / 2;
        Stalls.Sum stalled = stalls.between(due.wallMillis(), endMillis);
        if (stalled.total() > half) {
            return new LossCause("stalled", stalled.longest());
        }
        if (tokenRefusal != null) {
            return LossCause.REFUSED;
        }

        if (unansweredSince == null) {
            return null;
        }
        long tried = endMillis - unansweredSince.wallMillis();
        long running = tried - stalls.between(unansweredSince.wallMillis(), endMillis).total();
        return running > half ? new LossCause("no_answer", tried) : null;
    }
}
