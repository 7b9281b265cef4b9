package io.ticketing.fence;

import static io.ticketing.fence.FenceException.Reason.ALREADY_APPLIED;
import static io.ticketing.fence.FenceException.Reason.DATABASE;
import static io.ticketing.fence.FenceException.Reason.REFUSED;
import static io.ticketing.fence.FenceException.Reason.STALE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.ticketing.Lock;
import io.ticketing.Locks;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The fence on real databases behind a pool. internal/test/librarytest starts the servers and runs these tests. */
@Timeout(180)
class FenceIT {
    private static final Locks LOCKS = Locks.fromEnvironment();

    @TempDir
    private Path directory;
    private final String key = UUID.randomUUID().toString();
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
    }

    /** Returns a lock with a greater token than all before. The holder is paused, so it doesn't know of its end. */
    private Lock nextHolder() throws InterruptedException {
        return nextHolder(key);
    }

    private static Lock nextHolder(String name) throws InterruptedException {
        try (Lock lock = LOCKS.request(name).lease(Duration.ofMinutes(2)).hold()) {
            return lock;
        }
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
    void holderThatWasPausedBeforeItsTransactionIsRejected(Database database) throws Exception {
        open(database);
        Lock old = nextHolder();
        deposit(fence, 1, old);
        deposit(fence, 1, old);
        deposit(fence, 100, nextHolder());
        assertFails(STALE, key, () -> deposit(fence, 1, old));
        assertThat(balance()).isEqualTo(102);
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
    void onceCountsOnlyCommittedTransactions(Database database) throws Exception {
        open(database);
        Lock lock = nextHolder();
        try (Connection connection = pool.getConnection()) {
            fence.checkOnce(connection, lock);
            connection.rollback();
            fence.checkOnce(connection, lock, lock);
            addAndCommit(connection, 1);
            assertFails(ALREADY_APPLIED, key, () -> fence.checkOnce(connection, lock));
            fence.checkOnce(connection, nextHolder());
            connection.commit();
            assertFails(STALE, key, () -> fence.checkOnce(connection, lock));
        }
    }

    @ParameterizedTest
    @EnumSource
    void failedCheckLeavesNothingToCommit(Database database) throws Exception {
        open(database);
        Lock old = nextHolder();
        Lock other = nextHolder("0" + key);
        deposit(fence, 100, nextHolder());
        try (Connection connection = pool.getConnection()) {
            execute(connection, "UPDATE purse SET balance = 1");
            assertThrows(FenceException.class, () -> fence.check(connection, old));
            connection.commit();
            assertFails(STALE, key, () -> fence.checkOnce(connection, old, other));
            connection.commit();
            fence.checkOnce(connection, other);
        }
        assertThat(balance()).isEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource
    void tokensAreUnsigned(Database database) throws Exception {
        open(database);
        try (Connection connection = pool.getConnection()) {
            for (long token : new long[] {9, 10, Long.MAX_VALUE, Long.MIN_VALUE, -2, -1}) {
                fence.raise(connection, List.of(new Ticket(key, token)), true);
                connection.commit();
                assertFails(STALE, key, () -> fence.raise(connection, List.of(new Ticket(key, token - 1)), false));
                connection.rollback();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void connectionWithoutATransactionIsRefused(Database database) throws Exception {
        open(database);
        Lock lock = nextHolder();
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(true);
            assertFails(REFUSED, "no open transaction", () -> fence.checkOnce(connection, lock));

            // Now the pool or the driver believes in a transaction that the database doesn't have.
            connection.setAutoCommit(false);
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
        Lock both = LOCKS.requestAll("0" + key, key).hold();
        both.close();
        deposit(fence, 100, nextHolder());
        assertFails(STALE, key, () -> deposit(fence, 1, both));
    }

    @Test
    void successorEndsAFrozenHolderInPostgresql() throws Exception {
        open(Database.POSTGRESQL);
        Lock old = nextHolder();
        Fence impatient = fence.withFrozenAfter(Duration.ofSeconds(1));
        try (Connection frozen = pool.getConnection()) {
            fence.check(frozen, old);
            execute(frozen, "UPDATE purse SET balance = 1");
            // The same token proves no loss, so it waits until its timeout.
            assertFails(DATABASE, key, () -> deposit(impatient.withTimeout(Duration.ofSeconds(3)), 1, old));
            assertThat(balance(frozen)).isEqualTo(1);
            deposit(impatient, 100, nextHolder());
            assertThrows(SQLException.class, frozen::commit);
        }
        assertThat(balance()).isEqualTo(100);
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
    void sharedLockAndUnknownDatabaseAreRefused() throws Exception {
        open(Database.SQLITE);
        try (Lock shared = LOCKS.request(key).shared().hold()) {
            assertFails(REFUSED, "not exclusive", () -> deposit(fence, 1, shared));
        }
        assertFails(REFUSED, "no lock", () -> deposit(fence, 1));
        try (Connection real = pool.getConnection()) {
            ClassLoader loader = getClass().getClassLoader();
            Object h2 = Proxy.newProxyInstance(loader, new Class<?>[] {DatabaseMetaData.class}, (p, m, args) -> "H2");
            var unknown = (Connection) Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class},
                    (p, method, args) -> method.getName().equals("getMetaData") ? h2 : method.invoke(real, args));
            assertFails(REFUSED, "unsupported database \"H2\"", () -> fence.check(unknown, nextHolder()));
        }
    }

    @Test
    void tablesAreThoseOfTheGoLibrary() throws Exception {
        String go = Files.readString(Path.of("../../client/fence/dialect.go"));
        for (Dialect dialect : Dialect.values()) {
            assertThat(go).contains("`" + dialect.table + "`");
        }
    }
}
