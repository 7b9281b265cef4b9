package io.ticketing;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A client of a Ticketing server or cluster. Create one per process and share it. It connects when it is used, and
 * needs no closing.
 *
 * <pre>{@code
 * try (Lock lock = locks.hold("nightly-import")) {
 *     work(lock.token());
 * }
 * }</pre>
 */
public final class Locks {
    final Transport transport;
    final Duration retryTime;
    final Set<Lock> held = ConcurrentHashMap.newKeySet();

    private Locks(Transport transport, Duration retryTime) {
        this.transport = transport;
        this.retryTime = retryTime;
    }

    /** Returns a client for TICKETING_URL, TICKETING_TOKEN_FILE or TICKETING_TOKEN, and TICKETING_CA. */
    public static Locks fromEnvironment() {
        return builder().build();
    }

    /** Returns a builder whose defaults are the variables of {@link #fromEnvironment}. */
    public static Builder builder() {
        return new Builder(System.getenv());
    }

    /** Waits for an exclusive lock without limit. See {@link LockRequest#hold}. */
    public Lock hold(String key) throws InterruptedException {
        return request(key).hold();
    }

    /** Starts an acquire with options. A key has 1 to 128 bytes, without spaces and line breaks. */
    public LockRequest request(String key) {
        return new LockRequest(this, key);
    }

    /** The settings of a client. Invalid ones cause an {@link IllegalArgumentException}. */
    public static final class Builder {
        private static final Pattern URL = Pattern.compile("(https?://)?([\\w.:\\[\\]-]+(/[\\w.~%-]+)*)/?");
        private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d+){3}|\\[::1]");
        private static final int MAX_PORT = 65_535;

        private final Map<String, String> environment;
        private List<String> urls;
        private Supplier<String> token;
        private Path ca;
        private String name;
        private Duration retryTime = Duration.ofSeconds(30);

        Builder(Map<String, String> environment) {
            this.environment = environment;
            // The default could be another server than the one at which the other programs lock.
            urls = variable("TICKETING_ADDR").isPresent() ? List.of() : List.of("127.0.0.1:5227");
            variable("TICKETING_URL").ifPresent(list -> urls(list.split(",")));
            variable("TICKETING_TOKEN").ifPresent(this::token);
            variable("TICKETING_TOKEN_FILE").map(Path::of).ifPresent(this::tokenFile);
            variable("TICKETING_CA").map(Path::of).ifPresent(this::ca);
        }

        private Optional<String> variable(String variable) {
            return Optional.ofNullable(environment.get(variable)).filter(value -> !value.isBlank());
        }

        /** Sets the HTTP address of one server or load balancer, or those of the nodes of one cluster. */
        public Builder urls(String... list) {
            urls = List.of(list);
            return this;
        }

        /** Sets the client token. */
        public Builder token(String secret) {
            token = () -> Credentials.checkToken(secret);
            return this;
        }

        /** Reads the client token from a file, again for each request. */
        public Builder tokenFile(Path file) {
            token = () -> Credentials.readToken(file);
            return this;
        }

        /** Trusts only the CAs in this PEM file, instead of Java's. */
        public Builder ca(Path file) {
            ca = file;
            return this;
        }

        /** Sets the name that operators see, cut at 128 bytes. The default has the host, program and process. */
        public Builder name(String text) {
            name = text;
            return this;
        }

        /** Sets how long {@link LockRequest#tryHold()} retries while no server decides. The default is 30 s. */
        public Builder retryTime(Duration time) {
            retryTime = LockRequest.checkNotNegative("retry time", time);
            return this;
        }

        /** Checks the settings and reads the files. It doesn't connect. */
        public Locks build() {
            if (urls.isEmpty()) {
                throw new IllegalArgumentException("no URL: set TICKETING_URL to the server's HTTP API, such as "
                        + "https://HOST:5227; TICKETING_ADDR is for another protocol");
            }
            List<URI> addresses = urls.stream().map(this::parse).distinct().toList();
            if (token != null) {
                token.get();
            }
            var tls = ca == null ? null : Credentials.trustOnly(ca);
            String shown = Keys.truncate(name == null ? processName() : name, Keys.MAX_BYTES);
            return new Locks(new Transport(addresses, token, tls, shown.replaceAll("\\p{Cntrl}", "?")), retryTime);
        }

        private URI parse(String url) {
            Matcher parts = URL.matcher(url.strip());
            if (!parts.matches()) { // the text is not repeated, because it may have a password
                throw new IllegalArgumentException("invalid URL: use http(s)://HOST[:PORT][/PATH]");
            }
            boolean tls = parts.group(1) == null ? ca != null : parts.group(1).equals("https://");
            URI address = URI.create((tls ? "https://" : "http://") + parts.group(2));
            if (address.getHost() == null || address.getPort() > MAX_PORT) {
                throw new IllegalArgumentException("invalid host or port in the URL " + address);
            }
            if (!tls && ca != null) {
                throw new IllegalArgumentException("a CA is set, but " + address + " has no TLS: use https://");
            }
            if (!tls && token != null && !LOOPBACK.matcher(address.getHost()).matches()) {
                throw new IllegalArgumentException(address + " would expose the client token: use https://");
            }
            return address;
        }

        private String processName() {
            String program = System.getProperty("sun.java.command", "java").split(" ", 2)[0];
            String host = variable("HOSTNAME").orElseGet(Builder::hostName);
            return host + " " + program.replaceAll(".*[/\\\\]", "") + "[" + ProcessHandle.current().pid() + "]";
        }

        private static String hostName() {
            try {
                return InetAddress.getLocalHost().getHostName();
            } catch (UnknownHostException e) {
                return "unknown-host";
            }
        }
    }
}
