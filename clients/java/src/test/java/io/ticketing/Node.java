package io.ticketing;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A node in memory that records its requests, and whose answers a test can replace. */
final class Node implements Endpoint {
    /** Faults by operation. */
    final Map<String, Fault> faults = new ConcurrentHashMap<>();
    /** A wait for an answer ends after this time, as if its deadline had come. */
    volatile Duration patience = Deadline.FOREVER;

    private final FakeServer server;
    private final Queue<Request> requests = new ConcurrentLinkedQueue<>();

    /** Answers a request in a thread of its own. It may block. */
    interface Fault {
        Answer answer(Request request) throws Exception;
    }

    /** One request. The last component returns the answer of a healthy node. */
    record Request(String operation, String json, Diagnosis diagnosis, Deadline sent, Callable<Answer> pass) {
        /** Returns the entries of a batch, or else the body. */
        List<JsonObject> entries() {
            return Batch.entries(json);
        }

        List<String> keys() {
            return entries().stream().map(entry -> entry.get("key").getAsString()).toList();
        }

        Answer respond(int status, String body) {
            return Answer.parse(operation, status, body, sent);
        }

        Answer reject(int status, String code) {
            return respond(status, "{\"code\": \"" + code + "\"}");
        }
    }

    Node(FakeServer server) {
        this.server = server;
    }

    static Answer freeze(Request request) throws InterruptedException {
        Thread.sleep(Duration.ofHours(1).toMillis());
        return request.reject(503, "unknown");
    }

    static Answer lackLeader(Request request) {
        return request.reject(503, "no_leader");
    }

    /** Applies a fault to single renewals and to batches. */
    void onRenewal(Fault fault) {
        List.of("renew", RENEW_BATCH).forEach(operation -> faults.put(operation, fault));
    }

    List<Request> got(String operation) {
        return requests.stream().filter(request -> request.operation().equals(operation)).toList();
    }

    void forgetRequests() {
        requests.clear();
    }

    @Override
    public Exchange exchange(String operation, String json, Diagnosis diagnosis, Identity required) {
        Deadline sent = Deadline.now();
        Callable<Answer> pass = () -> {
            Answer answer = Exchanges.once(server.exchange(operation, json, null, required), Server.TIMEOUT);
            return Answer.parse(operation, answer.body().has("code") ? 409 : 200, answer.body().toString(), sent);
        };
        Request request = new Request(operation, json, diagnosis, sent, pass);
        Optional<Fault> fault = Optional.ofNullable(faults.get(operation));
        requests.add(request);
        Exchange exchange = Exchange.inThread(fault.isEmpty() ? pass : () -> fault.get().answer(request));
        return fault.isEmpty() ? exchange : impatient(exchange);
    }

    private Exchange impatient(Exchange exchange) {
        return new Exchange() {
            @Override
            public Optional<Answer> await(Deadline end) throws InterruptedException {
                return exchange.await(Deadline.earlier(end, Deadline.after(patience)));
            }

            @Override
            public void close() {
                exchange.close();
            }
        };
    }
}
