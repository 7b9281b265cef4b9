import io.ticketing.Locks;
import io.ticketing.fence.Fence;
import io.ticketing.shedlock.TicketingLockProvider;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import org.sqlite.SQLiteDataSource;

/** A fenced job of ShedLock. internal/test/librarytest runs it without Spring's jars. */
final class WithoutSpring {
    private WithoutSpring() {
    }

    public static void main(String[] args) throws Throwable {
        var database = new SQLiteDataSource();
        database.setUrl("jdbc:sqlite:db");
        var fence = new Fence(database);
        fence.migrate();
        LockingTaskExecutor.Task job = () -> {
            try (Connection connection = database.getConnection()) {
                connection.setAutoCommit(false);
                fence.check(connection, TicketingLockProvider.currentLock());
                connection.commit();
                System.out.println("committed");
            }
        };
        var provider = new TicketingLockProvider(Locks.builder().retryTime(Duration.ofMinutes(1)).build());
        var configuration = new LockConfiguration(Instant.now(), "plain", Duration.ofHours(1), Duration.ZERO);
        provider.executor().executeWithLock(job, configuration);
    }
}
