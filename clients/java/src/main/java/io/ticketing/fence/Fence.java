package io.ticketing.fence;

import io.ticketing.Lock;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;

/**
 * Makes your database reject the writes of a client that has lost its lock. The fence stores each key's greatest
 * fencing token in a table, and rejects a transaction that has a lower one. It also rejects a lock that the library
 * knows to be lost. It supports PostgreSQL, MySQL, MariaDB and SQLite, and is thread-safe.
 *
 * <p>Call {@link #migrate} once to create the table, and then check each transaction:
 *
 * <pre>{@code
 * connection.setAutoCommit(false);
 * fence.check(connection, lock);
 * // read and write with this connection
 * connection.commit();
 * }</pre>
 *
 * <p>The check must be the first statement of the transaction. Other holders of the key then wait at their own check
 * until the transaction ends. A commit or a rollback ends the protection, so check again in the next transaction.
 *
 * <p>A failed check rolls the transaction back. Further writes then fail until you commit, roll back, or make another
 * check that succeeds. In SQLite, that doesn't cover the schema, attached databases, virtual tables, or tables whose
 * names begin with a virtual table's name and an underscore.
 */
public final class Fence {
    static final System.Logger LOG = System.getLogger("io.ticketing");

    private static final Duration DEFAULT_FROZEN_AFTER = Duration.ofSeconds(10);
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration MAX_TIME = Duration.ofDays(1);
    /** If several processes create the table at once, PostgreSQL fails all but one, despite IF NOT EXISTS. */
    private static final int MIGRATE_ATTEMPTS = 3;

    private final DataSource dataSource;
    private final boolean singleProcess;
    /** Zero if frozen holders are left alone. */
    private final Duration frozenAfter;
    private final int timeoutSeconds;
    private final AtomicBoolean hasWarnedOfSavepoint = new AtomicBoolean();
    private final AtomicBoolean hasWarnedOfSecondCheck = new AtomicBoolean();

    /** Creates a fence for the database of this data source, without connecting yet. */
    public Fence(DataSource dataSource) {
        this(Objects.requireNonNull(dataSource), false, DEFAULT_FROZEN_AFTER, (int) DEFAULT_TIMEOUT.toSeconds());
    }

    private Fence(DataSource dataSource, boolean singleProcess, Duration frozenAfter, int timeoutSeconds) {
        this.dataSource = dataSource;
        this.singleProcess = singleProcess;
        this.frozenAfter = frozenAfter;
        this.timeoutSeconds = timeoutSeconds;
    }

    /**
     * Returns a fence that also accepts locks from a server without a data directory. That is a risk, because after a
     * restart such a server can grant a lock that is still in use.
     */
    public Fence allowingSingleProcess() {
        return new Fence(dataSource, true, frozenAfter, timeoutSeconds);
    }

    /**
     * Returns a fence with a different limit for frozen holders in PostgreSQL. If an earlier holder freezes inside its
     * transaction, it blocks the next holder's check. The check ends that database session once it has been idle for
     * this long, provided that both use the same database role. The default is 10 seconds.
     */
    public Fence withFrozenAfter(Duration time) {
        return new Fence(dataSource, singleProcess, checkTime("frozen after", time), timeoutSeconds);
    }

    /** Returns a fence that never ends the session of an earlier holder. */
    public Fence withoutEndingFrozen() {
        return new Fence(dataSource, singleProcess, Duration.ZERO, timeoutSeconds);
    }

    /**
     * Returns a fence whose check waits up to this long for another holder's transaction. The default is 60 seconds.
     */
    public Fence withTimeout(Duration time) {
        return new Fence(dataSource, singleProcess, frozenAfter, (int) checkTime("timeout", time).toSeconds());
    }

    private static Duration checkTime(String name, Duration time) {
        if (time.toSeconds() < 1 || time.compareTo(MAX_TIME) > 0) {
            throw new IllegalArgumentException("invalid " + name + " " + time + ": use 1 second to 1 day");
        }
        return time;
    }

    /** Creates the table ticketing_fences if it doesn't exist. Several processes can call it at the same time. */
    public void migrate() throws SQLException {
        if (SpringTransactions.connection(dataSource).isPresent()) { // in MySQL, it could commit that transaction
            throw FenceException.refused("migrate was called inside a transaction: call it when the program starts");
        }
        for (int attempt = 1; true; attempt++) {
            try (Connection connection = dataSource.getConnection(); Statement create = connection.createStatement()) {
                create.setQueryTimeout(timeoutSeconds);
                create.execute(Dialect.of(connection).table);
                if (!connection.getAutoCommit()) {
                    connection.commit();
                }
                return;
            } catch (SQLException e) {
                if (attempt == MIGRATE_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /**
     * Checks that no newer holder of the locks has written, and stores their fencing tokens in the connection's current
     * transaction. You can run any number of checked transactions under one lock.
     *
     * @throws FenceException if a newer holder has written, a lock has ended, or the fence can't protect the
     *     transaction
     */
    public void check(Connection connection, Lock... locks) {
        pass(connection, locks, false);
    }

    /** Like {@link #check(Connection, Lock...)}, but checks Spring's current transaction. */
    public void check(Lock... locks) {
        pass(springConnection(), locks, false);
    }

    /**
     * Like {@link #check(Connection, Lock...)}, but lets only one transaction commit while you hold the lock. You can
     * therefore retry after any error, even a failed commit. If an earlier attempt did commit, the check throws a
     * {@link FenceException} with the reason {@code ALREADY_APPLIED}.
     */
    public void checkOnce(Connection connection, Lock... locks) {
        pass(connection, locks, true);
    }

    /** Like {@link #checkOnce(Connection, Lock...)}, but checks Spring's current transaction. */
    public void checkOnce(Lock... locks) {
        pass(springConnection(), locks, true);
    }

    private Connection springConnection() {
        return SpringTransactions.connection(dataSource).orElseThrow(() -> FenceException.refused(
                "Spring has no transaction on the fence's data source in this thread: check inside a @Transactional "
                + "method that another bean calls, or pass your own connection"));
    }

    private void pass(Connection connection, Lock[] locks, boolean once) {
        try {
            raise(connection, tickets(locks), once);
        } catch (RuntimeException e) {
            seal(connection, e);
            throw e;
        }
    }

    /** The order of the keys prevents a deadlock of two transactions. */
    private List<Ticket> tickets(Lock[] locks) {
        if (locks.length == 0) {
            throw FenceException.refused("no lock was given");
        }
        var tickets = new TreeSet<>(Comparator.comparing(Ticket::key).thenComparing(Ticket::token));
        for (Lock lock : locks) {
            lock.keys().forEach(key -> tickets.add(ticket(lock.forKey(key))));
        }
        return List.copyOf(tickets);
    }

    private Ticket ticket(Lock lock) {
        Ticket ticket = new Ticket(lock, lock.key(), lock.token());
        if (!lock.exclusive()) {
            throw FenceException.refused(ticket + ": the lock is not exclusive: acquire it without shared and slots");
        }
        if (!lock.durable() && !singleProcess) {
            throw FenceException.refused(ticket + ": the lock server keeps its locks only in memory, so after a "
                    + "restart it could grant a lock that is still in use: "
                    + "start it without --in-memory, or call allowingSingleProcess to accept the risk");
        }
        return ticket;
    }

    void raise(Connection connection, List<Ticket> tickets, boolean once) {
        try {
            Check check = new Check(connection, tickets, once, timeoutSeconds, frozenAfter);
            if (connection.getAutoCommit()) {
                throw Dialect.noTransaction();
            }
            if (otherTransaction(connection).isPresent()) {
                throw FenceException.refused("the connection is not that of Spring's current transaction, so the "
                        + "check would not protect its writes: leave the connection out of the call");
            }
            check.run(!hasWarnedOfSavepoint.get());
            if (check.hasLiftedSeal() && !hasWarnedOfSecondCheck.get()) {
                warnOfSecondCheck(tickets);
            }
            if (!hasWarnedOfSavepoint.get() && check.isInSavepoint()) {
                warnOfSavepoint(tickets);
            }
        } catch (SQLException e) {
            throw new FenceException(FenceException.Reason.DATABASE, "check " + tickets + ": " + e.getMessage(), e);
        }
    }

    /** It can't be a refusal: a program is correct if no ORM keeps changes, and only Spring's JPA can be asked. */
    private void warnOfSecondCheck(List<Ticket> tickets) {
        hasWarnedOfSecondCheck.set(true);
        LOG.log(Level.WARNING, "fence: check {0}: the check follows a failed one and allows writes again, also the "
                + "changes that an ORM has kept from the rejected work: roll back before you check again", tickets);
    }

    /** It can't be a refusal: a program is correct if all its protected writes are inside that savepoint. */
    private void warnOfSavepoint(List<Ticket> tickets) {
        hasWarnedOfSavepoint.set(true);
        LOG.log(Level.WARNING, "fence: check {0}: the check is inside a savepoint, whose rollback would end the "
                + "protection: check in the outermost transaction; with the driver option autosave, ignore this",
                tickets);
    }

    /**
     * Returns the connection of Spring's transaction, if that is another one. Inside such a transaction,
     * {@code dataSource.getConnection()} returns a second connection. If the pool turns autocommit off, a check on it
     * would pass and protect nothing. The metadata sees through Spring's proxies.
     */
    private Optional<Connection> otherTransaction(Connection connection) throws SQLException {
        Optional<Connection> managed = SpringTransactions.connection(dataSource);
        boolean isOther = managed.isPresent()
                && managed.get().getMetaData().getConnection() != connection.getMetaData().getConnection();
        return isOther ? managed : Optional.empty();
    }

    /** Spring's transaction is the one in which the caller would go on, even if it has passed another connection. */
    private void seal(Connection connection, RuntimeException failure) {
        try {
            Seal.apply(connection, timeoutSeconds);
            Optional<Connection> other = otherTransaction(connection);
            if (other.isPresent()) {
                Seal.apply(other.get(), timeoutSeconds);
            }
            SpringTransactions.restoreSavepoints(dataSource);
        } catch (SQLException | RuntimeException e) {
            failure.addSuppressed(e);
        }
    }
}
