package io.ticketing;

import java.time.Duration;

/**
 * Decides whether renewals travel in batches, which some proxies refuse. A proxy can also just drop them,
 * so one lock goes alone after an unanswered batch. If that works and the next batch doesn't, it counts as refused.
 *
 * <p>Its user provides the mutual exclusion.
 */
final class Batching {
    /** The server's limits for a batch. */
    static final int MAX_LOCKS = 1000;
    static final int MAX_BYTES = 512 << 10;
    /** How long locks are renewed singly after a refusal. */
    static final Duration RETRY_TIME = Duration.ofMinutes(1);

    private Deadline offUntil = Deadline.now();
    /** No node has answered the latest batch. */
    private boolean isInDoubt;
    private boolean sendsOneAlone;
    /** When the first single renewal began that has worked despite the doubt, or null. */
    private Deadline workingSince;

    boolean isOn() {
        return offUntil.passed();
    }

    /** Returns the most locks that the next request may have. */
    int nextSize() {
        boolean isSingle = sendsOneAlone || !isOn();
        sendsOneAlone = false;
        return isSingle ? 1 : MAX_LOCKS;
    }

    void noteSingle(Answer answer, Deadline began) {
        if (answer.isNodeFailure()) {
            workingSince = null;
        } else if (isInDoubt && workingSince == null && answer.isDecision()) {
            workingSince = began;
        }
    }

    /** A batch that was never written says nothing about batches. */
    void noteBatch(Answer answer, Deadline began, boolean wasWritten) {
        boolean isUnanswered = wasWritten && answer.kind() != Answer.Kind.SERVER && answer.is(Answer.UNKNOWN);
        boolean singlesWork = workingSince != null && workingSince.isBefore(began);
        boolean isRefused = answer.is(Answer.BATCH_REFUSED) || isUnanswered && singlesWork;
        if (isRefused) {
            offUntil = began.plus(RETRY_TIME);
            endDoubt();
        } else if (isUnanswered) {
            isInDoubt = isOn();
            sendsOneAlone = true;
        } else if (answer.isDecision()) { // also if it comes late: the node was only slow
            offUntil = began;
            endDoubt();
        }
    }

    private void endDoubt() {
        isInDoubt = false;
        sendsOneAlone = false;
        workingSince = null;
    }
}
