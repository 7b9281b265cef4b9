import io.ticketing.Locks;
import java.io.IOException;
import java.time.Duration;

/** Renews a lock and throws under it, which sends the source and the error mark since commit a3fa30f8. Never edit it. */
final class Client {
    public static void main(String[] args) throws InterruptedException {
        Locks locks = Locks.fromEnvironment();
        try {
            locks.request("java").run(lock -> {
                require(lock.extend(Duration.ofMinutes(1)), "the renewal");
                throw new IOException("out of stock");
            });
        } catch (IOException expected) {
            require(locks.holders("java").count() == 0, "the release");
            System.out.println("ok");
        }
    }

    private static void require(boolean condition, String what) {
        if (!condition) {
            throw new IllegalStateException("wrong: " + what);
        }
    }
}
