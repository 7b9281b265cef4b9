package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.ticketing.FakeLocks;
import io.ticketing.Locks;
import io.ticketing.Outcome;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** The tests of a small Spring application, as its authors would write them. Spring runs each in a transaction. */
@SpringJUnitConfig
@Transactional
@Timeout(120)
class ShopTest {
    @Autowired
    private FakeLocks fake;
    @Autowired
    private Orders orders;

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    static class Application {
        @Bean
        FakeLocks fake() {
            return new FakeLocks();
        }

        @Bean
        Orders orders(FakeLocks fake) {
            return new Orders(fake);
        }

        @Bean
        PlatformTransactionManager transactionManager() {
            DataSource database = new DriverManagerDataSource("jdbc:sqlite::memory:");
            return new DataSourceTransactionManager(database);
        }
    }

    /** Each method reports whether the order is still locked just before it returns. */
    static class Orders {
        private final FakeLocks fake;
        private final Locks locks;

        Orders(FakeLocks fake) {
            this.fake = fake;
            locks = fake.locks();
        }

        @Transactional
        public boolean place(String order) throws InterruptedException {
            boolean ran = locks.request(order).tryRun(Duration.ZERO, lock -> lock.check());
            if (!ran) {
                throw new IllegalStateException("the order is locked");
            }
            return fake.isHeld(order);
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public boolean placeAlone(String order) throws InterruptedException {
            return place(order);
        }
    }

    @Test
    void testSeesEachReleaseAtOnce() throws Exception {
        assertThat(orders.place("a")).isFalse();
        assertThat(orders.place("a")).isFalse();
        assertThat(fake.outcomes("a")).containsExactly(Outcome.SUCCEEDED, Outcome.SUCCEEDED);
    }

    @Test
    void otherThreadGetsTheLockDuringTheTest() throws Exception {
        orders.place("b");
        placeInThread("b");
        assertThat(fake.outcomes("b")).hasSize(2);
    }

    @Test
    @Transactional(propagation = Propagation.NOT_SUPPORTED)
    void lockIsFreeAfterEachRealTransaction() throws Exception {
        orders.place("c");
        orders.place("c");
        assertThat(fake.isHeld("c")).isFalse();
    }

    @Test
    void transactionsOfTheApplicationKeepTheirLocks() throws Exception {
        assertThat(orders.placeAlone("d")).isTrue();
        assertThat(placeInThread("d")).isTrue();
        assertThat(fake.isHeld("d")).isFalse();
    }

    private boolean placeInThread(String order) throws Exception {
        FutureTask<Boolean> task = new FutureTask<>(() -> orders.place(order));
        new Thread(task).start();
        return task.get();
    }
}
