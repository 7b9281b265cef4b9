import static java.nio.charset.StandardCharsets.UTF_8;

import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Holds many locks for internal/test/starved, which describes the commands. */
public final class Starved {
    private static final int THREADS = 200;
    private static final int HOT_KEYS = 16;
    private static final long NAP_NANOS = 50_000;
    private static final long CHECK_MILLIS = 500;
    private static final long PID = ProcessHandle.current().pid();
    private static final long PACE_NANOS = TimeUnit.SECONDS.toNanos(1) / 60;
    private static final Duration PACED_WAIT = Duration.ofMillis(200);

    private final Locks locks = Locks.fromEnvironment();
    private final Queue<Lock> held = new ConcurrentLinkedQueue<>();
    private final AtomicLong least = new AtomicLong(Long.MAX_VALUE);
    private final AtomicLong lastNumber = new AtomicLong();

    private Starved() {
    }

    /** Answers commands until the input ends. */
    public static void main(String[] args) throws IOException, InterruptedException {
        var program = new Starved();
        Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(program::check, CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS);
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ");
            program.answer(program.run(words[0], Integer.parseInt(words[1])));
        }
        Runtime.getRuntime().halt(0);
    }

    /** Returns how many calls have failed. */
    private int run(String command, int count) throws InterruptedException {
        if (command.equals("work")) {
            for (int i = 0; i < count; i++) {
                new Thread(Starved::work).start();
            }
            return 0;
        }

        ExecutorService callers = switch (command) {
            case "hold" -> Executors.newSingleThreadExecutor();
            case "pace" -> Executors.newCachedThreadPool();
            default -> Executors.newFixedThreadPool(THREADS);
        };
        long interval = command.equals("pace") ? PACE_NANOS : 0;
        long began = System.nanoTime();
        List<Future<Boolean>> results = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            TimeUnit.NANOSECONDS.sleep(began + i * interval - System.nanoTime());
            results.add(callers.submit(() -> call(command)));
        }

        int failed = 0;
        for (Future<Boolean> result : results) {
            try {
                failed += result.get() ? 0 : 1;
            } catch (ExecutionException e) {
                failed++;
            }
        }
        callers.shutdown();
        return failed;
    }

    private boolean call(String command) throws InterruptedException {
        long number = lastNumber.incrementAndGet();
        String key = command.equals("contend") ? "hot:" + number % HOT_KEYS : "order:" + PID + ":" + number;
        LockRequest request = locks.request(key);
        return switch (command) {
            case "hold", "gather" -> held.add(request.hold());
            case "try" -> request.tryRun(lock -> { });
            case "pace" -> request.tryRun(PACED_WAIT, lock -> { });
            case "contend" -> request.run(lock -> LockSupport.parkNanos(number % NAP_NANOS));
            default -> request.run(lock -> { });
        };
    }

    /** Computes until the program ends. */
    private static void work() {
        while (true) {
            Math.random();
        }
    }

    private void check() {
        for (Lock lock : held) {
            least.accumulateAndGet(lock.remaining().toMillis(), Math::min);
        }
    }

    private void answer(int failed) {
        check();
        long lost = held.stream().filter(lock -> !lock.isHeld()).count();
        System.out.println(failed + " " + lost + " " + least.getAndSet(Long.MAX_VALUE));
    }
}
