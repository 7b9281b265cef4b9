package io.ticketing;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One request of the {@link Renewer}, for one lock or for a batch. Its answer extends only its own locks, counted from
 * before it was sent. One thread runs it, and others may ask about it.
 */
final class Renewal implements AutoCloseable {
    /** A healthy process sends a renewal within this time after it is due. */
    static final Duration USUAL_DELAY = Duration.ofMillis(50);

    /** Small requests begin when a batch has had no answer for its shortest lease divided by this. */
    private static final int LEASE_PER_PATIENCE = 5;

    /** The least time that a node gets for its answer, if the leases allow it. */
    final Duration silence;
    /** It is one of the {@link SmallRequests}. */
    final boolean isSmall;
    /** No renewal of its locks has failed since their last confirmations. */
    final boolean isFirstAttempt;

    private final Transport transport;
    private final Deadline began = Deadline.now();
    /** When the request should have been sent. */
    private final Deadline due;
    private volatile List<Grant> grants;
    /** Null for a single renewal. */
    private Batch batch;
    /** Null until the request has an address. */
    private volatile Transport.Call call;

    /** What an answer says about requests of this size. */
    enum Result {
        /** A server has decided the locks. */
        ANSWERED,
        /** The request has failed, perhaps because of its size. */
        FAILED,
        /** The request was written, and has no answer yet. */
        OVERDUE,
        /** A request of any size would have failed. */
        UNAVAILABLE
    }

    Renewal(Transport transport, List<Grant> grants, Duration silence, boolean isSmall) {
        this.transport = transport;
        this.grants = grants;
        this.silence = silence;
        this.isSmall = isSmall;
        boolean hasFailed = false;
        Deadline earliest = began;
        for (Grant grant : grants) {
            hasFailed |= grant.lease.hasFailed();
            earliest = Deadline.earlier(earliest, grant.lease.due());
        }
        isFirstAttempt = !hasFailed;
        due = isFirstAttempt && !isSmall ? earliest : began;
    }

    /** Returns the grants of this request. {@link #send} leaves out those that have ended or don't fit. */
    List<Grant> grants() {
        return grants;
    }

    /** Returns those of the grants that no request has renewed since this one began. */
    List<Grant> unrenewed() {
        return grants.stream().filter(grant -> !grant.lease.isRenewedSince(began)).toList();
    }

    boolean isBatch() {
        return grants.size() > 1;
    }

    /**
     * Reports whether this process is late with the request. The answer to a late one is likely to be read late too, so
     * that lasts as long again after the write, up to a second. A slow server alone never makes a request late.
     */
    boolean isLate() {
        Transport.Call prepared = call;
        Duration sinceWrite = prepared == null ? Duration.ZERO : prepared.exchange().sinceWrite().orElse(Duration.ZERO);
        Duration delay = due.elapsed().minus(sinceWrite).minus(USUAL_DELAY);
        return sinceWrite.compareTo(Deadline.min(delay, Attempts.FIRST_SILENCE)) < 0;
    }

    /** Reports whether this request repeats a part of an earlier one, whose answer can still matter. */
    boolean isCopyOf(Renewal earlier) {
        return isSmall == earlier.isSmall && earlier.isNeeded()
                && !Collections.disjoint(new HashSet<>(grants), earlier.grants);
    }

    boolean isTooLarge(Answer answer) {
        return isBatch() && answer.is(Answer.TOO_LARGE);
    }

    Result resultOf(Answer answer) {
        boolean isTokenRefused = answer.is("unauthorized")
                || answer.kind() == Answer.Kind.MISMATCH && !answer.flag(Answer.TURNED_AWAY);
        if (!wasWritten() || isTokenRefused || answer.is("no_leader")) {
            return Result.UNAVAILABLE;
        }
        if (answer.kind() == Answer.Kind.SILENCE) {
            return Result.OVERDUE;
        }
        boolean isAboutLocks = isBatch() ? answer.hasResults() : answer.kind() == Answer.Kind.SERVER;
        if (!isAboutLocks) {
            return Result.FAILED;
        }
        return answer.isTemporary() ? Result.UNAVAILABLE : Result.ANSWERED;
    }

    /** Tells the leases when they need small requests if this batch gets no answer, and returns the time until then. */
    Duration planSmallRequests() {
        Duration shortest = Deadline.FOREVER;
        for (Grant grant : grants) {
            shortest = Deadline.min(shortest, grant.lease.length());
        }
        Deadline start = Deadline.after(shortest.dividedBy(LEASE_PER_PATIENCE));
        for (Grant grant : grants) {
            grant.lease.planSmallRequests(start);
        }
        return start.left();
    }

    /** Tells the leases what has become of this batch. */
    void noteInLeases(Result result) {
        for (Grant grant : grants) {
            grant.lease.countBatch(result, began);
        }
    }

    /** Returns the time until one of the locks ends or needs another request. */
    Duration untilEvent() {
        Duration time = Deadline.FOREVER;
        for (Grant grant : grants) {
            time = Deadline.min(time, Deadline.min(grant.timeLeft(), grant.lease.untilRequest()));
        }
        return time;
    }

    /** Sends the request, and returns its answer or silence. The consumer gets the grants that don't fit into it. */
    Answer send(Consumer<List<Grant>> surplus) throws InterruptedException {
        Duration share = Attempts.shareOf(leastTimeLeft());
        transport.followFile(!isFirstAttempt, share.dividedBy(4));
        Route route = transport.scout.route("renew", share.dividedBy(2));
        grants = grants.stream().filter(grant -> !grant.timeLeft().isZero()).toList();
        if (grants.isEmpty()) {
            return Answer.unknown("the locks have ended");
        }
        if (route.isRefused()) {
            return apply(Answer.refusal(route));
        }

        call = isBatch() ? prepareBatch(route, surplus) : prepareSingle(route);
        Duration timeout = Deadline.min(transport.patience(silence), share);
        Answer answer = Exchanges.awaitFromWrite(call.exchange(), timeout, timeout)
                .orElseGet(() -> Exchanges.silence(timeout));
        noteLateness(answer);
        return apply(transport.learn(call, answer, Duration.ZERO));
    }

    /**
     * Goes on waiting after a silence, as long as a lock needs the answer. A request that was written gets the time of
     * a slow node in any case, so that its connection survives.
     */
    Optional<Answer> awaitLateAnswer() throws InterruptedException {
        Deadline patience = Deadline.after(Attempts.LONGEST_SILENCE);
        while (isNeeded() || wasWritten() && !patience.passed()) {
            Optional<Answer> answer = Exchanges.await(call.exchange(), Deadline.after(Timer.TICK));
            if (answer.isPresent()) {
                noteLateness(answer.get());
                return answer.map(call::named).map(this::apply);
            }
        }
        return Optional.empty();
    }

    private boolean wasWritten() {
        return call != null && call.exchange().sinceWrite().isPresent();
    }

    private Duration leastTimeLeft() {
        Duration least = Deadline.FOREVER;
        for (Grant grant : grants) {
            least = Deadline.min(least, grant.lease.usable());
        }
        return least;
    }

    private boolean isNeeded() {
        for (Grant grant : grants) {
            if (grant.lease.awaits(began) && !grant.timeLeft().isZero()) {
                return true;
            }
        }
        return false;
    }

    private Transport.Call prepareSingle(Route route) {
        Grant grant = grants.get(0);
        return transport.prepare(route, "renew", requestOf(grant).toString(), diagnosisOf(grant));
    }

    private Transport.Call prepareBatch(Route route, Consumer<List<Grant>> surplus) {
        batch = new Batch(Endpoint.RENEW_BATCH, transport.name);
        List<Grant> all = grants;
        for (Grant grant : all) {
            boolean fits = batch.add(requestOf(grant), diagnosisOf(grant));
            if (!fits) {
                grants = all.subList(0, batch.size());
                surplus.accept(all.subList(batch.size(), all.size()));
                break;
            }
        }
        return transport.prepare(route, batch.operation, batch.json(), null);
    }

    private static JsonObject requestOf(Grant grant) {
        JsonObject body = grant.request();
        body.addProperty("lease", grant.hold.nextLease());
        return body;
    }

    private static Diagnosis diagnosisOf(Grant grant) {
        return new Diagnosis(grant.claim.trace, grant.hold.source, null);
    }

    /** An answer that no lock needs any more comes from a node that was frozen, and says nothing about the others. */
    private void noteLateness(Answer answer) {
        if (answer.kind() == Answer.Kind.SERVER && isNeeded()) {
            transport.noteLateness(call.began().elapsed());
        }
    }

    /** Gives each lock its result, and returns the answer, or a failure if the results don't match the locks. */
    private Answer apply(Answer received) {
        Answer answer = batch == null ? received : batch.check(received);
        List<Answer> results = batch == null ? Collections.nCopies(grants.size(), answer) : batch.results(answer);
        for (int i = 0; i < results.size(); i++) {
            Grant grant = grants.get(i);
            grant.lease.count(results.get(i), began);
            grant.hold.noteStopLater(grant, results.get(i));
        }
        return answer;
    }

    /** Closes the connection if the request has no answer. */
    @Override
    public void close() {
        if (call != null) {
            call.exchange().close();
        }
    }
}
