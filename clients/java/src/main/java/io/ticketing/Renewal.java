package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Consumer;

/**
 * One request of the {@link Renewer}, for one lock or for a batch. Its answer extends only its own locks, counted from
 * before it was sent. One thread uses it.
 */
final class Renewal implements AutoCloseable {
    private final Transport transport;
    private final Duration silence;
    private final Duration minTimeout;
    private final boolean isRetry;
    private final Deadline began = Deadline.now();
    private List<Grant> grants;
    /** Null until the request has an address. */
    private Transport.Call call;

    /**
     * The silence is the least time that a node gets for its answer, if the leases allow it. The minimum timeout
     * may take up to half of what they have left, because a slow server would answer a repeat no sooner.
     */
    Renewal(Transport transport, List<Grant> grants, Duration silence, Duration minTimeout, boolean isRetry) {
        this.transport = transport;
        this.grants = grants;
        this.silence = silence;
        this.minTimeout = minTimeout;
        this.isRetry = isRetry;
    }

    /** Returns the grants of this request. {@link #send} leaves out those that have ended or don't fit. */
    List<Grant> grants() {
        return grants;
    }

    boolean isBatch() {
        return grants.size() > 1;
    }

    Deadline began() {
        return began;
    }

    Duration silence() {
        return silence;
    }

    boolean wasWritten() {
        return call != null && call.exchange().sinceWrite().isPresent();
    }

    /** Returns the time until one of the locks ends or needs another renewal. */
    Duration untilEvent() {
        return grants.stream().map(grant -> Deadline.min(grant.timeLeft(), grant.lease.untilRenewal()))
                .reduce(Deadline.FOREVER, Deadline::min);
    }

    /** Sends the request, and returns its answer or silence. The consumer gets the grants that don't fit into it. */
    Answer send(Consumer<List<Grant>> surplus) throws InterruptedException {
        Duration share = Attempts.shareOf(shortestLease());
        transport.followFile(isRetry, share.dividedBy(4));
        Route route = transport.scout.route("renew", share.dividedBy(2));
        grants = grants.stream().filter(grant -> !grant.timeLeft().isZero()).toList();
        if (grants.isEmpty()) {
            return Answer.unknown("the locks have ended");
        }
        if (route.isRefused()) {
            return apply(Answer.refusal(route));
        }

        call = isBatch() ? prepareBatch(route, surplus) : prepareSingle(route);
        Duration least = Deadline.min(minTimeout, shortestLease().dividedBy(2));
        Duration timeout = Deadline.max(Deadline.min(transport.patience(silence), share), least);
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

    private Duration shortestLease() {
        return grants.stream().map(grant -> grant.lease.usable()).min(Duration::compareTo).orElse(Duration.ZERO);
    }

    private boolean isNeeded() {
        return grants.stream().anyMatch(grant -> grant.lease.awaits(began) && !grant.timeLeft().isZero());
    }

    private Transport.Call prepareSingle(Route route) {
        Grant grant = grants.get(0);
        JsonObject body = grant.request();
        body.addProperty("lease", grant.hold.nextLease());
        Diagnosis diagnosis = new Diagnosis(grant.claim.trace, grant.hold.source.header(), null);
        return transport.prepare(route, "renew", body.toString(), diagnosis);
    }

    private Transport.Call prepareBatch(Route route, Consumer<List<Grant>> surplus) {
        StringJoiner body = new StringJoiner(",", "{\"name\":" + Text.quote(transport.name) + ",\"locks\":[", "]}");
        int bytes = body.toString().getBytes(UTF_8).length;
        List<Grant> fitting = new ArrayList<>();
        for (Grant grant : grants) {
            String entry = entryOf(grant);
            bytes += entry.getBytes(UTF_8).length + ",".length();
            if (bytes > Batching.MAX_BYTES) {
                break;
            }
            body.add(entry);
            fitting.add(grant);
        }
        List<Grant> rest = grants.subList(fitting.size(), grants.size());
        grants = fitting;
        surplus.accept(rest);
        return transport.prepare(route, Endpoint.RENEW_BATCH, body.toString(), null);
    }

    private static String entryOf(Grant grant) {
        JsonObject entry = new JsonObject();
        entry.addProperty("key", grant.key());
        entry.addProperty("token", Long.toUnsignedString(grant.token()));
        entry.addProperty("lease", grant.hold.nextLease());
        String source = grant.hold.source.text();
        if (!source.isEmpty()) {
            entry.addProperty("source", source);
        }
        new Diagnosis(grant.claim.trace).forEachHeader(entry::addProperty);
        return entry.toString();
    }

    /** An answer that no lock needs any more comes from a node that was frozen, and says nothing about the others. */
    private void noteLateness(Answer answer) {
        if (answer.kind() == Answer.Kind.SERVER && isNeeded()) {
            transport.noteLateness(call.began().elapsed());
        }
    }

    /** Gives each lock its result, and returns the answer, or a refusal if the results don't match the locks. */
    private Answer apply(Answer answer) {
        boolean hasResults = isBatch() && answer.hasResults();
        List<Answer> results = hasResults ? answer.results() : Collections.nCopies(grants.size(), answer);
        if (results.size() != grants.size()) {
            return apply(Answer.batchRefused());
        }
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
