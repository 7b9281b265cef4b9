import io.ticketing.Lock;
import io.ticketing.Locks;
import java.time.Duration;

/** Uses the requests that commit 3926be2b changed in the Java library: limited waits, on its own connections. Never edit it. */
final class Client {
    public static void main(String[] args) throws InterruptedException {
        Locks holder = Locks.fromEnvironment();
        Locks waiter = Locks.fromEnvironment();
        Duration patience = Duration.ofSeconds(30);

        long first;
        try (Lock lock = holder.request("java/contended").tryHold(patience).orElseThrow()) {
            require(waiter.request("java/contended").tryHold(Duration.ofSeconds(1)).isEmpty(), "the limited wait");
            require(lock.extend(Duration.ofMinutes(1)), "the renewal");
            require(waiter.holders("java/contended").count() == 1, "the holders");
            first = lock.token();
        }

        // By now the client knows the cluster's identity and its age.
        try (Lock lock = waiter.request("java/contended").tryHold(patience).orElseThrow()) {
            require(lock.token() > first, "the next token");
        }
        System.out.println("ok");
    }

    private static void require(boolean condition, String what) {
        if (!condition) {
            throw new IllegalStateException("wrong: " + what);
        }
    }
}
