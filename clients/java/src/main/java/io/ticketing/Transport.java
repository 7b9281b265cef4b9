package io.ticketing;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Sends each request to an address that its route allows, and learns from the answer where to send the next one. */
final class Transport {
    /** Runs the renewals, the probes, the late requests and the ends of holds. Idle threads end after a minute. */
    static final ExecutorService THREADS = Executors.newCachedThreadPool(Transport::newThread);
    static final System.Logger LOG = System.getLogger("io.ticketing");
    /** The flag of an answer whose claim was cancelled at a server that this client doesn't follow. */
    static final String TAKEN_BACK = "taken_back";

    /** Further messages are dropped, because their callers must not run a log handler. */
    private static final int MAX_QUEUED_WARNINGS = 16_384;
    private static final ExecutorService WARNINGS = new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(MAX_QUEUED_WARNINGS), Transport::newThread,
            new ThreadPoolExecutor.DiscardPolicy());
    private static final Duration LATENESS_MEMORY = Duration.ofSeconds(10);
    private static final Duration TAKE_BACK_TIME = Duration.ofSeconds(1);

    /** The name under which admins see this client. */
    final String name;
    final Scout scout;
    final Cancels cancels = new Cancels();

    /** Null without a client file. */
    private final Vetting vetting;
    private final Rotation rotation;
    private volatile Lateness lateness = new Lateness(Duration.ZERO, Deadline.now());
    private volatile boolean hasWorked;
    private volatile Confirmation lastRenewal = new Confirmation("", Deadline.now());

    private record Lateness(Duration time, Deadline expiry) {
    }

    /** Where and when a successful request was sent. */
    private record Confirmation(String address, Deadline sent) {
        boolean follows(String earlierAddress, Deadline moment) {
            return address.equals(earlierAddress) && moment.isBefore(sent);
        }
    }

    /** A request to one address. Its exchange returns only answers that count. */
    record Call(Route route, String operation, String address, Endpoint endpoint, Deadline began, Exchange exchange) {
        /** Adds the address to the message of a failure. */
        Answer named(Answer answer) {
            return answer.is(Answer.OK) ? answer : answer.withMessage(endpoint + ": " + answer.message());
        }
    }

    /**
     * The file may be null. The clock gives the monotonic nanoseconds by which the client decides to follow another
     * cluster.
     */
    Transport(Supplier<List<Endpoint>> endpoints, FollowedFile file, String name, LongSupplier clock) {
        this.name = name;
        scout = new Scout(endpoints, clock);
        rotation = new Rotation(clock);
        vetting = file == null ? null : new Vetting(file, scout);
    }

    static Thread newThread(Runnable task) {
        Thread thread = new Thread(null, task, "ticketing", 0, false);
        thread.setDaemon(true);
        return thread;
    }

    static void warnLater(String message) {
        logLater(Level.WARNING, message, null);
    }

    /**
     * Logs from one other thread, so that a slow handler neither delays the renewals nor piles up threads. The cause
     * may be null.
     */
    static void logLater(Level level, String message, Throwable cause) {
        WARNINGS.execute(() -> LOG.log(level, message, cause));
    }

    /** Looks for changes of the client file. An urgent caller waits a moment for new URLs, within the limit. */
    void followFile(boolean isUrgent, Duration limit) throws InterruptedException {
        if (vetting != null) {
            vetting.advance(isUrgent, limit);
        }
    }

    /** Returns the fields that all requests about a lock have. */
    JsonObject request(String key) {
        JsonObject body = new JsonObject();
        body.addProperty("key", key);
        body.addProperty("name", name);
        return body;
    }

    /** Starts a series of attempts with pauses of up to this time. */
    Attempts attempts(Duration longestPause) {
        return new Attempts(this, longestPause);
    }

    /** Reports whether a server has ever answered this client. */
    boolean hasWorked() {
        return hasWorked;
    }

    /** Returns how late a recent answer was. It grows when the route, the server or this process is slow. */
    private Duration lateness() {
        Lateness recent = lateness;
        return recent.expiry().passed() ? Duration.ZERO : recent.time();
    }

    /** Returns how long to wait for an answer: at least this silence, and twice the lateness of recent answers. */
    Duration patience(Duration silence) {
        return Deadline.max(silence, Attempts.doubled(lateness()));
    }

    /** Takes note of the time by which an answer exceeded its poll. A race can lose a value, which does no harm. */
    void noteLateness(Duration time) {
        if (time.compareTo(lateness()) > 0) {
            lateness = new Lateness(time, Deadline.after(LATENESS_MEMORY));
        }
    }

    /**
     * Sends a copy of a request that the server may keep for the time of a poll. The message of a failure names the
     * address. The diagnosis may be null.
     */
    Answer send(Exchanges copies, Route route, String operation, String json, Diagnosis diagnosis, Duration poll,
            Duration timeout) throws InterruptedException {
        if (route.isRefused()) {
            return copies.decision().orElse(Answer.refusal(route));
        }
        Call call = prepare(route, operation, json, diagnosis);
        Answer answer = copies.add(call.exchange(), timeout);
        if (answer.flag(TAKEN_BACK)) {
            takeBack(call.endpoint(), json, call.began().plus(timeout).left());
        }
        return learn(call, answer, poll);
    }

    /** Chooses the address for a request. The route must have one, and the diagnosis may be null. */
    Call prepare(Route route, String operation, String json, Diagnosis diagnosis) {
        String address = rotation.choose(scout.addresses(), route);
        Endpoint endpoint = scout.endpoint(address);
        Deadline began = Deadline.now();
        Identity required = Scout.isExclusive(operation) ? scout.followed() : Identity.NONE;
        Exchange exchange = endpoint.exchange(operation, json, diagnosis, required)
                .map(raw -> judge(raw, address, route, operation));
        return new Call(route, operation, address, endpoint, began, exchange);
    }

    /** Learns from the answer to a call, or from its silence. It returns a failure with the address in its message. */
    Answer learn(Call call, Answer answer, Duration poll) {
        if (answer.kind() == Answer.Kind.SERVER) {
            hasWorked = true;
        }
        if (Endpoint.isRenewal(call.operation()) && answer.is(Answer.OK)) {
            lastRenewal = new Confirmation(call.address(), answer.sent());
        }
        if (answer.is(Answer.UNKNOWN) || answer.is(Answer.OTHER_CLUSTER)) {
            dropConnections(call, answer);
        }

        // A node that has confirmed a renewal sent after this answer was due isn't frozen, and a move would cost a
        // handshake for each thread.
        boolean wasOvertaken =
                answer.kind() == Answer.Kind.SILENCE && lastRenewal.follows(call.address(), call.began().plus(poll));
        Answer named = call.named(answer);
        if (!wasOvertaken) {
            steer(call, named);
        }
        return named;
    }

    /** Lets other requests have the connections that were reserved for renewals. */
    void shareRenewalConnections() {
        scout.addresses().stream().map(scout::endpoint).forEach(Endpoint::shareRenewalConnections);
    }

    /** Idle connections lead to the same dead peer. Behind a load balancer, a new one can reach another node. */
    private void dropConnections(Call call, Answer failure) {
        if (Endpoint.isRenewal(call.operation())) {
            call.endpoint().dropRenewalConnections();
        }
        // After a shortage or the failures that began an outage, none is left over from before.
        boolean areRecent = scout.outage.isOn() || call.endpoint().hadShortage(call.began());
        boolean keepsConnections = failure.kind() == Answer.Kind.SILENCE && areRecent;
        if (!keepsConnections) {
            call.endpoint().dropConnections(call.began());
        }
    }

    /** Leaves an address that has failed or that only forwards. */
    private void steer(Call call, Answer answer) {
        String address = call.address();
        boolean isLost = answer.is(Answer.UNKNOWN) || answer.is("no_leader") || answer.is(Answer.UNREACHABLE);
        if (isLost) {
            scout.lose(address);
        }
        if (answer.isNodeFailure()) {
            scout.outage.noteFailure(scout.addresses(), address, answer, call.began());
        }
        boolean anotherMayWork = answer.isTemporary() && !answer.is("superseded") || answer.is("unauthorized");
        if (anotherMayWork) {
            rotation.leaveFailed(scout.addresses(), address);
        } else if (answer.flag(Answer.FORWARDED)) {
            rotation.leaveFollower(scout.addresses(), address, call.route());
            scout.refresh();
        }
    }

    /** Returns the server's answer if it counts, and otherwise "other_cluster". */
    private Answer judge(Answer answer, String address, Route route, String operation) {
        if (!answer.isNodeFailure()) {
            scout.outage.noteAnswer();
        }
        if (!answer.isDecision()) {
            return answer;
        }
        boolean counts = scout.admits(operation, address, answer, route);
        Identity followed = scout.followed();
        if (counts) {
            boolean isUnknownThere = answer.is("not_current") && !answer.identity().equals(followed);
            return isUnknownThere ? answer.withFlag("lost") : answer;
        }

        String problem = "the server has the identity " + answer.identity() + ", but this client follows " + followed;
        Answer refusal = Answer.failure(Answer.Kind.FAILURE, Answer.OTHER_CLUSTER, problem, null);
        boolean hasClaim = operation.equals("acquire") && (answer.is(Answer.OK) || answer.is("waiting"));
        return hasClaim || operation.equals(Endpoint.ACQUIRE_BATCH) ? refusal.withFlag(TAKEN_BACK) : refusal;
    }

    /**
     * Cancels the claims of a request at a server that has ignored the followed identity. If this fails, the leases
     * end them. It waits for the answers, so that the next attempt doesn't find a key held by this one.
     */
    private void takeBack(Endpoint endpoint, String json, Duration limit) throws InterruptedException {
        Deadline end = Deadline.after(Deadline.min(limit, TAKE_BACK_TIME));
        for (JsonObject acquire : Batch.entries(json)) {
            JsonObject cancel = request(acquire.get("key").getAsString());
            cancel.add("claim", acquire.get("claim"));
            Exchanges.once(endpoint.exchange("cancel", cancel.toString(), null, Identity.NONE), end.left());
            if (end.passed()) {
                return;
            }
        }
    }

    @Override
    public String toString() {
        return scout.addresses().toString();
    }
}
