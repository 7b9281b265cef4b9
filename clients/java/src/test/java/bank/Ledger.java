package bank;

import io.ticketing.fence.Fence;
import io.ticketing.shedlock.TicketingLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** One account, whose update is safe only under a fenced lock. */
@Component
class Ledger {
    private final Fence fence;
    private final JdbcTemplate jdbc;

    Ledger(Fence fence, JdbcTemplate jdbc) {
        this.fence = fence;
        this.jdbc = jdbc;
    }

    @Transactional
    public void create() {
        jdbc.execute("SELECT pg_advisory_xact_lock(1)"); // both instances start at once
        jdbc.execute("CREATE TABLE IF NOT EXISTS account AS SELECT 0 AS balance");
        jdbc.execute("CREATE TABLE IF NOT EXISTS wallet AS SELECT 0 AS balance");
        jdbc.execute("CREATE TABLE IF NOT EXISTS bookings (number integer UNIQUE DEFERRABLE INITIALLY DEFERRED)");
    }

    @Transactional
    public void add(int amount) {
        fence.check(TicketingLockProvider.currentLock());
        jdbc.update("UPDATE account SET balance = ?", balance() + amount);
    }

    public int balance() {
        return jdbc.queryForObject("SELECT balance FROM account", Integer.class);
    }
}
