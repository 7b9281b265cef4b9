import io.ticketing.Keys;
import io.ticketing.Lock;
import io.ticketing.Locks;
import java.time.Duration;

/** Uses the key that all libraries derive from a name since commit 05853055. Never edit it. */
final class Client {
    public static void main(String[] args) throws InterruptedException {
        Locks locks = Locks.fromEnvironment();
        Duration patience = Duration.ofSeconds(30);
        String key = Keys.fromName("Nightly report");
        require(key.equals("Nightly_report~06f212f846957fbce921a9a752155bdb"), "the key");

        long first;
        try (Lock lock = locks.request(key).tryHold(patience).orElseThrow()) {
            require(lock.extend(Duration.ofMinutes(1)), "the renewal");
            require(locks.holders(key).count() == 1, "the holders");
            first = lock.token();
        }

        // By now the client knows the cluster's identity and its age.
        try (Lock lock = locks.request(key).tryHold(patience).orElseThrow()) {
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
