package bank;

import io.ticketing.fence.Fence;
import io.ticketing.shedlock.TicketingLockProvider;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.spring.annotation.LockProviderToUse;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** The locked methods. ShedLock returns null for one that it skips. */
@Component
class Jobs {
    private static final String RAN = "ran";

    private final CompletableFuture<Void> resumed = new CompletableFuture<>();
    private final Ledger ledger;
    private final Fence fence;
    private final JdbcTemplate jdbc;

    Jobs(Ledger ledger, Fence fence, JdbcTemplate jdbc) {
        this.ledger = ledger;
        this.fence = fence;
        this.jdbc = jdbc;
    }

    /** Prints the time of its trigger. */
    @Scheduled(cron = "*/20 * * * * *")
    @SchedulerLock(name = "tick", lockAtLeastFor = "12s")
    @LockProviderToUse("guarded")
    public void tick() {
        System.out.println("tick " + Instant.now().plusMillis(500).getEpochSecond() / 20 * 20);
    }

    /** Fails at once for 0, and in the commit for a number that it has booked before. */
    @Transactional
    @SchedulerLock(name = "book")
    @LockProviderToUse("guarded")
    public String book(int number) {
        fence.check(TicketingLockProvider.currentLock());
        if (number == 0) {
            throw new IllegalArgumentException("invalid number");
        }
        jdbc.update("INSERT INTO bookings VALUES (?)", number);
        return RAN;
    }

    /** Is fenced, so another instance may take over. */
    @SchedulerLock(name = "deposit")
    @LockProviderToUse("takeover")
    public String deposit(int amount, boolean paused) {
        pauseIf(paused, "deposit");
        ledger.add(amount);
        return RAN;
    }

    /** Has an effect that no fence can stop. */
    @SchedulerLock(name = "mail")
    @LockProviderToUse("guarded")
    public String mail(boolean paused) {
        pauseIf(paused, "mail");
        return RAN;
    }

    public String resume() {
        resumed.complete(null);
        return RAN;
    }

    /** Ignores the interrupt, as most jobs do. */
    private void pauseIf(boolean paused, String name) {
        if (paused) {
            System.out.println(name + " is paused");
            resumed.join();
            Thread.interrupted();
        }
    }
}
