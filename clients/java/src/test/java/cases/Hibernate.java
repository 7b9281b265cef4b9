package cases;

import io.ticketing.Lock;
import jakarta.persistence.EntityManager;
import java.sql.SQLException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.AvailableSettings;
import org.hibernate.cfg.Configuration;

/** Hibernate with its own transactions. */
final class Hibernate extends Framework {
    private final SessionFactory sessions;

    Hibernate(DataSource pool) throws SQLException {
        super(pool);
        Configuration configuration = new Configuration().addAnnotatedClass(Row.class);
        configuration.getProperties().put(AvailableSettings.JAKARTA_NON_JTA_DATASOURCE, pool);
        sessions = configuration.buildSessionFactory();
    }

    @Override
    void transaction(Consumer<Session> body) {
        sessions.inTransaction(session -> body.accept(work(session)));
    }

    @Override
    void withoutTransaction(Consumer<Session> body) {
        sessions.inSession(session -> body.accept(work(session)));
    }

    private Work work(org.hibernate.Session session) {
        return new Work(session, (lock, once) -> session.doWork(connection -> check(connection, lock, once)));
    }

    /** Hibernate has no nested transactions, so they use the savepoints of its connection. */
    record Work(EntityManager entities, BiConsumer<Lock, Boolean> check) implements Session {
        @Override
        public void fence(Lock lock, boolean once) {
            check.accept(lock, once);
        }

        @Override
        public void read() {
            entities.find(Row.class, "any");
        }

        @Override
        public void execute(String sql) {
            entities.unwrap(org.hibernate.Session.class).doWork(connection -> Jdbc.execute(connection, sql));
        }

        @Override
        public void write(String name) {
            entities.persist(new Row(name));
        }

        @Override
        public void nested(Consumer<Session> body) {
            entities.flush();
            try {
                entities.unwrap(org.hibernate.Session.class)
                        .doWork(connection -> Jdbc.inSavepoint(connection, () -> body.accept(this)));
            } catch (RuntimeException e) {
                entities.clear();
                throw e;
            }
        }
    }
}
