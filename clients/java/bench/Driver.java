import static java.nio.charset.StandardCharsets.UTF_8;

import io.ticketing.Locks;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import javax.net.ssl.TrustManagerFactory;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * Acquires and releases free locks for tools/benchmarks, with this library or with Redisson's RLock. For each line
 * "CALLERS MILLISECONDS" of its input, it prints the number of locks.
 */
public final class Driver {
    private static final long REDIS_LEASE_SECONDS = 30;
    private static final boolean NEW_KEYS = System.getenv("BENCH_NEW_KEYS") != null;
    private static final String COMMON_KEY = System.getenv("BENCH_KEY");
    private static final int KEYS_PER_CALL = Integer.parseInt(System.getenv().getOrDefault("BENCH_KEYS_PER_CALL", "1"));
    private static final AtomicLong LAST_NUMBER = new AtomicLong();
    /** Keeps the callers' threads, so that the benchmark counts only those that a library starts. */
    private static final ExecutorService CALLERS = Executors.newCachedThreadPool();

    private interface Client {
        void lockAndUnlock(String key) throws InterruptedException;
    }

    private Driver() {
    }

    /** The argument is "ticketing" or "redis". It exits explicitly, because Redisson's threads are no daemons. */
    public static void main(String[] args) {
        try {
            serve(connect(String.join(" ", args)));
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static Client connect(String system) throws IOException, GeneralSecurityException {
        return switch (system) {
            case "ticketing" -> ticketing();
            case "redis" -> redis();
            default -> throw new IllegalArgumentException("usage: Driver ticketing|redis");
        };
    }

    private static Client ticketing() {
        Locks locks = Locks.fromEnvironment();
        if (KEYS_PER_CALL > 1) {
            return key -> locks.requestAll(keysOfCall(key)).run(lock -> { });
        }
        return key -> locks.request(key).run(lock -> { });
    }

    private static List<String> keysOfCall(String key) {
        return IntStream.range(0, KEYS_PER_CALL).mapToObj(number -> key + ":" + number).toList();
    }

    private static Client redis() throws IOException, GeneralSecurityException {
        Config config = new Config();
        config.useSingleServer()
                .setAddress("rediss://127.0.0.1:" + System.getenv("REDIS_PORT"))
                .setSslTrustManagerFactory(trust(Path.of(System.getenv("REDIS_CA"))));
        RedissonClient redisson = Redisson.create(config);
        return key -> {
            RLock lock = KEYS_PER_CALL > 1
                    ? redisson.getMultiLock(keysOfCall(key).stream().map(redisson::getLock).toArray(RLock[]::new))
                    : redisson.getLock(key);
            lock.lock(REDIS_LEASE_SECONDS, TimeUnit.SECONDS);
            lock.unlock();
        };
    }

    private static TrustManagerFactory trust(Path ca) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream pem = Files.newInputStream(ca)) {
            store.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory;
    }

    private static void serve(Client client) throws IOException, InterruptedException, ExecutionException {
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ");
            System.out.println(round(client, Integer.parseInt(words[0]), Long.parseLong(words[1])));
        }
    }

    private static long round(Client client, int callers, long millis) throws InterruptedException, ExecutionException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        List<Callable<Long>> loops = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            String key = COMMON_KEY != null ? COMMON_KEY : "java-" + i;
            loops.add(() -> loop(client, key, end));
        }

        long locks = 0;
        for (Future<Long> count : CALLERS.invokeAll(loops)) {
            locks += count.get();
        }
        return locks;
    }

    private static long loop(Client client, String key, long end) throws InterruptedException {
        long locks = 0;
        while (System.nanoTime() - end < 0) {
            client.lockAndUnlock(NEW_KEYS ? key + ":" + LAST_NUMBER.incrementAndGet() : key);
            locks++;
        }
        return locks;
    }
}
