package bank;

import io.ticketing.Lock;
import io.ticketing.Locks;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** An account without a fence, whose lock is acquired and closed inside each transaction. */
@Component
class Wallet {
    /** Stands for the work between the lock's end and the commit. */
    private static final long PAUSE_MILLIS = 5;

    private final Locks locks;
    private final JdbcTemplate jdbc;

    Wallet(Locks locks, JdbcTemplate jdbc) {
        this.locks = locks;
        this.jdbc = jdbc;
    }

    /** Deposits 2, once in each form. The second deposit has the row before it asks for the lock. */
    @Transactional
    public void deposit(boolean rollsBack) throws InterruptedException {
        locks.request("wallet").run(this::addOne);
        try (Lock lock = locks.hold("wallet")) {
            addOne(lock);
        }
        Thread.sleep(PAUSE_MILLIS);
        if (rollsBack) {
            throw new IllegalStateException("declined");
        }
    }

    public int balance() {
        return jdbc.queryForObject("SELECT balance FROM wallet", Integer.class);
    }

    private void addOne(Lock lock) {
        lock.check();
        jdbc.update("UPDATE wallet SET balance = ?", balance() + 1);
    }
}
