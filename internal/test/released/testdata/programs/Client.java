import io.ticketing.Lock;
import io.ticketing.Locks;
import java.time.Duration;
import java.util.concurrent.FutureTask;

/** Keeps several locks through a renewal, as a user's program does. */
final class Client {
    public static void main(String[] args) throws Exception {
        Locks locks = Locks.fromEnvironment();
        Duration patience = Duration.ofSeconds(30);
        try (Lock first = locks.request("java-1").tryHold(patience).orElseThrow();
                Lock second = locks.request("java-2").tryHold(patience).orElseThrow()) {
            awaitRenewal(second);
            first.check();
            FutureTask<Boolean> rival = new FutureTask<>(() -> locks.request("java-1").tryRun(Lock::check));
            new Thread(rival).start();
            if (rival.get()) {
                throw new AssertionError("the lock has two holders");
            }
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
