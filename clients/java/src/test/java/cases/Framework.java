package cases;

import com.zaxxer.hikari.HikariDataSource;
import io.ticketing.Lock;
import io.ticketing.fence.Fence;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;
import javax.sql.DataSource;

/** A way to use one database, with its pool and its fence. */
abstract class Framework {
    static final String READ = "SELECT count(*) FROM case_rows";
    static final String WRITE = "INSERT INTO case_rows VALUES (?)";

    final DataSource pool;
    final Fence fence;

    /** What a program can do inside a transaction. */
    interface Session {
        void fence(Lock lock, boolean once);

        void read() throws SQLException;

        void execute(String sql) throws SQLException;

        void write(String name) throws SQLException;

        void nested(Consumer<Session> body) throws SQLException;
    }

    Framework(DataSource pool) throws SQLException {
        this.pool = pool;
        fence = new Fence(pool).withFrozenAfter(Duration.ofSeconds(1));
        fence.migrate();
    }

    /** Commits if the body returns, and rolls back if it throws. */
    abstract void transaction(Consumer<Session> body) throws SQLException;

    abstract void withoutTransaction(Consumer<Session> body) throws SQLException;

    final void check(Connection connection, Lock lock, boolean once) {
        if (once) {
            fence.checkOnce(connection, lock);
        } else {
            fence.check(connection, lock);
        }
    }

    static Framework open(String name, String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(jdbcUrl(URI.create(url), name.equals("connector-j") ? "mysql" : "mariadb"));
        pool.setMaximumPoolSize(4);
        pool.setMinimumIdle(0);
        try {
            return switch (name) {
                case "jdbc", "connector-j" -> new Jdbc(pool);
                case "spring-jdbc" -> Spring.withJdbc(pool);
                case "spring-jpa" -> Spring.withJpa(pool);
                case "hibernate" -> new Hibernate(pool);
                case "jooq" -> new Jooq(pool);
                default -> throw new IllegalArgumentException("unknown driver " + name);
            };
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String jdbcUrl(URI url, String mysqlDriver) {
        if (url.getScheme().equals("sqlite")) {
            return "jdbc:sqlite:" + url.getPath() + "?busy_timeout=60000";
        }
        String driver = url.getScheme().equals("mysql") ? mysqlDriver : url.getScheme();
        return "jdbc:%s://%s:%d%s?user=%s".formatted(driver, url.getHost(), url.getPort(), url.getPath(),
                url.getUserInfo());
    }
}
