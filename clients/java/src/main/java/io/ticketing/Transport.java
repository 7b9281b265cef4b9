package io.ticketing;

import com.google.gson.JsonObject;
import io.ticketing.Answer.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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

    private final List<? extends Endpoint> endpoints;
    private final String name;
    private final AtomicInteger current = new AtomicInteger();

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

    /** Sends one request. The message of a failure names the address. The trace context may be null. */
    Answer send(String operation, JsonObject body, String traceparent, Duration timeout) throws InterruptedException {
        int index = current.get();
        Endpoint endpoint = endpoints.get(index);
        String json = body.toString();
        // HttpClient's own timeout ends with the headers. Its sendAsync needs the common pool, which the work of the
        // application can occupy for longer than a lease.
        Future<Answer> exchange = THREADS.submit(() -> endpoint.exchange(operation, json, traceparent));
        Answer answer;
        try {
            answer = exchange.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            String silence = "no answer within " + Durations.show(Duration.ofMillis(timeout.toMillis()));
            answer = Answer.failure(Kind.SILENCE, Answer.UNKNOWN, silence, null);
        } catch (ExecutionException e) {
            answer = Answer.failure(Kind.FAILURE, Answer.UNKNOWN, e.getCause().toString(), e.getCause());
        } finally {
            exchange.cancel(true);
        }

        // Idle connections lead to the same dead peer. Behind a load balancer, a new one can reach another node.
        if (answer.is(Answer.UNKNOWN) || answer.is("no_leader")) {
            endpoint.dropConnections();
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
