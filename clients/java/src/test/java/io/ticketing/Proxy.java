package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the requests to the real server, and disturbs its answers. */
final class Proxy {
    /** Faults by operation. */
    final Map<String, Fault> once = new ConcurrentHashMap<>();
    final Map<String, Fault> always = new ConcurrentHashMap<>();
    /** The headers of each GET /v1/ready. */
    final List<Headers> probes = new CopyOnWriteArrayList<>();
    /** What the answers announce instead of the server's identity. */
    volatile Identity identity = Identity.NONE;
    volatile long ageMillis;

    private final Map<String, List<JsonObject>> requests = new ConcurrentHashMap<>();
    private final HttpServer http = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    interface Fault {
        void answer(HttpExchange exchange, int status, String body) throws IOException;
    }

    Proxy() throws IOException {
        Server.url(); // skips the test without a server, which a handler's thread can't do
        http.setExecutor(Transport.THREADS);
        http.createContext("/v1/", exchange -> {
            String operation = exchange.getRequestURI().getPath().substring("/v1/".length());
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            Fault fault = once.containsKey(operation) ? once.remove(operation)
                    : always.getOrDefault(operation, Proxy::pass);
            if (!identity.isNone()) {
                exchange.getResponseHeaders().set(Identity.HEADER, identity.toString());
                exchange.getResponseHeaders().set(Identity.AGE_HEADER, Long.toString(ageMillis));
            }
            if (operation.equals(Endpoint.READY)) {
                probes.add(exchange.getRequestHeaders());
                fault.answer(exchange, 200, "{\"ready\": true}");
                return;
            }
            sent(operation).add(JsonParser.parseString(body).getAsJsonObject());
            var response = Server.post(operation, body);
            fault.answer(exchange, response.statusCode(), response.body());
        });
        http.start();
    }

    static void pass(HttpExchange exchange, int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, 0);
        exchange.getResponseBody().write(body.getBytes(UTF_8));
        exchange.close();
    }

    static void swallow(HttpExchange exchange, int status, String body) {
        exchange.close();
    }

    /** Sends the headers and never the body. */
    static void stall(HttpExchange exchange, int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, 0);
        exchange.getResponseBody().flush();
    }

    List<JsonObject> sent(String operation) {
        return requests.computeIfAbsent(operation, name -> new CopyOnWriteArrayList<>());
    }

    String url() {
        return "http://127.0.0.1:" + http.getAddress().getPort();
    }

    void stop() {
        http.stop(0);
    }
}
