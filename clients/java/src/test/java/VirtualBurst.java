import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Requests locks in thousands of virtual threads while it holds another. It throws after a loss or an overlap. */
final class VirtualBurst {
    private static final int CALLS = 5000;
    private static final int KEYS = 500;
    private static final Set<String> IN_USE = ConcurrentHashMap.newKeySet();

    private VirtualBurst() {
    }

    public static void main(String[] args) throws Exception {
        Locks locks = Locks.fromEnvironment();
        List<Callable<Boolean>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            LockRequest request = locks.request("burst/" + i % KEYS);
            calls.add(() -> request.run(VirtualBurst::work));
        }

        // The tests are compiled for Java 17, which lacks this method.
        var threads = (ExecutorService) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
        locks.request("bystander").run(lock -> {
            for (Future<Boolean> call : threads.invokeAll(calls)) {
                call.get();
            }
        });
        System.out.println(CALLS + " calls kept their locks");
    }

    private static void work(Lock lock) throws InterruptedException {
        boolean isAlone = IN_USE.add(lock.key());
        if (!isAlone) {
            throw new IllegalStateException("two threads work on " + lock.key());
        }
        try {
            Thread.sleep(10);
        } finally {
            IN_USE.remove(lock.key());
        }
    }
}
