package cases;

import io.ticketing.Lock;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.function.Consumer;
import javax.sql.DataSource;

/** Plain JDBC. */
final class Jdbc extends Framework {
    Jdbc(DataSource pool) throws SQLException {
        super(pool);
    }

    @Override
    void transaction(Consumer<Session> body) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            try {
                body.accept(new Work(connection));
            } catch (RuntimeException e) {
                connection.rollback();
                throw e;
            }
            connection.commit();
        }
    }

    @Override
    void withoutTransaction(Consumer<Session> body) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            body.accept(new Work(connection));
        }
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    static void inSavepoint(Connection connection, Runnable body) throws SQLException {
        Savepoint savepoint = connection.setSavepoint();
        try {
            body.run();
        } catch (RuntimeException e) {
            connection.rollback(savepoint);
            throw e;
        }
        connection.releaseSavepoint(savepoint);
    }

    private final class Work implements Session {
        private final Connection connection;

        Work(Connection connection) {
            this.connection = connection;
        }

        @Override
        public void fence(Lock lock, boolean once) {
            check(connection, lock, once);
        }

        @Override
        public void read() throws SQLException {
            try (Statement statement = connection.createStatement()) {
                statement.executeQuery(READ).next();
            }
        }

        @Override
        public void execute(String sql) throws SQLException {
            Jdbc.execute(connection, sql);
        }

        @Override
        public void write(String name) throws SQLException {
            try (PreparedStatement statement = connection.prepareStatement(WRITE)) {
                statement.setString(1, name);
                statement.executeUpdate();
            }
        }

        @Override
        public void nested(Consumer<Session> body) throws SQLException {
            inSavepoint(connection, () -> body.accept(this));
        }
    }
}
