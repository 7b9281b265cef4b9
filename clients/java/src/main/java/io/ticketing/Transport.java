package io.ticketing;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** Sends requests to one address until that fails, and then to the next. */
final class Transport {
    /** Has a thread for each held key and each request in progress. Idle threads end after a minute. */
    static final ExecutorService THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(null, task, "ticketing", 0, false);
        thread.setDaemon(true);
        return thread;
    });
    static final System.Logger LOG = System.getLogger("io.ticketing");

    private static final Duration LATENESS_MEMORY = Duration.ofSeconds(10);
    private static final Duration OLD_SERVER_MEMORY = Duration.ofMinutes(1);

    private final List<? extends Endpoint> endpoints;
    private final String name;
    private final AtomicInteger current = new AtomicInteger();
    private volatile Lateness lateness = new Lateness(Duration.ZERO, Deadline.now());
    private volatile boolean hasWorked;
    private volatile Deadline oldServerUntil = Deadline.now();

    private record Lateness(Duration time, Deadline expiry) {
    }

    Transport(List<? extends Endpoint> endpoints, String name) {
        this.endpoints = endpoints;
        this.name = name;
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
        return new Attempts(this, endpoints.size(), longestPause);
    }

    /** Reports whether a server has ever answered this client. */
    boolean hasWorked() {
        return hasWorked;
    }

    /** Reports whether a server before version 0.3.0 has answered recently. It may be upgraded at any time. */
    boolean hasOldServer() {
        return !oldServerUntil.passed();
    }

    void noteOldServer() {
        oldServerUntil = Deadline.after(OLD_SERVER_MEMORY);
    }

    /** Returns how late a recent answer was. It grows when the route, the server or this process is slow. */
    Duration lateness() {
        Lateness recent = lateness;
        return recent.expiry().passed() ? Duration.ZERO : recent.time();
    }

    /** Takes note of the time by which an answer exceeded its poll. A race can lose a value, which does no harm. */
    void noteLateness(Duration time) {
        if (time.compareTo(lateness()) > 0) {
            lateness = new Lateness(time, Deadline.after(LATENESS_MEMORY));
        }
    }

    /** Sends a copy of a request. The message of a failure names the address. The trace context may be null. */
    Answer send(Exchanges copies, String operation, JsonObject body, TraceContext trace, Duration timeout)
            throws InterruptedException {
        int index = current.get();
        Endpoint endpoint = endpoints.get(index);
        String json = body.toString();
        Deadline sent = Deadline.now();
        Answer answer = copies.add(() -> endpoint.exchange(operation, json, trace), timeout);
        if (answer.kind() == Answer.Kind.SERVER) {
            hasWorked = true;
        }

        // Idle connections lead to the same dead peer. Behind a load balancer, a new one can reach another node.
        if (answer.is(Answer.UNKNOWN) || answer.is("no_leader")) {
            endpoint.dropConnections(sent);
        }
        boolean anotherMayWork = answer.isTemporary() && !answer.is("superseded") || answer.is("unauthorized");
        if (anotherMayWork) {
            current.compareAndSet(index, (index + 1) % endpoints.size());
        }
        return answer.is(Answer.OK) ? answer : answer.withMessage(endpoint + ": " + answer.message());
    }

    @Override
    public String toString() {
        return endpoints.toString();
    }
}
