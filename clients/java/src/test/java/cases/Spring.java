package cases;

import io.ticketing.Lock;
import jakarta.persistence.EntityManager;
import java.sql.SQLException;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Spring's transactions, with JdbcTemplate or with JPA. The fence finds their connection itself. */
final class Spring extends Framework {
    private final TransactionTemplate transactions = new TransactionTemplate();
    private Session session;

    private Spring(DataSource pool) throws SQLException {
        super(pool);
        transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
    }

    static Spring withJdbc(DataSource pool) throws SQLException {
        Spring spring = new Spring(pool);
        spring.transactions.setTransactionManager(new JdbcTransactionManager(pool));
        spring.session = spring.new Work();
        return spring;
    }

    static Spring withJpa(DataSource pool) throws SQLException {
        var factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Row.class.getName()));
        factory.afterPropertiesSet();
        EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory.getObject());

        Spring spring = new Spring(pool);
        spring.transactions.setTransactionManager(new JpaTransactionManager(factory.getObject()));
        spring.session = new Hibernate.Work(entities, spring::check);
        return spring;
    }

    @Override
    void transaction(Consumer<Session> body) {
        transactions.executeWithoutResult(status -> body.accept(session));
    }

    @Override
    void withoutTransaction(Consumer<Session> body) {
        body.accept(session);
    }

    private void check(Lock lock, boolean once) {
        if (once) {
            fence.checkOnce(lock);
        } else {
            fence.check(lock);
        }
    }

    private final class Work implements Session {
        private final JdbcTemplate jdbc = new JdbcTemplate(pool);

        @Override
        public void fence(Lock lock, boolean once) {
            check(lock, once);
        }

        @Override
        public void read() {
            jdbc.queryForObject(READ, Integer.class);
        }

        @Override
        public void execute(String sql) {
            jdbc.execute(sql);
        }

        @Override
        public void write(String name) {
            jdbc.update(WRITE, name);
        }

        @Override
        public void nested(Consumer<Session> body) {
            transaction(body);
        }
    }
}
