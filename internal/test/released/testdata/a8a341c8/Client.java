import io.ticketing.LockRequest;
import io.ticketing.Locks;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.concurrent.atomic.AtomicInteger;

/** Uses each option that commit a8a341c8 added to the Java library and that reaches the server. Never edit it. */
final class Client {
    public static void main(String[] args) {
        Locks locks = Locks.fromEnvironment();
        AtomicInteger runs = new AtomicInteger();

        LockRequest digest = locks.request("java/digest").schedule("0 2 * * *").zone(ZoneId.of("UTC")).scheduledAt(Instant.now());
        Runnable job = digest.asRunnable(lock -> runs.addAndGet(1));
        job.run();
        job.run();

        // By now the client knows the cluster's identity, and sends it with each request.
        digest.again().asRunnable(Duration.ofSeconds(30), lock -> runs.addAndGet(10)).run();
        System.out.println(runs.get() == 11 ? "ok" : "wrong runs: " + runs);
    }
}
