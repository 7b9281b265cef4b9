package io.ticketing;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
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

/** Opens connections to one address. */
final class Dialer {
    private static final Pattern IP_ADDRESS = Pattern.compile("[\\d.]+|.*:.*");

    private final Address address;
    /** Nothing can end a lookup, so it has a thread, and all callers share the one that is under way. */
    private final AtomicReference<Future<InetAddress>> lookup = new AtomicReference<>();

    Dialer(Address address) {
        this.address = address;
    }

    /** Returns the IP address of the host. It throws a {@link SocketTimeoutException} at the deadline. */
    InetAddress resolve(Deadline end) throws IOException, InterruptedException {
        try {
            return lookup().get(end.left().toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new SocketTimeoutException();
        } catch (ExecutionException e) {
            var unknown = new UnknownHostException(address.host());
            unknown.initCause(e.getCause());
            throw unknown;
        }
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

    private Future<InetAddress> lookup() {
        FutureTask<InetAddress> next = new FutureTask<>(() -> InetAddress.getByName(address.host()));
        Future<InetAddress> shared = lookup.updateAndGet(old -> old == null || old.isDone() ? next : old);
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
