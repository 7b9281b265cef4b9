package io.ticketing.fence;

import static io.ticketing.fence.FenceException.Reason.ALREADY_APPLIED;
import static io.ticketing.fence.FenceException.Reason.DATABASE;
import static io.ticketing.fence.FenceException.Reason.REFUSED;
import static io.ticketing.fence.FenceException.Reason.STALE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.ticketing.Checks;
import io.ticketing.Lock;
import io.ticketing.Locks;
import io.ticketing.Unnoticed;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionTemplate;

/** The fence on real databases behind a pool. internal/test/librarytest starts the servers and runs these tests. */
@Timeout(180)
class FenceIT {
    private static final Locks LOCKS = Locks.fromEnvironment();

    @TempDir
    private Path directory;
    private final String key = UUID.randomUUID().toString();
    private final Map<String, Lock> holders = new HashMap<>();
    private final HikariDataSource pool = new HikariDataSource();
    private final Fence fence = new Fence(pool);

    enum Database {
        POSTGRESQL("jdbc:postgresql://%1$s/postgres?user=postgres"),
        POSTGRESQL_AUTOSAVE("jdbc:postgresql://%1$s/postgres?user=postgres&autosave=always&preferQueryMode=simple"),
        MARIADB("jdbc:mariadb://%2$s/test?user=root"),
        MARIADB_AFFECTED_ROWS("jdbc:mariadb://%2$s/test?user=root&useAffectedRows=true&useServerPrepStmts=true"),
        MYSQL_DRIVER("jdbc:mysql://%2$s/test?user=root&useLocalSessionState=true"),
        SQLITE("jdbc:sqlite:%3$s/db?busy_timeout=60000"),
        SQLITE_WAL("jdbc:sqlite:%3$s/db?busy_timeout=60000&journal_mode=WAL");

        private final String url;

        Database(String url) {
            this.url = url;
        }
    }

    /** The pool turns autocommit off, so only the fence can tell a connection without a transaction. */
    private void open(Database database) throws SQLException {
        String url = database.url.formatted(System.getenv("TEST_POSTGRES"), System.getenv("TEST_MARIADB"), directory);
        pool.setJdbcUrl(url);
        pool.setAutoCommit(false);
        pool.setMinimumIdle(0);
        commit("DROP TABLE IF EXISTS ticketing_fences", "DROP TABLE IF EXISTS purse");
        commit("CREATE TABLE purse (balance integer)", "INSERT INTO purse VALUES (0)");
        fence.migrate();
    }

    @AfterEach
    void close() throws SQLException {
        if (pool.isRunning()) {
            commit("DROP TABLE IF EXISTS ticketing_fences");
        }
        pool.close();
        holders.values().forEach(Lock::cancel);
    }

    /**
     * Returns a lock with a greater token than all before. The holder before it doesn't know of its end, as if it were
     * paused: its next renewal is more than a minute away.
     */
    private Lock nextHolder() throws InterruptedException {
        return nextHolder(key);
    }

    private Lock nextHolder(String... names) throws InterruptedException {
        for (String name : names) {
            Lock earlier = holders.remove(name);
            if (earlier != null) {
                Unnoticed.release(earlier, name);
            }
        }
        Lock lock = LOCKS.requestAll(names).lease(Duration.ofSeconds(250)).hold().handOff();
        lock.keys().forEach(name -> holders.put(name, lock));
        return lock;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private void commit(String... statements) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            for (String sql : statements) {
                execute(connection, sql);
            }
            connection.commit();
        }
    }

    private static int balance(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT balance FROM purse")) {
            row.next();
            return row.getInt(1);
        }
    }

    private int balance() throws SQLException {
        try (Connection connection = pool.getConnection()) {
            return balance(connection);
        }
    }

    /** Reads and then writes, so that two holders at once would lose an update. */
    private static void addAndCommit(Connection connection, int amount) throws SQLException {
        execute(connection, "UPDATE purse SET balance = " + (balance(connection) + amount));
        connection.commit();
    }

    private void deposit(Fence by, int amount, Lock... locks) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            by.check(connection, locks);
            addAndCommit(connection, amount);
        }
    }

    private Future<Void> startDeposit(Fence by, int amount, Lock... locks) {
        var task = new FutureTask<Void>(() -> {
            deposit(by, amount, locks);
            return null;
        });
        new Thread(task).start();
        return task;
    }

    private static void assertFails(FenceException.Reason reason, String text, Executable call) {
        FenceException e = assertThrows(FenceException.class, call);
        assertThat(e).hasMessageContaining(text);
        assertThat(e.reason()).as(e.getMessage()).isEqualTo(reason);
    }

    @ParameterizedTest
    @EnumSource
    void successorWaitsForAHolderThatIsPausedInsideItsTransaction(Database database) throws Exception {
        open(database);
        Lock old = nextHolder();
        String otherKey = "0" + key; // checked first, which must not take the successor's snapshot
        deposit(fence, 1, old); // so the second check changes no value
        try (Connection paused = pool.getConnection()) {
            fence.check(paused, old);
            Future<Void> successor = startDeposit(fence, 100, nextHolder(), nextHolder(otherKey));
            assertThrows(TimeoutException.class, () -> successor.get(300, TimeUnit.MILLISECONDS));
            addAndCommit(paused, 1);
            successor.get();
            assertFails(STALE, key, () -> fence.check(paused, old));
        }
        assertThat(balance()).isEqualTo(102);
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_DRIVER"})
    void noIsolationLevelLosesAnUpdate(Database database) throws Exception {
        open(database);
        for (String level : List.of("READ_UNCOMMITTED", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE")) {
            commit("UPDATE purse SET balance = 0");
            int isolation = Connection.class.getField("TRANSACTION_" + level).getInt(null);
            Lock old = nextHolder();
            Lock next = nextHolder();
            try (Connection paused = pool.getConnection(); Connection waiting = pool.getConnection()) {
                paused.setTransactionIsolation(isolation);
                waiting.setTransactionIsolation(isolation);
                fence.check(paused, old);
                CompletableFuture<Void> check = CompletableFuture.runAsync(() -> fence.check(waiting, next));
                assertThrows(TimeoutException.class, () -> check.get(200, TimeUnit.MILLISECONDS));
                addAndCommit(paused, 1);
                try {
                    check.join();
                } catch (CompletionException e) { // PostgreSQL's higher levels ask for a retry
                    assertThat(((SQLException) e.getCause().getCause()).getSQLState()).isEqualTo("40001");
                    fence.check(waiting, next);
                }
                addAndCommit(waiting, 100);
            }
            assertThat(balance()).as(level).isEqualTo(101);
        }
    }

    @ParameterizedTest
    @EnumSource
    void readBeforeTheCheckLosesNoUpdate(Database database) throws Exception {
        open(database);
        Lock old = nextHolder();
        Lock next = nextHolder();
        try (Connection early = pool.getConnection()) {
            balance(early);
            Future<Void> predecessor = startDeposit(fence, 1, old);
            if (database == Database.SQLITE) { // without WAL, the reader blocks the commit
                assertThrows(TimeoutException.class, () -> predecessor.get(300, TimeUnit.MILLISECONDS));
                early.rollback();
                predecessor.get();
                return;
            }
            predecessor.get();
            boolean sqlite = database == Database.SQLITE_WAL;
            Executable late = () -> fence.check(early, next);
            assertFails(sqlite ? DATABASE : REFUSED, sqlite ? "BUSY" : "first statement", late);
            fence.check(early, next);
            addAndCommit(early, 100);
        }
        assertThat(balance()).isEqualTo(101);
    }

    @ParameterizedTest
    @EnumSource
    void failedCheckStoresNoneOfItsTokens(Database database) throws Exception {
        open(database);
        Lock old = nextHolder();
        Lock other = nextHolder("0" + key);
        deposit(fence, 100, nextHolder());
        try (Connection connection = pool.getConnection()) {
            assertFails(STALE, key, () -> fence.checkOnce(connection, old, other));
            connection.commit();
            fence.checkOnce(connection, other);
        }
        assertThat(balance()).isEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource
    void rejectedConnectionCanReadAndGoOnToItsNextLock(Database database) throws Exception {
        open(database);
        Lock done = nextHolder();
        deposit(fence, 1, done);
        try (Connection connection = pool.getConnection()) {
            assertFails(ALREADY_APPLIED, key, () -> fence.checkOnce(connection, done));
            assertThat(balance(connection)).isEqualTo(1);
            for (String write : List.of("UPDATE purse SET balance = 2", "DELETE FROM purse")) {
                assertThrows(SQLException.class, () -> execute(connection, write));
            }
            connection.commit();
            addAndCommit(connection, 10); // needs no check: the seal has ended

            assertFails(ALREADY_APPLIED, key, () -> fence.checkOnce(connection, done));
            deposit(fence, 100, nextHolder("0" + key)); // the seal blocks nobody
            fence.checkOnce(connection, nextHolder());
            addAndCommit(connection, 1000);

            assertFails(STALE, key, () -> fence.check(connection, done)); // and goes back to the pool as it is
        }
        commit("UPDATE purse SET balance = balance + 10000");
        assertThat(balance()).isEqualTo(11111);
    }

    @ParameterizedTest
    @EnumSource
    void secondCheckNeedsNoRollbackAndIsLoggedOnce(Database database) throws Exception {
        open(database);
        Checks.recordLog();
        Lock lock = nextHolder();
        try (Connection connection = pool.getConnection()) {
            for (int i = 0; i < 2; i++) {
                assertFails(REFUSED, "no lock", () -> fence.check(connection));
                fence.check(connection, lock);
                addAndCommit(connection, 1);
            }
        }
        assertThat(balance()).isEqualTo(2);
        assertThat(Checks.logged(key)).filteredOn(line -> line.contains("follows a failed one")).hasSize(1);
    }

    @Entity(name = "purse")
    static class Purse {
        @Id
        private int balance = 1;
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "SQLITE"})
    void secondCheckStoresNoChangesThatJpaHasKept(Database database) throws Exception {
        open(database);
        commit("DELETE FROM purse");
        var factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Purse.class.getName()));
        factory.afterPropertiesSet();
        EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory.getObject());
        var transaction = new TransactionTemplate(new JpaTransactionManager(factory.getObject()));
        Lock ended = nextHolder();
        ended.close();
        Lock other = nextHolder("0" + key);

        assertThrows(UnexpectedRollbackException.class, () -> transaction.executeWithoutResult(status -> {
            assertFails(STALE, key, () -> fence.check(ended));
            entities.persist(new Purse());
            assertFails(REFUSED, "JPA keeps changes", () -> fence.check(other));
        }));
        transaction.executeWithoutResult(status -> {
            assertFails(STALE, key, () -> fence.check(ended));
            fence.check(other);
            entities.persist(new Purse());
        });
        assertThat(new JdbcTemplate(pool).queryForList("SELECT balance FROM purse", Integer.class)).containsExactly(1);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SQLITE") // there, the reader blocks the other commit
    void readBetweenTwoChecksLosesNoUpdate(Database database) throws Exception {
        open(database);
        Lock old = nextHolder();
        Lock next = nextHolder();
        try (Connection connection = pool.getConnection()) {
            assertFails(REFUSED, "no lock", () -> fence.check(connection));
            balance(connection);
            deposit(fence, 1, old);
            boolean sqlite = database == Database.SQLITE_WAL;
            Executable late = () -> fence.check(connection, next);
            assertFails(sqlite ? DATABASE : REFUSED, sqlite ? "BUSY" : "first statement", late);
        }
    }

    @ParameterizedTest
    @EnumSource
    void rejectionLeavesSpringsNestedTransactionsAsItself(Database database) throws Exception {
        open(database);
        var nested = new TransactionTemplate(new DataSourceTransactionManager(pool));
        nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
        Lock lock = nextHolder();
        deposit(fence, 1, lock);
        Executable check = () -> nested.executeWithoutResult(inner -> fence.checkOnce(lock));
        nested.executeWithoutResult(outer -> nested.executeWithoutResult(
                middle -> assertFails(ALREADY_APPLIED, key, check)));
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_DRIVER"})
    void endOfTheLockEndsTheWaitOfItsCheck(Database database) throws Exception {
        open(database);
        try (Connection slow = pool.getConnection()) {
            fence.check(slow, nextHolder());
            Lock next = nextHolder();
            Future<Void> waiting = startDeposit(fence.withoutEndingFrozen(), 100, next);
            assertThrows(TimeoutException.class, () -> waiting.get(200, TimeUnit.MILLISECONDS));
            next.close();
            var failure = assertThrows(ExecutionException.class, () -> waiting.get(30, TimeUnit.SECONDS));
            assertThat(failure.getCause()).hasMessageContaining("lock lost").hasNoSuppressedExceptions();
            addAndCommit(slow, 1);
        }
        assertThat(balance()).isEqualTo(1);
    }

    @Test
    void sealCoversOddTablesAndLeavesVirtualOnesAloneInSqlite() throws Exception {
        open(Database.SQLITE);
        commit("CREATE TABLE \"it's odd\" (a PRIMARY KEY) WITHOUT ROWID", "CREATE VIRTUAL TABLE words USING fts5(a)");
        String[] writes = {"INSERT OR IGNORE INTO \"it's odd\" VALUES (1)", "INSERT INTO words VALUES ('a')"};
        try (Connection connection = pool.getConnection()) {
            assertFails(REFUSED, "no lock", () -> fence.check(connection));
            assertThrows(SQLException.class, () -> execute(connection, writes[0]));
            connection.commit();
        }
        commit(writes);
    }

    @Test
    void checkInsideASavepointIsLoggedOnceInPostgresql() throws Exception {
        open(Database.POSTGRESQL);
        Checks.recordLog();
        Lock lock = nextHolder();
        deposit(fence, 1, lock);
        assertThat(Checks.logged(key)).isEmpty();
        for (int i = 0; i < 2; i++) {
            try (Connection connection = pool.getConnection()) {
                connection.setSavepoint();
                fence.check(connection, lock);
            }
        }
        assertThat(Checks.logged(key)).singleElement().asString().contains("WARNING", "inside a savepoint");
    }

    @ParameterizedTest
    @EnumSource
    void tokensAreUnsigned(Database database) throws Exception {
        open(database);
        Lock lock = nextHolder();
        try (Connection connection = pool.getConnection()) {
            for (long token : new long[] {9, 10, Long.MAX_VALUE, Long.MIN_VALUE, -2, -1}) {
                fence.raise(connection, List.of(new Ticket(lock, key, token)), true);
                connection.commit();
                List<Ticket> older = List.of(new Ticket(lock, key, token - 1));
                assertFails(STALE, key, () -> fence.raise(connection, older, false));
                connection.rollback();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void connectionThatOnlyBelievesInATransactionIsRefused(Database database) throws Exception {
        open(database);
        Lock lock = nextHolder();
        try (Connection connection = pool.getConnection()) {
            switch (Dialect.of(connection)) {
                case POSTGRESQL -> connection.unwrap(Connection.class).setAutoCommit(true);
                case MYSQL -> execute(connection, "SET autocommit = 1");
                default -> execute(connection, "ROLLBACK");
            }
            assertFails(REFUSED, "no open transaction", () -> fence.checkOnce(connection, lock));
            pool.evictConnection(connection);
        }
        try (Connection connection = pool.getConnection()) {
            fence.checkOnce(connection, lock);
        }
    }

    @ParameterizedTest
    @EnumSource
    void springTransactionIsFencedAndASecondConnectionRefused(Database database) throws Exception {
        open(database);
        var transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        var jdbc = new JdbcTemplate(pool);
        Lock old = nextHolder();
        Lock next = nextHolder();
        assertFails(REFUSED, "@Transactional", () -> fence.check(next));
        transaction.executeWithoutResult(status -> {
            assertFails(REFUSED, "not that of Spring's", () -> deposit(fence, 1, next));
            assertThrows(DataAccessException.class, () -> jdbc.update("UPDATE purse SET balance = 1"));
        });
        transaction.executeWithoutResult(status -> {
            fence.checkOnce(next);
            jdbc.update("UPDATE purse SET balance = 100");
        });
        assertFails(STALE, key, () -> transaction.executeWithoutResult(status -> fence.check(old)));
        ConnectionCallback<Void> throughAProxy = connection -> {
            fence.check(connection, next);
            return null;
        };
        transaction.executeWithoutResult(status -> jdbc.execute(throughAProxy));
        assertThat(balance()).isEqualTo(100);
    }

    @Test
    void allKeysOfALockAreChecked() throws Exception {
        open(Database.SQLITE);
        Lock both = nextHolder("0" + key, key);
        deposit(fence, 100, nextHolder());
        assertFails(STALE, key, () -> deposit(fence, 1, both));
    }

    @Test
    void sameTokenEndsNoFrozenHolderInPostgresql() throws Exception {
        open(Database.POSTGRESQL);
        Lock old = nextHolder();
        Fence impatient = fence.withFrozenAfter(Duration.ofSeconds(1));
        try (Connection frozen = pool.getConnection()) {
            fence.check(frozen, old);
            execute(frozen, "UPDATE purse SET balance = 1");
            // The same token proves no loss, so it waits until its timeout.
            assertFails(DATABASE, key, () -> deposit(impatient.withTimeout(Duration.ofSeconds(3)), 1, old));
            assertThat(balance(frozen)).isEqualTo(1);
        }
    }

    @Test
    void tableThatCannotFenceIsRefused() throws Exception {
        open(Database.MARIADB);
        Lock old = nextHolder();
        commit("ALTER TABLE ticketing_fences ENGINE=MyISAM");
        assertFails(REFUSED, "MyISAM", () -> deposit(fence, 1, nextHolder()));
        commit("ALTER TABLE ticketing_fences ENGINE=InnoDB, DROP PRIMARY KEY");
        assertFails(REFUSED, "one row", () -> deposit(fence, 1, old));
        commit("DROP TABLE ticketing_fences");
        assertFails(DATABASE, "ticketing_fences", () -> deposit(fence, 1, old));
        assertThat(balance()).isZero();
    }

    @Test
    void noLockAndUnknownDatabaseAreRefused() throws Exception {
        open(Database.SQLITE);
        assertFails(REFUSED, "no lock", () -> deposit(fence, 1));
        try (Connection real = pool.getConnection()) {
            ClassLoader loader = getClass().getClassLoader();
            Object h2 = Proxy.newProxyInstance(loader, new Class<?>[] {DatabaseMetaData.class}, (p, m, args) -> "H2");
            var unknown = (Connection) Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class},
                    (p, method, args) -> method.getName().equals("getMetaData") ? h2 : method.invoke(real, args));
            assertFails(REFUSED, "unsupported database \"H2\"", () -> fence.check(unknown, nextHolder()));
            assertThat(real.isClosed()).as("a connection that can't be sealed is closed").isTrue();
        }
    }
}
