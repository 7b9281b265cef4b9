package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ticketing.Answer.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;

/** The connections to one address. */
final class HttpEndpoint implements Endpoint {
    /** A larger body may not fit into the socket's buffer. Its write could then block the caller beyond a deadline. */
    private static final int MAX_DIRECT_BYTES = 4 << 10;
    /** With these, another program says that it has not passed the request on. */
    private static final Set<Integer> REFUSALS = Set.of(301, 302, 303, 307, 308, 400, 401, 403, 404, 405, 415, 421);
    /** The operations on which no held lock depends. */
    private static final Set<String> CAN_WAIT = Set.of("acquire", "holders");
    private static final int USUAL_HEAD_BYTES = 384;
    private static final String CHECK_PORT = "check that this is the port of http.listen";

    private final Address address;
    private final Supplier<Access> source;
    private final boolean sourceMayBlock;
    private final Redials redials;
    private final Dialer dialer;
    private final Pool pool = new Pool(Pool.IDLE_TIME);
    /** The connections that renewals have used. No other request takes them, so a burst can't delay a renewal. */
    private final Pool renewalPool = new Pool(Pool.IDLE_TIME);
    /** A server has answered here. A later refusal then comes from a proxy whose routes are changing. */
    private volatile boolean hasWorked;

    HttpEndpoint(Address address, Supplier<Access> source, BooleanSupplier needsCluster) {
        this(address, source, false, new Redials(() -> needsCluster.getAsBoolean() ? 2 : 1, System::nanoTime));
    }

    /**
     * The source is asked for each request. If it may block, as a file can, each request gets a thread.
     * Otherwise, it could block a caller or the renewals beyond their deadlines.
     */
    HttpEndpoint(Address address, Supplier<Access> source, boolean sourceMayBlock, Redials redials) {
        this.address = address;
        this.source = source;
        this.sourceMayBlock = sourceMayBlock;
        this.redials = redials;
        dialer = new Dialer(address);
    }

    /** Returns an endpoint with fixed credentials, whose requests a single server rejects. */
    static Endpoint toCheck(Address address, Access access) {
        return new HttpEndpoint(address, () -> access, () -> true);
    }

    @Override
    public Exchange exchange(String operation, String json, Diagnosis diagnosis, Identity required) {
        byte[] body = operation.equals(READY) ? new byte[0] : json.getBytes(UTF_8);
        Exchange direct = new Request(operation, body, diagnosis, required);
        boolean mayBlock = sourceMayBlock || body.length > MAX_DIRECT_BYTES;
        return mayBlock ? direct.inOwnThread() : direct;
    }

    @Override
    public void dropConnections(Deadline failedSince) {
        boolean isNewFailure = pool.drop(failedSince);
        if (isNewFailure) {
            dialer.moveOn();
        }
    }

    @Override
    public void dropRenewalConnections() {
        renewalPool.clear();
    }

    @Override
    public void shareRenewalConnections() {
        renewalPool.moveTo(pool);
    }

    @Override
    public boolean hadShortage(Deadline since) {
        return dialer.handshakes.hadShortage(since);
    }

    /** An exchange in the thread of its caller. */
    private final class Request implements Exchange {
        private final String operation;
        private final byte[] body;
        private final Diagnosis diagnosis;
        private final Identity required;
        private final Pool ownPool;
        private Access access;
        /** The connections are replaced if the answer is "no_leader". */
        private boolean mayRedial;
        private volatile HttpCall call;

        Request(String operation, byte[] body, Diagnosis diagnosis, Identity required) {
            this.operation = operation;
            this.body = body;
            this.diagnosis = diagnosis;
            this.required = required;
            ownPool = Endpoint.isRenewal(operation) ? renewalPool : pool;
        }

        @Override
        public Optional<Answer> await(Deadline end) throws InterruptedException {
            if (call == null) {
                try {
                    access = source.get();
                } catch (IllegalArgumentException e) { // the file may be in the middle of a rotation
                    return Optional.of(unreachable(e.getMessage(), e));
                }
                prepareCall();
            }
            try {
                return call.await(end).map(this::decode);
            } catch (IOException e) {
                return Optional.of(explain(e, call.sent() != null));
            }
        }

        @Override
        public boolean isUnsent() {
            return call == null || call.sent() == null;
        }

        @Override
        public Optional<Duration> sinceWrite() {
            return Optional.ofNullable(call).map(HttpCall::sent).map(Deadline::elapsed);
        }

        private void prepareCall() {
            call = new HttpCall(dialer, ownPool, access.tls(), this::encode);
            mayRedial = redials.takeTurn(ownPool);
            if (ownPool == renewalPool) { // the other connections would lead to the same node without a leader
                call.goFirst(redials.lacksLeader(renewalPool) ? null : pool);
            }
            if (CAN_WAIT.contains(Batch.single(operation))) {
                call.giveWay();
            }
        }

        private byte[] encode(String host) {
            boolean isProbe = operation.equals(READY);
            String resource = Batch.single(operation);
            StringBuilder head = new StringBuilder(USUAL_HEAD_BYTES).append(isProbe ? "GET " : "POST ");
            head.append(address.path()).append("/v1/").append(resource).append(" HTTP/1.1\r\n");
            addHeader(head, "Host", host + address.portSuffix());
            addHeader(head, "User-Agent", "ticketing-java");
            if (redials.hasSeveralUrls() || !mayRedial) {
                addHeader(head, "Ticketing-Keep-Alive", "true");
            }
            if (!isProbe) {
                addApiHeaders(head);
            }

            byte[] start = head.append("\r\n").toString().getBytes(UTF_8);
            return ByteBuffer.allocate(start.length + body.length).put(start).put(body).array();
        }

        private void addApiHeaders(StringBuilder head) {
            addHeader(head, "Content-Type", "application/json");
            addHeader(head, "Content-Length", Integer.toString(body.length));
            if (redials.hasSeveralUrls()) { // a single server must reject such a client
                addHeader(head, "Ticketing-Cluster", "required");
            }
            if (!required.isNone()) {
                addHeader(head, Identity.HEADER, required.toString());
            }
            if (access.token() != null) {
                addHeader(head, "Authorization", "Bearer " + access.token());
            }
            if (diagnosis != null) {
                diagnosis.forEachHeader((name, value) -> addHeader(head, name, value));
            }
        }

        private Answer decode(Response response) {
            Identity identity = Identity.parse(response.header(Identity.HEADER));
            Duration age = Identity.parseAge(response.header(Identity.AGE_HEADER));
            Answer answer = read(operation, response.status(), response.body(), call.sent());
            if (answer.kind() != Kind.SERVER && response.status() < 500) {
                answer = answer.withFlag(Answer.TURNED_AWAY);
            }
            redials.note(ownPool, answer.is("no_leader"));
            if (mayRedial && answer.is("no_leader")) {
                redial();
            }
            Answer announced = answer.withIdentity(identity, age);
            if (!response.header("Ticketing-Forwarded").isEmpty()) {
                announced = announced.withFlag(Answer.FORWARDED);
            }
            boolean isRejected = answer.is("unauthorized") && access.token() != null;
            if (!isRejected) {
                return announced;
            }
            String message = "the client token is wrong or revoked" + access.hint();
            return access.listed() ? announced.withMessage(message) : mismatch(message, null);
        }

        private void redial() {
            if (ownPool == renewalPool) {
                renewalPool.clear();
                dialer.moveOn();
            } else {
                dropConnections(call.sent());
            }
        }

        @Override
        public void close() {
            if (call != null) {
                call.close();
            }
        }
    }

    private static void addHeader(StringBuilder head, String name, String value) {
        if (value.contains("\r") || value.contains("\n")) {
            throw new IllegalArgumentException("the header " + name + " has a line break");
        }
        head.append(name).append(": ").append(value).append("\r\n");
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
        Answer refusal = hasWorked ? unreachable(message, null) : mismatch(message, null);
        return refusal.withStatus(status);
    }

    private Answer explain(IOException e, boolean wasSent) {
        String reason = Causes.of(e).map(Throwable::toString).reduce((outer, inner) -> inner).orElseThrow();
        String alert = Causes.of(e).filter(SSLException.class::isInstance).map(Throwable::toString)
                .findFirst().orElse("");
        if (has(e, UnknownHostException.class)) {
            return unreachable("can't connect: unknown host", e);
        }
        if (e instanceof ConnectException) {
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
        if (!wasSent) {
            return unreachable((alert.isEmpty() ? "can't connect: " : "the TLS handshake failed: ") + reason, e);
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
