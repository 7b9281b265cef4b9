package io.ticketing;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * A client for one Ticketing server or cluster. Create one with {@link #fromEnvironment} or {@link #builder}, and share
 * it in the whole process. It connects on first use, and you don't need to close it.
 *
 * <p>This example waits for a lock, runs the work while the library renews the lock, and then releases it:
 *
 * <pre>{@code
 * locks.request("nightly-import").run(lock -> work(lock.token()));
 * }</pre>
 */
public final class Locks {
    private static final Duration DEFAULT_RETRY_TIME = Duration.ofSeconds(30);

    final Transport transport;
    final Duration poll;
    final Duration firstWarning;
    /** The tokens of the enclosing "ticketing run" commands. */
    final List<Long> inheritedTokens;
    /** The value of CRON_TZ, or null. */
    final String cronZone;
    /** The keys for which a waiter writes the {@link WaitLog}. */
    final Set<String> reportedKeys = ConcurrentHashMap.newKeySet();
    final Executor holderLookups = WaitLog.newLookups();
    final Turns turns = new Turns();
    final Batching acquireBatching = new Batching();
    final Batching releaseBatching = new Batching();
    final Keeper keeper;
    final Throttle throttle;

    private final Duration retryTime;

    private Locks(Transport transport, Builder settings) {
        this.transport = transport;
        keeper = new Keeper(transport);
        throttle = new Throttle(keeper::isLate, transport.cancels::isBehind);
        retryTime = settings.retryTime;
        poll = settings.poll != null ? settings.poll : settings.defaultPoll();
        firstWarning = settings.firstWarning;
        inheritedTokens = settings.inheritedTokens();
        cronZone = settings.variable("CRON_TZ").orElse(null);
    }

    /**
     * Returns a client that is configured by environment variables, such as TICKETING_CLIENT_FILE or TICKETING_URL.
     * Without them, it uses the server on this machine.
     *
     * @throws IllegalArgumentException if a setting is invalid, or if no server is named although a client file for
     *     another server is installed
     */
    public static Locks fromEnvironment() {
        return builder().build();
    }

    /**
     * Returns a builder for a client. Settings that you leave out come from the same environment variables as in
     * {@link #fromEnvironment}.
     */
    public static Builder builder() {
        return new Builder(System.getenv());
    }

    /** Acquires an exclusive lock, waiting without a time limit. See {@link LockRequest#hold}. */
    public Lock hold(String key) throws InterruptedException {
        return request(key).hold();
    }

    /**
     * Creates a request for a lock, on which you can set options. The key is the name of the lock, and has 1 to 128
     * bytes without spaces or line breaks. {@link Keys#fromName} turns any other name into a key.
     */
    public LockRequest request(String key) {
        return new LockRequest(this, List.of(key));
    }

    /**
     * Creates a request for several locks, which acquires all of them or none. The keys are always acquired in byte
     * order, so two such requests can't deadlock each other.
     */
    public LockRequest requestAll(Collection<String> keys) {
        return new LockRequest(this, List.copyOf(keys));
    }

    /** Like {@link #requestAll(Collection)}. */
    public LockRequest requestAll(String... keys) {
        return new LockRequest(this, List.of(keys));
    }

    /**
     * Returns the current holders of a lock, without acquiring it.
     *
     * @throws TicketingException if the request fails, or no server answers within the {@link Builder#retryTime}
     */
    public Holders holders(String key) throws InterruptedException {
        Answer answer = observe(key).poll(retryTimeOrDefault(), Deadline.after(Deadline.FOREVER));
        if (!answer.is(Answer.OK)) {
            throw answer.asFinal().exception("observe", key);
        }
        return Holders.of(answer);
    }

    /** Returns an observer, which reports each change of the holders of a key. */
    public KeyObserver observe(String key) {
        return new KeyObserver(this, Keys.check(key));
    }

    /** Returns the {@link Builder#retryTime} if one was set. */
    public Optional<Duration> retryTime() {
        return Optional.ofNullable(retryTime);
    }

    Duration retryTimeOrDefault() {
        return retryTime().orElse(DEFAULT_RETRY_TIME);
    }

    @Override
    public String toString() {
        return "Locks" + transport;
    }

    /** The settings of a client. Invalid ones cause an {@link IllegalArgumentException}. */
    public static final class Builder {
        private static final Duration DEFAULT_POLL = Duration.ofSeconds(10);
        private static final Duration MIN_POLL = Duration.ofMillis(100);
        private static final Duration MAX_POLL = Duration.ofSeconds(60);

        /** The variables that a client file replaces. */
        private static final List<String> SEPARATE = List.of("TICKETING_URL", "TICKETING_ADDR", "TICKETING_TOKEN",
                "TICKETING_TOKEN_FILE", "TICKETING_CA", "TICKETING_CLIENT_CERT", "TICKETING_CLIENT_KEY");

        private final Map<String, String> environment;
        /** The methods that the program has called, and that a client file replaces. */
        private final Set<String> separateCalls = new LinkedHashSet<>();
        private Path clientFile;
        /** Null unless the program or its environment has named a server. */
        private List<String> urls;
        private Supplier<String> token;
        private boolean isTokenInFile;
        private SSLContext sslContext;
        private Path ca;
        private Path certificate;
        private Path key;
        private String name;
        private Duration retryTime;
        private Duration poll;
        private Duration firstWarning = Duration.ofSeconds(10);
        private LongSupplier clock = System::nanoTime;

        Builder(Map<String, String> environment) {
            this.environment = environment;
            // The default could be another server than the one at which the other programs lock.
            urls = variable("TICKETING_ADDR").isPresent() ? List.of() : null;
            variable("TICKETING_URL").ifPresent(this::urls);
            variable("TICKETING_TOKEN").ifPresent(this::token);
            path("TICKETING_TOKEN_FILE").ifPresent(this::tokenFile);
            ca = path("TICKETING_CA").orElse(null);
            certificate = path("TICKETING_CLIENT_CERT").orElse(null);
            key = path("TICKETING_CLIENT_KEY").orElse(certificate);
            separateCalls.clear(); // so far, they came from variables
        }

        private Optional<String> variable(String variable) {
            return Optional.ofNullable(environment.get(variable)).map(Text::trim).filter(value -> !value.isEmpty());
        }

        /** Trims a path, unless a file has exactly this name. */
        private Optional<Path> path(String variable) {
            String exact = environment.get(variable);
            return variable(variable).map(trimmed -> Path.of(exists(exact) ? exact : trimmed));
        }

        private static boolean exists(String file) {
            try {
                return Files.exists(Path.of(file));
            } catch (IllegalArgumentException e) {
                return false;
            }
        }

        /**
         * Reads the servers' URLs, their CA certificate and the client token from a client file (client.json). You
         * can't combine it with the methods that set those separately. Unless you call {@link #urls}, the default is
         * the environment variable TICKETING_CLIENT_FILE. You can replace the file while the program runs, and later
         * requests use the new credentials.
         */
        public Builder clientFile(Path file) {
            clientFile = Objects.requireNonNull(file);
            return this;
        }

        /**
         * Sets the URL of one server or load balancer, or the URLs of the nodes of one cluster. Each argument can
         * contain several URLs, separated by commas.
         */
        public Builder urls(String... list) {
            separateCalls.add("urls");
            urls = Arrays.stream(list).flatMap(part -> Arrays.stream(part.split(",")))
                    .filter(url -> !Text.trim(url).isEmpty())
                    .toList();
            return this;
        }

        /** Sets the client token, the secret that lets a program acquire locks. */
        public Builder token(String secret) {
            separateCalls.add("token");
            token = () -> Credentials.checkToken(secret);
            isTokenInFile = false;
            return this;
        }

        /** Reads the client token from a file for each request, so you can replace the file while the program runs. */
        public Builder tokenFile(Path file) {
            separateCalls.add("tokenFile");
            token = () -> Credentials.readToken(file);
            isTokenInFile = true;
            return this;
        }

        /** Trusts only the CA certificates in this PEM file, instead of those in Java's trust store. */
        public Builder ca(Path file) {
            separateCalls.add("ca");
            ca = file;
            return this;
        }

        /**
         * Presents a client certificate from PEM files, which can be the same file. The default is the certificate in
         * {@code javax.net.ssl.keyStore}.
         */
        public Builder clientCertificate(Path certificateFile, Path keyFile) {
            separateCalls.add("clientCertificate");
            certificate = Objects.requireNonNull(certificateFile);
            key = Objects.requireNonNull(keyFile);
            return this;
        }

        /** Uses this context for TLS. It replaces {@link #ca}, {@link #clientCertificate} and their variables. */
        public Builder sslContext(SSLContext context) {
            separateCalls.add("sslContext");
            sslContext = Objects.requireNonNull(context);
            return this;
        }

        /**
         * Sets the name under which the console shows this client. A name longer than 128 bytes is cut off. The default
         * consists of the host name, the program (or OTEL_SERVICE_NAME) and the process ID.
         */
        public Builder name(String text) {
            name = text;
            return this;
        }

        /**
         * Sets how long {@link LockRequest#tryHold()} keeps retrying while no server grants or refuses the lock. The
         * default is 30 seconds. If you set this option and the servers don't answer, a call with a limited wait can
         * overrun that wait by about 10 seconds instead of 3.
         */
        public Builder retryTime(Duration time) {
            retryTime = Durations.checkNotNegative("retry time", time);
            return this;
        }

        /**
         * Sets how long one HTTP request may wait for a lock before the library sends the next one, from 0.1 to 60
         * seconds. Behind a reverse proxy, keep it 5 seconds below the proxy's timeout. The default is the environment
         * variable TICKETING_POLL, or else 10 seconds.
         */
        public Builder poll(Duration time) {
            poll = Durations.check("poll", time, MIN_POLL, MAX_POLL);
            return this;
        }

        Builder firstWarning(Duration time) {
            firstWarning = time;
            return this;
        }

        Builder clock(LongSupplier nanos) {
            clock = nanos;
            return this;
        }

        /** Checks the settings, reads the files that they name, and returns the client. It doesn't connect yet. */
        public Locks build() {
            Optional<FollowedFile> file = chosenClientFile().map(FollowedFile::new);
            return file.isPresent() ? build(file.get()::endpoints, file.get()) : build(separateEndpoints());
        }

        /** A client file is never mixed with the separate settings, so that its token goes only to its own URLs. */
        private Optional<Path> chosenClientFile() {
            String source = "clientFile";
            Optional<Path> file = Optional.ofNullable(clientFile);
            List<String> others = new ArrayList<>(separateCalls);
            if (file.isEmpty() && !others.contains("urls")) {
                source = ClientFile.VARIABLE;
                file = path(source);
                others.addAll(SEPARATE.stream().filter(each -> variable(each).isPresent()).toList());
            }
            if (file.isPresent() && !others.isEmpty()) {
                throw new IllegalArgumentException(source + " and " + others.get(0) + " cannot be used together: "
                        + "the client file has the URLs, the CA and the token; remove one of the two");
            }
            return file;
        }

        private List<String> urlsOrDefault() {
            if (urls == null) {
                InstalledFiles.checkDefaultUrl(InstalledFiles.SYSTEM_DIRECTORY, environment);
                return List.of(InstalledFiles.DEFAULT_URL);
            }
            if (urls.isEmpty()) {
                throw new IllegalArgumentException("no URL: set TICKETING_URL to the server's HTTP API, such as "
                        + "https://HOST:5227; TICKETING_ADDR is for another protocol");
            }
            return urls;
        }

        private List<Endpoint> separateEndpoints() {
            List<String> chosen = urlsOrDefault();
            if (key != null && certificate == null) {
                throw new IllegalArgumentException("TICKETING_CLIENT_KEY needs TICKETING_CLIENT_CERT");
            }
            Tls tls = new Tls(sslContext, Pem.of(ca), Pem.of(certificate), Pem.of(key), "");
            List<Address> addresses = chosen.stream().map(url -> Address.parse(url, tls.isSet())).distinct().toList();
            addresses.forEach(address -> Access.checkSafe(address, tls.isSet(), token != null));
            Supplier<String> secret = token == null ? () -> null : token;

            Redials redials = new Redials(addresses::size, System::nanoTime);
            List<Endpoint> endpoints = new ArrayList<>();
            for (Address address : addresses) {
                SSLContext context = address.tls() ? tls.contextFor(address) : null;
                Supplier<Access> source = sourceOf(context, secret);
                endpoints.add(new HttpEndpoint(address, source, isTokenInFile, redials));
            }
            return endpoints;
        }

        /** Checks the token now, and later computes its hint only when it has changed. */
        private static Supplier<Access> sourceOf(SSLContext context, Supplier<String> token) {
            AtomicReference<Access> last = new AtomicReference<>(access(context, token.get()));
            return () -> {
                String secret = token.get();
                return last.updateAndGet(old -> Objects.equals(old.token(), secret) ? old : access(context, secret));
            };
        }

        private static Access access(SSLContext context, String secret) {
            return new Access(context, secret, secret == null ? "" : Credentials.hint(secret), true);
        }

        Locks build(List<Endpoint> endpoints) {
            return build(() -> endpoints, null);
        }

        private Locks build(Supplier<List<Endpoint>> endpoints, FollowedFile file) {
            String shown = Keys.truncate(name == null ? processName() : name, Keys.MAX_BYTES);
            return new Locks(new Transport(endpoints, file, shown.replaceAll("\\p{Cntrl}", "?"), clock), this);
        }

        private Duration defaultPoll() {
            Duration time = variable("TICKETING_POLL").map(text -> Durations.parse("TICKETING_POLL", text))
                    .orElse(DEFAULT_POLL);
            return Durations.check("TICKETING_POLL", time, MIN_POLL, MAX_POLL);
        }

        /** Skips malformed tokens, as the commands do. */
        private List<Long> inheritedTokens() {
            List<Long> tokens = new ArrayList<>();
            for (String text : variable("TICKETING_HOLDING").orElse("").split(",")) {
                try {
                    tokens.add(Long.parseUnsignedLong(text));
                } catch (NumberFormatException e) {
                    continue;
                }
            }
            return tokens.stream().filter(each -> each != 0).toList();
        }

        private String processName() {
            return ProcessName.of(variable("HOSTNAME"), variable("OTEL_SERVICE_NAME"));
        }
    }
}
