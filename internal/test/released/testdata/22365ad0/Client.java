import io.ticketing.Lock;
import io.ticketing.Locks;
import io.ticketing.TicketingException;
import java.time.Duration;

/** Closes a lock that has reached its maximum, which sends two new marks since commit 22365ad0. Never edit it. */
final class Client {
    public static void main(String[] args) throws InterruptedException {
        Locks locks = Locks.fromEnvironment();
        Duration patience = Duration.ofSeconds(30);
        Lock lock = locks.request("java").lease(Duration.ofMinutes(1)).tryHold(patience).orElseThrow();
        require(lock.extend(Duration.ofSeconds(1)), "the maximum");
        require(lock.awaitEnd(patience), "the end");
        try {
            lock.close();
        } catch (TicketingException expected) {
            locks.request("java").tryHold(patience).orElseThrow().close(); // long before the lease ends
            System.out.println("ok");
        }
    }

    private static void require(boolean condition, String what) {
        if (!condition) {
            throw new IllegalStateException("wrong: " + what);
        }
    }
}
