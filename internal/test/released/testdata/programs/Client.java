import io.ticketing.Lock;
import io.ticketing.Locks;
import java.time.Duration;

/** Keeps several locks through a renewal, as a user's program does. */
final class Client {
    public static void main(String[] args) throws InterruptedException {
        Locks locks = Locks.fromEnvironment();
        Duration patience = Duration.ofSeconds(30);
        try (Lock first = locks.request("java-1").tryHold(patience).orElseThrow();
                Lock second = locks.request("java-2").tryHold(patience).orElseThrow()) {
            awaitRenewal(second);
            first.check();
        }
        System.out.println("ok");
    }

    private static void awaitRenewal(Lock lock) throws InterruptedException {
        Duration before;
        do {
            before = lock.remaining();
            Thread.sleep(50);
            lock.check();
        } while (lock.remaining().compareTo(before) <= 0);
    }
}
