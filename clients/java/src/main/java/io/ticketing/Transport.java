package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;

/** Sends requests to one address until that fails, and then to the next. */
final class Transport {
    /** Has a thread for each held lock and each request in progress. Idle threads end after a minute. */
    static final ExecutorService THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "ticketing");
        thread.setDaemon(true);
        return thread;
    });
    static final System.Logger LOG = System.getLogger("io.ticketing");

    private static final Duration CONNECT_TIME = Duration.ofSeconds(3);
    /** How long a release or a cancel may take with its retries. */
    private static final Duration END_TIME = Duration.ofSeconds(10);
    private static final Duration SHORTEST_ATTEMPT = Duration.ofMillis(250);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
    private static final int MAX_ANSWER_BYTES = 64 << 10;

    private final List<URI> addresses;
    private final Supplier<String> token;
    private final String name;
    private final HttpClient http;
    private final AtomicInteger current = new AtomicInteger();

    /** The token and the TLS context may be null. */
    Transport(List<URI> addresses, Supplier<String> token, SSLContext tls, String name) {
        this.addresses = addresses;
        this.token = token;
        this.name = name;
        var builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .connectTimeout(CONNECT_TIME);
        http = (tls == null ? builder : builder.sslContext(tls)).build();
    }

    /** Returns the fields that all requests have. */
    JsonObject request(String key) {
        JsonObject body = new JsonObject();
        body.addProperty("key", key);
        body.addProperty("name", name);
        return body;
    }

    /** Sends one request. */
    Answer send(String operation, JsonObject body, Duration timeout) throws InterruptedException {
        int index = current.get();
        URI address = addresses.get(index);
        String json = body.toString();
        // HttpClient's own timeout ends with the headers. Its sendAsync needs the common pool, which the work of the
        // application can occupy for longer than a lease.
        Future<Answer> exchange = THREADS.submit(() -> exchange(address, operation, json));
        Answer answer;
        try {
            answer = exchange.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            answer = Answer.failure(Answer.UNKNOWN, address + " did not answer in time");
        } catch (ExecutionException e) {
            answer = Answer.failure(Answer.UNKNOWN, address + ": " + e.getCause());
        } finally {
            exchange.cancel(true);
        }
        if (answer.isTemporary() || answer.is("unauthorized")) {
            current.compareAndSet(index, (index + 1) % addresses.size());
        }
        return answer;
    }

    private Answer exchange(URI address, String operation, String json) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(address + "/v1/" + operation))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json));
        if (addresses.size() > 1) {
            request.header("Ticketing-Cluster", "required");
        }
        try {
            if (token != null) {
                request.header("Authorization", "Bearer " + token.get());
            }
        } catch (IllegalArgumentException e) {
            return Answer.failure(Answer.UNREACHABLE, e.getMessage()); // the file may be in the middle of a rotation
        }
        var text = new ByteArrayOutputStream();
        var bounded = BodyHandlers.ofByteArrayConsumer(
                part -> part.filter(bytes -> text.size() < MAX_ANSWER_BYTES).ifPresent(text::writeBytes));
        Deadline sent = Deadline.now();
        try {
            int status = http.send(request.build(), bounded).statusCode();
            return Answer.parse(operation, status, text.toString(UTF_8), sent);
        } catch (ConnectException | HttpConnectTimeoutException e) {
            return Answer.failure(Answer.UNREACHABLE,
                    "can't connect to " + address + "; check that the server runs and has http.listen set");
        } catch (SSLHandshakeException e) {
            return Answer.failure(Answer.UNREACHABLE, "TLS with " + address + " failed; check the CA: " + e);
        }
    }

    /** Sends a release or a cancel with retries, also in an interrupted thread. */
    Answer end(String operation, JsonObject body) {
        Deadline deadline = Deadline.after(END_TIME);
        boolean interrupted = Thread.interrupted();
        boolean repeated = false;
        Answer answer = Answer.failure(Answer.UNKNOWN, "interrupted");
        while (answer.isTemporary() && !deadline.passed()) {
            try {
                answer = send(operation, body, attemptTime(deadline.left()));
                repeated |= answer.is(Answer.UNKNOWN);
                if (answer.isTemporary()) {
                    pause(deadline.left());
                }
            } catch (InterruptedException e) {
                interrupted = true;
                repeated = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        boolean perhapsOwn = repeated && answer.is("not_current");
        return perhapsOwn ? Answer.failure(Answer.UNKNOWN, "the lock has ended, but an answer was lost") : answer;
    }

    /** Returns the timeout of one request, which leaves time for other addresses. */
    static Duration attemptTime(Duration left) {
        return Deadline.min(left, left.dividedBy(3).plus(SHORTEST_ATTEMPT));
    }

    /** Sleeps before a retry that is urgent, but not for longer than the time left. */
    static void pause(Duration left) throws InterruptedException {
        sleepAbout(Deadline.min(RETRY_PAUSE, left));
    }

    /** Sleeps for half to all of the time, so that clients don't retry in step. */
    static void sleepAbout(Duration time) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(ThreadLocalRandom.current().nextLong(time.toNanos() / 2, time.toNanos() + 1));
    }

    /** Formats a duration, rounded up to milliseconds. */
    static String millis(Duration time) {
        return time.plusNanos(999_999).toMillis() + "ms";
    }
}
