package io.ticketing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/**
 * The steps of one HTTP request, in the thread of its caller. Each step ends at a deadline, and the next call goes on
 * from there. The connection returns to its pool only after a whole response, so no answer can reach another request.
 */
final class HttpCall implements AutoCloseable {
    /** An urgent call stays open beside its retry, so a frozen node must not keep the lane full for longer. */
    private static final Duration URGENT_COUNT_TIME = Duration.ofSeconds(1);
    private static final int USUAL_ANSWER_BYTES = 512;

    private final Dialer dialer;
    private final Pool pool;
    private final SSLContext tls;
    private final Function<String, byte[]> requestForHost;
    private final ByteArrayOutputStream received = new ByteArrayOutputStream(USUAL_ANSWER_BYTES);
    /** The pool from which the call takes a connection if its own has none, or null. */
    private Pool lender;
    private Handshakes.Lane lane;
    private Duration countTime = URGENT_COUNT_TIME;
    /** Until when the lane counts a handshake of this call, or null. */
    private Deadline countedUntil;
    private List<InetAddress> ips;
    private Duration connectTime;
    private Deadline connectEnd;
    /** The connection until the end of its handshake, or null. */
    private Connection opening;
    /** The connection from then until the response, or null. */
    private Pool.Member member;
    private volatile Deadline sent;
    private boolean hasTimedOut;

    /** The context is null without TLS. The function returns the bytes of the request for the name of a host. */
    HttpCall(Dialer dialer, Pool pool, SSLContext tls, Function<String, byte[]> requestForHost) {
        this.dialer = dialer;
        this.pool = pool;
        this.tls = tls;
        this.requestForHost = requestForHost;
        lane = dialer.handshakes.urgent;
    }

    /** Makes this call go before all others. It may take a connection from the other pool, which can be null. */
    void goFirst(Pool other) {
        lane = dialer.handshakes.renewing;
        lender = other;
    }

    /** Makes this call wait behind the urgent ones if connections are scarce. See {@link Handshakes}. */
    void giveWay() {
        lane = dialer.handshakes.patient;
        countTime = Deadline.FOREVER;
    }

    /** Returns a moment before the first byte of the request was sent, or null if none was. */
    Deadline sent() {
        return sent;
    }

    /** Returns the response, or nothing at the deadline. */
    Optional<Response> await(Deadline end) throws IOException, InterruptedException {
        hasTimedOut = false;
        checkInterrupt(); // it would close a good connection
        try {
            if (sent == null) {
                send(end);
            }
            return Optional.of(receive(end));
        } catch (SocketTimeoutException e) {
            hasTimedOut = true;
            boolean isUnreachable = sent == null && connectEnd != null && connectEnd.passed();
            if (isUnreachable) {
                if (opening != null) { // a host that doesn't even accept the connection is down, and not slow
                    dialer.noteTimeout(connectTime);
                }
                throw new ConnectException("no connection within " + Durations.show(connectTime));
            }
            return Optional.empty();
        } catch (IOException e) {
            checkInterrupt();
            throw e;
        }
    }

    private void send(Deadline end) throws IOException, InterruptedException {
        boolean mayProceed = opening != null || reserve();
        if (!mayProceed) {
            lane.await(this::reserve, end);
        }
        if (member == null) {
            connect(end);
        }
        byte[] request = requestForHost.apply(dialer.hostAt(member.connection().peer()));
        sent = Deadline.now();
        member.connection().write(ByteBuffer.wrap(request));
    }

    /** Takes an idle connection, or else the right to open one. Returns false if the call has to wait. */
    private boolean reserve() {
        endHandshake(); // an earlier dial may have timed out
        if (lane.mustGiveWay()) {
            return false;
        }
        member = pool.take(tls);
        if (member == null && lender != null) {
            member = lender.take(tls);
        }
        if (member != null) {
            return true;
        }
        Deadline expiry = Deadline.after(countTime);
        boolean mayOpen = lane.begin(expiry);
        countedUntil = mayOpen ? expiry : null;
        return mayOpen;
    }

    private void endHandshake() {
        if (countedUntil != null) {
            lane.end(countedUntil);
            countedUntil = null;
        }
    }

    private void connect(Deadline end) throws IOException, InterruptedException {
        if (ips == null) {
            ips = dialer.resolve(end);
            connectTime = dialer.connectTime();
            connectEnd = Deadline.after(connectTime);
        }
        Deadline first = Deadline.earlier(end, connectEnd);
        if (opening == null) {
            opening = dialer.openAny(ips, tls, first);
        }
        InetAddress peer = opening.peer();
        try {
            opening.establish(first);
        } catch (IOException e) {
            dialer.noteFailure(peer);
            throw e;
        }
        endHandshake();
        dialer.noteHandshake();
        member = new Pool.Member(opening, tls, Deadline.now());
        opening = null;
    }

    private Response receive(Deadline end) throws IOException {
        Optional<Response> response = Optional.empty();
        while (response.isEmpty()) {
            boolean isOpen = member.connection().read(received, end);
            response = Response.parse(received.toString(ISO_8859_1), !isOpen);
        }

        boolean isReusable = response.get().keepsAlive() && member.connection().isDrained();
        if (isReusable) {
            Pool.Member done = member;
            member = null;
            pool.put(done);
            dialer.handshakes.wakeOne();
        }
        return response.get();
    }

    private static void checkInterrupt() throws InterruptedException {
        boolean wasInterrupted = Thread.interrupted();
        if (wasInterrupted) {
            throw new InterruptedException();
        }
    }

    @Override
    public void close() {
        endHandshake();
        if (member != null) {
            member.connection().close();
        } else if (opening != null && hasTimedOut) {
            pool.adopt(opening, tls);
        } else if (opening != null) {
            opening.close();
        }
        member = null;
        opening = null;
    }
}
