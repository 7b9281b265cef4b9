package io.ticketing;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * The claims of one call for its sorted keys, whose first attempts can share an ordered {@link Batch}.
 *
 * <p>The first key of a batch that isn't granted is the gap. A call that kept a later key while it waited there could
 * deadlock, so the claims behind the gap are cancelled, and their keys get new ones. One thread uses this class.
 */
final class Claims {
    /** After this many gaps, the keys are so contended that single requests are cheaper. */
    private static final int MAX_GAPS = 2;

    private final Locks locks;
    private final Terms terms;
    private final List<Claim> all = new ArrayList<>();
    /** The claims of the latest batch up to its gap, until the call reaches their keys. */
    private final Queue<Claim> tried = new ArrayDeque<>();
    /** The claims behind a gap that may have had an effect, by their keys. */
    private final Map<String, Claim> givenUp = new HashMap<>();
    private boolean mayBatch;
    private int gaps;

    Claims(Locks locks, Terms terms) {
        this.locks = locks;
        this.terms = terms;
        mayBatch = !terms.isJob();
    }

    /** Returns the claim for the call's next key. The tokens are those that the caller holds by now. */
    Claim next(String key, List<Long> holding) {
        if (tried.isEmpty()) {
            return add(key, holding);
        }
        Claim claim = tried.remove();
        claim.setHolding(holding);
        return claim;
    }

    /** Reports whether a batch has already granted the call's next key. */
    boolean isNextGranted() {
        return !tried.isEmpty() && tried.element().isGrantedInBatch();
    }

    /**
     * Returns those of the call's remaining keys that may share a request. They end before a key that another call of
     * this client is asking for, because that key is rarely free, and its callers must take {@link Turns}.
     */
    List<String> batchable(List<String> remaining) {
        if (remaining.size() < 2 || !mayBatch || !locks.acquireBatching.isOn()) {
            return List.of();
        }
        return remaining.stream().limit(Batching.MAX_KEYS).takeWhile(locks.turns::isUnused).toList();
    }

    /** Makes the first attempts of a new claim and of those for the following keys, within the limit. */
    void tryInOrder(Claim first, List<String> following, List<Long> holding, Duration waitLeft, Duration limit)
            throws InterruptedException {
        Batch batch = new Batch(Endpoint.ACQUIRE_BATCH, locks.transport.name);
        List<Claim> entries = new ArrayList<>();
        for (int i = 0; i <= following.size(); i++) {
            Claim claim = i == 0 ? first : add(following.get(i - 1), holding);
            boolean fits = claim.joinBatch(batch, waitLeft);
            if (!fits) {
                break;
            }
            entries.add(claim);
        }
        // It gets the time of a first poll, as a single attempt does.
        Answer answer = first.attempts.send(batch, Deadline.min(waitLeft, Claim.FIRST_POLL), limit);
        locks.acquireBatching.note(answer);

        List<Answer> results = batch.results(answer);
        boolean isBehindGap = false;
        for (int i = 0; i < entries.size(); i++) {
            Claim claim = entries.get(i);
            claim.noteBatchResult(results.get(i));
            if (isBehindGap) {
                giveUp(claim);
            } else if (claim != first) {
                tried.add(claim);
            }
            isBehindGap |= !claim.isGrantedInBatch();
        }
        gaps += isBehindGap ? 1 : 0;
        mayBatch = answer.hasResults() && givenUp.isEmpty() && gaps < MAX_GAPS;
    }

    /** Reports whether a claim that was given up may still hold its key. */
    boolean hasOpenCancel() {
        return !givenUp.isEmpty() && givenUp.values().stream().anyMatch(Claim::mayHold);
    }

    /** Waits for up to a time until the claims that were given up are cancelled. */
    void awaitCancels(Duration time) throws InterruptedException {
        Deadline end = Deadline.after(time);
        for (Claim claim : givenUp.values()) {
            claim.awaitCancel(end.left());
        }
    }

    /** Waits for up to a time until no earlier claim of this call can hold a key, and reports whether that is so. */
    boolean awaitCancel(String key, Duration time) throws InterruptedException {
        Claim earlier = givenUp.get(key);
        return earlier == null || earlier.awaitCancel(time);
    }

    /** See {@link Claim#cancelAll}. */
    void cancelAll(Duration wait) {
        Claim.cancelAll(all, wait);
    }

    private Claim add(String key, List<Long> holding) {
        Claim claim = new Claim(locks, key, terms, holding);
        all.add(claim);
        return claim;
    }

    private void giveUp(Claim claim) {
        if (claim.mayHold()) {
            givenUp.put(claim.key, claim);
        }
        claim.cancel();
    }
}
