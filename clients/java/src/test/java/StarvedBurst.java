import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Holds five locks while 200 threads lock 2,000 other keys. It throws after a loss. */
final class StarvedBurst {
    private static final int HELD = 5;
    private static final int THREADS = 200;
    private static final int CALLS = 2000;

    private StarvedBurst() {
    }

    public static void main(String[] args) throws Exception {
        Locks locks = Locks.fromEnvironment();
        List<Callable<Boolean>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            LockRequest request = locks.request("order/" + i);
            calls.add(() -> request.run(Lock::check));
        }
        List<Lock> held = new ArrayList<>();
        for (int i = 0; i < HELD; i++) {
            held.add(locks.hold("import/" + i));
        }

        System.out.println("the burst begins");
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        List<Future<Boolean>> results = threads.invokeAll(calls);
        threads.shutdown();
        held.forEach(Lock::check);
        for (Future<Boolean> result : results) {
            result.get();
        }
    }
}
