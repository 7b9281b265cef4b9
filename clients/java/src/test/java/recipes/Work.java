package recipes;

import io.ticketing.Lock;
import io.ticketing.Locks;
import io.ticketing.fence.Fence;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.ds.PGSimpleDataSource;

/** The work of the recipes in docs/libraries/schedulers.md. internal/test/recipetest specifies and runs it. */
final class Work {
    static final String[] KEYS = System.getenv("JOBS").split(",");

    private static final long PAUSE_NANOS = 100_000_000;
    private static final Duration LONG_LEASE = Duration.ofSeconds(250);

    private Work() {
    }

    /**
     * Loads the classes for TLS, HTTP and JDBC. That takes seconds of processor time, for which the test's first tick
     * has no room while other programs start too.
     */
    static void warmUp(Locks locks) throws InterruptedException, SQLException {
        locks.request(System.getenv("INSTANCE")).lease(LONG_LEASE).run(lock -> write(lock, 0));
    }

    static void report(Lock lock) throws SQLException {
        long tick = lock.tick().orElseThrow().getEpochSecond();
        System.out.println("started " + lock.key() + " " + tick);
        try {
            while (Files.exists(Path.of(System.getenv("GATES"), lock.key() + "." + tick))) {
                lock.check();
                LockSupport.parkNanos(PAUSE_NANOS); // ignores an interrupt, so that a frozen holder reaches the fence
            }
            write(lock, tick);
        } finally {
            System.out.println("ended " + lock.key() + " " + tick);
        }
    }

    private static void write(Lock lock, long tick) throws SQLException {
        var database = new PGSimpleDataSource();
        database.setUrl(System.getenv("JDBC_URL"));
        try (Connection connection = database.getConnection();
                PreparedStatement insert = connection.prepareStatement("INSERT INTO ticks VALUES (?, ?, ?)")) {
            connection.setAutoCommit(false);
            new Fence(database).check(connection, lock);
            insert.setString(1, lock.key());
            insert.setLong(2, tick);
            insert.setString(3, System.getenv("INSTANCE"));
            insert.executeUpdate();
            connection.commit();
        }
    }
}
