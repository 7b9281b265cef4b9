package recipes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.ticketing.Locks;
import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/** The recipe for a ScheduledExecutorService in docs/libraries/schedulers.md. */
final class ExecutorRecipe {
    private ExecutorRecipe() {
    }

    public static void main(String[] args) throws InterruptedException, SQLException {
        Locks locks = Locks.fromEnvironment();
        ScheduledExecutorService executor = Executors.newScheduledThreadPool(Work.KEYS.length);
        for (String key : Work.KEYS) {
            Runnable job = locks.request(key).schedule("* * * * *").stoppable(true).asRunnable(Work::report);

            long period = 60_000;
            long untilTick = period - System.currentTimeMillis() % period;
            executor.scheduleAtFixedRate(job, untilTick, period, MILLISECONDS);
        }
        Work.warmUp(locks);
        System.out.println("ready");
    }
}
