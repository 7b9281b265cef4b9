package io.ticketing;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * Opens connections to one URL. If its host has several IP addresses, the dialer stays with one until that fails, and
 * then prefers the one that has gone longest without a failure.
 */
final class Dialer {
    /** The time for a connection and its handshake. It doubles after a timeout, because a starved node needs longer. */
    static final Duration FIRST_CONNECT_TIME = Duration.ofSeconds(3);
    static final Duration LONGEST_CONNECT_TIME = Duration.ofSeconds(10);

    private static final Pattern IP_ADDRESS = Pattern.compile("[\\d.]+|.*:.*");
    /** The least time for one of several IP addresses to accept a connection. */
    private static final Duration SHORTEST_DIAL = Duration.ofMillis(250);

    final Handshakes handshakes = new Handshakes();

    private final Address address;
    /** Nothing can end a lookup, so it has a thread, and all callers share the one that is under way. */
    private final AtomicReference<Future<InetAddress[]>> lookup = new AtomicReference<>();
    /** The host's IP addresses that have failed, the most recent last. The monitor guards it. */
    private final List<InetAddress> failed = new ArrayList<>();
    /** The IP address of the latest dial, or null. */
    private volatile InetAddress latest;
    private volatile Duration connectTime = FIRST_CONNECT_TIME;

    Dialer(Address address) {
        this.address = address;
    }

    Duration connectTime() {
        return connectTime;
    }

    /** Takes note that a handshake has not ended within this time. */
    void noteTimeout(Duration time) {
        connectTime = Deadline.min(time.plus(time), LONGEST_CONNECT_TIME);
    }

    void noteHandshake() {
        connectTime = FIRST_CONNECT_TIME;
    }

    /** Returns the IP addresses of the host. It throws a {@link SocketTimeoutException} at the deadline. */
    List<InetAddress> resolve(Deadline end) throws IOException, InterruptedException {
        try {
            return List.of(lookup().get(end.left().toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            throw new SocketTimeoutException();
        } catch (ExecutionException e) {
            var unknown = new UnknownHostException(address.host());
            unknown.initCause(e.getCause());
            throw unknown;
        }
    }

    /** Like {@link #open}, for the first IP address that accepts. Each gets a share of the time. */
    Connection openAny(List<InetAddress> ips, SSLContext tls, Deadline end) throws IOException {
        IOException failure = new SocketTimeoutException();
        List<InetAddress> ordered = byPreference(ips);
        for (int i = 0; i < ordered.size() && !end.passed(); i++) {
            InetAddress ip = ordered.get(i);
            Duration share = Deadline.max(end.left().dividedBy(ordered.size() - i), SHORTEST_DIAL);
            latest = ip;
            try {
                return open(ip, tls, Deadline.after(Deadline.min(share, end.left())));
            } catch (ClosedByInterruptException e) {
                throw e;
            } catch (IOException e) {
                noteFailure(ip);
                failure = e;
            }
        }
        throw failure;
    }

    /** Makes the next connection prefer another IP address than the latest one. */
    void moveOn() {
        if (latest != null) {
            noteFailure(latest);
        }
    }

    synchronized void noteFailure(InetAddress ip) {
        failed.remove(ip);
        failed.add(ip);
    }

    private synchronized List<InetAddress> byPreference(List<InetAddress> ips) {
        failed.retainAll(ips);
        return ips.stream().sorted(Comparator.comparingInt(failed::indexOf)).toList();
    }

    /** Returns a connection before its handshake. The context is null without TLS. */
    Connection open(InetAddress ip, SSLContext tls, Deadline end) throws IOException {
        var target = new InetSocketAddress(ip, address.port());
        if (tls == null) {
            return new Connection(Connection.dial(target, end));
        }
        SSLEngine engine = engine(tls, hostAt(ip).replaceAll("^\\[|]$|\\.$", ""));
        return new TlsConnection(Connection.dial(target, end), engine);
    }

    /** Returns the host for the header and the certificate. An IP address replaces a name that Java would reject. */
    String hostAt(InetAddress ip) {
        if (address.isValidForJava()) {
            return address.host();
        }
        return ip instanceof Inet6Address ? "[" + ip.getHostAddress() + "]" : ip.getHostAddress();
    }

    private Future<InetAddress[]> lookup() {
        FutureTask<InetAddress[]> next = new FutureTask<>(() -> InetAddress.getAllByName(address.host()));
        Future<InetAddress[]> shared = lookup.updateAndGet(old -> old == null || old.isDone() ? next : old);
        if (shared == next) {
            start(next);
        }
        return shared;
    }

    /** A lookup that never runs would block all later ones, so the caller does it if the system has no thread. */
    private static void start(Runnable task) {
        try {
            Transport.THREADS.execute(task);
        } catch (OutOfMemoryError e) {
            task.run();
        }
    }

    private SSLEngine engine(SSLContext tls, String host) throws SSLException {
        SSLEngine engine = tls.createSSLEngine(host, address.port());
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS"); // without this, any name in the certificate would do
        if (!IP_ADDRESS.matcher(host).matches()) {
            parameters.setServerNames(List.of(new SNIHostName(host)));
        }
        engine.setSSLParameters(parameters);
        engine.beginHandshake();
        return engine;
    }
}
