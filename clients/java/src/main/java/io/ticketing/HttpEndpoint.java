package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ticketing.Answer.Kind;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/** The connections to one address. */
final class HttpEndpoint implements Endpoint {
    private static final Duration CONNECT_TIME = Duration.ofSeconds(3);
    /** Has room for 64 holders whose names and notes are escaped completely. */
    private static final int MAX_ANSWER_BYTES = 256 << 10;
    /** With these, another program says that it has not passed the request on. */
    private static final Set<Integer> REFUSALS = Set.of(301, 302, 303, 307, 308, 400, 401, 403, 404, 405, 415, 421);
    private static final String CHECK_PORT = "check that this is the port of http.listen";

    private final Address address;
    private final Supplier<Access> source;
    private final BooleanSupplier needsCluster;
    private final AtomicReference<Pool> waiters;
    /** A client has one thread for all its connections. Renewals and releases must not queue behind many waiters. */
    private final AtomicReference<Pool> holders;
    /** A server has answered here. A later refusal then comes from a proxy whose routes are changing. */
    private volatile boolean hasWorked;

    /** Java's client can't close its idle connections, so it is replaced when they may be dead. */
    private static final class Pool {
        private final SSLContext tls;
        private final HttpClient http;
        private final Deadline created = Deadline.now();
        private final AtomicBoolean mayHaveIdle = new AtomicBoolean();

        Pool(SSLContext tls) {
            this.tls = tls;
            var builder = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .proxy(HttpClient.Builder.NO_PROXY)
                    .executor(Transport.THREADS)
                    .connectTimeout(CONNECT_TIME);
            http = (tls == null ? builder : builder.sslContext(tls)).build();
        }
    }

    /** The suppliers are asked for each request. The context is that of the first connections, or null. */
    HttpEndpoint(Address address, SSLContext tls, Supplier<Access> source, BooleanSupplier needsCluster) {
        this.address = address;
        this.source = source;
        this.needsCluster = needsCluster;
        waiters = new AtomicReference<>(new Pool(tls));
        holders = new AtomicReference<>(new Pool(tls));
    }

    /** Returns an endpoint with fixed credentials, whose requests a single server rejects. */
    static Endpoint toCheck(Address address, Access access) {
        return new HttpEndpoint(address, access.tls(), () -> access, () -> true);
    }

    @Override
    public Answer exchange(String operation, String json, TraceContext trace, Identity required)
            throws InterruptedException {
        Access access;
        try {
            access = source.get();
        } catch (IllegalArgumentException e) { // the file may be in the middle of a rotation
            return Answer.failure(Kind.FAILURE, Answer.UNREACHABLE, e.getMessage(), e);
        }

        var text = new ByteArrayOutputStream();
        var bounded = BodyHandlers.ofByteArrayConsumer(
                part -> part.filter(bytes -> text.size() < MAX_ANSWER_BYTES).ifPresent(text::writeBytes));
        boolean canWait = Scout.isExclusive(operation) || operation.equals(READY);
        Pool used = (canWait ? waiters : holders)
                .updateAndGet(pool -> pool.tls == access.tls() ? pool : new Pool(access.tls()));
        Deadline sent = Deadline.now();
        try {
            HttpRequest request = operation.equals(READY) ? HttpRequest.newBuilder(address.resolve(READY)).build()
                    : request(operation, json, access.token(), trace, required);
            var response = used.http.send(request, bounded);
            used.mayHaveIdle.set(true);
            Identity identity = Identity.parse(response.headers().firstValue(Identity.HEADER).orElse(""));
            Duration age = Identity.parseAge(response.headers().firstValue(Identity.AGE_HEADER).orElse(""));
            Answer answer = read(operation, response.statusCode(), text.toString(UTF_8), sent)
                    .withIdentity(identity, age);
            boolean isRejected = answer.is("unauthorized") && access.token() != null;
            if (!isRejected) {
                return answer;
            }
            String message = "the client token is wrong or revoked" + access.hint();
            return access.listed() ? answer.withMessage(message) : mismatch(message, null);
        } catch (IOException e) {
            return explain(e);
        }
    }

    @Override
    public void dropConnections(Deadline failedSince) {
        replace(waiters, failedSince);
        replace(holders, failedSince);
    }

    private void replace(AtomicReference<Pool> pool, Deadline failedSince) {
        Pool old = pool.get();
        boolean isSuspect = old.created.nanos() - failedSince.nanos() < 0;
        // Without idle connections, a new client would only leave a thread behind for each attempt of a long outage.
        if (isSuspect && old.mayHaveIdle.getAndSet(false)) {
            pool.compareAndSet(old, new Pool(old.tls));
        }
    }

    private HttpRequest request(String operation, String json, String secret, TraceContext trace, Identity required)
            throws UnknownHostException {
        HttpRequest.Builder request = HttpRequest.newBuilder(address.resolve(operation))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json));
        if (needsCluster.getAsBoolean()) {
            request.header("Ticketing-Cluster", "required");
        }
        if (!required.isNone()) {
            request.header(Identity.HEADER, required.toString());
        }
        if (secret != null) {
            request.header("Authorization", "Bearer " + secret);
        }
        if (trace != null) {
            request.header("traceparent", trace.parent());
        }
        if (trace != null && !trace.state().isEmpty()) {
            request.header("tracestate", trace.state());
        }
        return request.build();
    }

    private Answer read(String operation, int status, String text, Deadline sent) {
        Answer answer = Answer.parse(operation, status, text, sent);
        if (answer.kind() == Kind.SERVER) {
            hasWorked = true;
            return answer;
        }
        if (!REFUSALS.contains(status)) {
            return answer;
        }
        if (!address.tls() && text.contains("HTTPS")) {
            return mismatch("the port needs TLS: use https://", null);
        }
        String message = "status " + status + " without an answer of Ticketing; " + CHECK_PORT;
        return hasWorked ? unreachable(message, null) : mismatch(message, null);
    }

    private Answer explain(IOException e) {
        String reason = Causes.of(e).map(Throwable::toString).reduce((outer, inner) -> inner).orElseThrow();
        String alert = Causes.of(e).filter(SSLException.class::isInstance).map(Throwable::toString)
                .findFirst().orElse("");
        if (has(e, UnknownHostException.class) || has(e, UnresolvedAddressException.class)) {
            return unreachable("can't connect: unknown host", e);
        }
        if (e instanceof ConnectException || e instanceof HttpConnectTimeoutException) {
            return unreachable("can't connect; check that the server runs and has http.listen set", e);
        }
        if (has(e, CertificateExpiredException.class)) {
            return mismatch("the server's certificate has expired: its operator must renew it (\"ticketing generate "
                    + "renew\"), or this machine's clock is wrong: " + reason, e);
        }
        if (alert.contains("certificate_expired")) {
            return mismatch("the server rejected the client certificate as expired: ask its operator for a new one", e);
        }
        if (has(e, CertificateException.class)) {
            return mismatch("the server's certificate is not trusted; check the CA and the host name: " + reason, e);
        }
        if (alert.matches("(?s).*fatal alert: .*(certificate|unknown_ca|decrypt_error).*")) {
            return mismatch("the server needs a valid client certificate; check the client file, or "
                    + "TICKETING_CLIENT_CERT and TICKETING_CLIENT_KEY: " + reason, e);
        }
        if (alert.matches("(?s).*(Unrecognized (SSL message|record version)|plaintext).*")) {
            return mismatch("the port has no TLS: use http://, or " + CHECK_PORT, e);
        }
        if (has(e, SSLHandshakeException.class)) {
            return unreachable("the TLS handshake failed: " + reason, e);
        }
        if (has(e, ProtocolException.class) && !hasWorked) {
            return mismatch("the answer is not HTTP; " + CHECK_PORT, e);
        }
        return Answer.failure(Kind.FAILURE, Answer.UNKNOWN, "the connection failed: " + reason, e);
    }

    private static Answer unreachable(String message, Throwable cause) {
        return Answer.failure(Kind.FAILURE, Answer.UNREACHABLE, message, cause);
    }

    private static Answer mismatch(String message, Throwable cause) {
        return Answer.failure(Kind.MISMATCH, Answer.UNREACHABLE, message, cause);
    }

    private static boolean has(Throwable failure, Class<?> type) {
        return Causes.of(failure).anyMatch(type::isInstance);
    }

    @Override
    public String toString() {
        return address.toString();
    }
}
