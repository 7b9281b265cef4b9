package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** The real server that TEST_URL names. internal/test/librarytest starts it and runs these tests. */
final class Server {
    static final Duration TIMEOUT = Duration.ofSeconds(40);

    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private Server() {
    }

    static String url() {
        assumeTrue(System.getenv("TEST_URL") != null, "needs TEST_URL");
        return System.getenv("TEST_URL");
    }

    /**
     * Returns the client, which for the next ten seconds gives each answer the longest time. So a busy machine causes
     * no further attempts or cancels.
     */
    static Locks patient(Locks locks) {
        locks.transport.noteLateness(TIMEOUT);
        return locks;
    }

    static HttpResponse<String> post(String operation, String body) {
        var request = HttpRequest.newBuilder(URI.create(url() + "/v1/" + operation))
                .header("Content-Type", "application/json")
                .header("Authorization", "Bearer " + System.getenv("TICKETING_TOKEN"))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        return send(request);
    }

    /** Reads a route of the admin API. */
    static JsonObject admin(String route) {
        return sendAsOperator(adminRequest(route));
    }

    /** Carries out an action of the operator ana on a key. The other fields are JSON. */
    static void act(String action, String key, String fields) {
        String body = "{\"key\": \"" + key + "\", " + fields + "}";
        sendAsOperator(adminRequest("actions/" + action).POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    private static HttpRequest.Builder adminRequest(String route) {
        return HttpRequest.newBuilder(URI.create(System.getenv("TEST_CONSOLE")).resolve("/api/v1/" + route));
    }

    private static JsonObject sendAsOperator(HttpRequest.Builder request) {
        var response = send(request.header("Content-Type", "application/json")
                .header("Authorization", "Bearer " + System.getenv("TEST_ADMIN_TOKEN")));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonParser.parseString(response.body()).getAsJsonObject();
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) {
        try {
            return HTTP.send(request.timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    static JsonArray holders(String key) {
        String answer = post("holders", "{\"key\": \"" + key + "\"}").body();
        return JsonParser.parseString(answer).getAsJsonObject().getAsJsonArray("holders");
    }

    /** Ends the lock behind the back of its holder. */
    static void forceRelease(String key) {
        var token = holders(key).get(0).getAsJsonObject().get("token");
        assertThat(post("release", "{\"key\": \"" + key + "\", \"token\": " + token + "}").statusCode()).isEqualTo(200);
    }

    static void await(BooleanSupplier condition) {
        Deadline deadline = Deadline.after(TIMEOUT);
        while (!condition.getAsBoolean()) {
            assertThat(deadline.passed()).as("timeout").isFalse();
            LockSupport.parkNanos(5_000_000);
        }
    }
}
