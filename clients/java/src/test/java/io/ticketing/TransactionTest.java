package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_SUPPORTS;

import io.ticketing.shedlock.TicketingLockProvider;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A lock that is closed inside a transaction of Spring lasts until that ends. */
@Timeout(120)
class TransactionTest {
    private final String key = UUID.randomUUID().toString();
    private final FakeLocks fake = new FakeLocks();
    private final Locks locks = fake.locks();
    private final LockRequest request = locks.request(key);
    private final PlatformTransactionManager manager =
            new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:sqlite::memory:"));

    TransactionTest() {
        Checks.recordLog();
    }

    private void transact(Executable body) throws Throwable {
        transact(PROPAGATION_REQUIRED, body);
    }

    private void transact(int propagation, Executable body) throws Throwable {
        TransactionStatus status = manager.getTransaction(new DefaultTransactionDefinition(propagation));
        try {
            body.execute();
        } catch (Throwable failure) {
            manager.rollback(status);
            throw failure;
        }
        manager.commit(status);
    }

    private static long use(LockRequest request) throws InterruptedException {
        return request.call(Lock::token);
    }

    @Test
    void closedLockLastsUntilTheCommit() throws Throwable {
        transact(() -> {
            List<String> events = new ArrayList<>();
            Lock lock = request.hold();
            lock.onEnd(() -> events.add("end"));
            lock.close();
            lock.cancel();
            fails("closed", lock::check);
            assertThat(events).containsExactly("end");
            assertThat(fake.isHeld(key)).isTrue();
        });
        assertThat(fake.isHeld(key)).isFalse();
        assertThat(Checks.logged(key)).isEmpty();
    }

    @Test
    void failedWorkKeepsItsLockUntilTheRollback() {
        assertThrows(IOException.class, () -> transact(() -> {
            try {
                request.run(lock -> {
                    throw new IOException();
                });
            } finally {
                assertThat(fake.isHeld(key)).isTrue();
            }
        }));
        assertThat(fake.outcomes(key)).containsExactly(Outcome.FAILED);
        assertThat(fake.isHeld(key)).isFalse();
    }

    @Test
    void identicalRequestGetsTheLockBackAlsoAfterASavepoint() throws Throwable {
        transact(() -> {
            long token = use(request);
            transact(PROPAGATION_NESTED, () -> assertThat(use(locks.request(key))).isEqualTo(token));
            transact(PROPAGATION_REQUIRES_NEW, () -> { });
            request.run(lock -> {
                assertThat(lock.token()).isEqualTo(token);
                fails("nested", request::hold);
            });
            assertThat(fake.isHeld(key)).isTrue();
        });
        assertThat(fake.isHeld(key)).isFalse();
        assertThat(Checks.logged(key)).isEmpty();
    }

    @Test
    void anyOtherRequestReleasesTheLockFirst() throws Throwable {
        List<Executable> others = List.of(
                () -> use(locks.request("other")),
                () -> locks.request(key).note("differs").tryHold().orElseThrow().cancel(),
                () -> transact(PROPAGATION_REQUIRES_NEW, () -> request.tryHold().orElseThrow().close()),
                () -> transact(PROPAGATION_NOT_SUPPORTED, () -> request.tryHold().orElseThrow().close()));
        for (Executable other : others) {
            transact(() -> {
                use(request);
                other.execute();
                assertThat(fake.isHeld(key)).isFalse();
            });
        }
        assertThat(Checks.logged(key)).hasSameSizeAs(others).allMatch(line -> line.contains("before the end of its"));
    }

    @Test
    void lockThatIsKeptIsReleasedAfterOneLease() throws Throwable {
        transact(() -> {
            use(request.lease(ofSeconds(5)));
            Server.await(() -> !fake.isHeld(key));
        });
        assertThat(Checks.logged(key)).singleElement().asString().contains("WARNING", "a whole lease");
    }

    @Test
    @Tag("timing")
    void renewalsGoOnWhileTheLockChangesHands() throws Throwable {
        request.lease(ofSeconds(2));
        transact(() -> {
            long token = use(request);
            Thread.sleep(1000);
            request.run(lock -> assertThat(lock.awaitEnd(ofSeconds(2))).isFalse());
            assertThat(use(request)).isEqualTo(token);
        });
    }

    @Test
    void minimumAndCooldownKeepOutTheSameTransaction() throws Throwable {
        transact(() -> {
            use(request.minimum(ofHours(1)));
            assertThat(request.tryHold()).isEmpty();
            locks.hold("cooling").closeWithCooldown(ofSeconds(14));
            assertThat(locks.request("cooling").tryHold()).isEmpty();
        });
    }

    @Test
    void otherLocksAndScopesReleaseAtOnce() throws Throwable {
        transact(() -> {
            for (LockRequest each : List.of(locks.request(key).job(), locks.request(key).shared())) {
                use(each);
                assertThat(fake.isHeld(key)).isFalse();
            }
            fake.holdElsewhere(key).close();
            assertThat(fake.isHeld(key)).isFalse();
        });
        transact(PROPAGATION_SUPPORTS, () -> {
            use(request);
            assertThat(fake.isHeld(key)).isFalse();
        });
    }

    @Test
    void callbacksAfterTheCommitFindTheLockFree() throws Throwable {
        List<Boolean> held = new ArrayList<>();
        Runnable callback = () -> {
            held.add(fake.isHeld(key));
            request.everyCall().asRunnable(lock -> held.add(lock.isHeld())).run();
            held.add(fake.isHeld(key));
        };
        transact(() -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    callback.run();
                }

                @Override
                public void afterCompletion(int status) {
                    callback.run();
                }
            });
            use(request);
        });
        assertThat(held).containsExactly(false, true, false, false, true, false);
    }

    @Test
    void lossWhileTheLockIsKeptFailsTheCommit() {
        for (Executable rest : List.<Executable>of(() -> { }, () -> use(request))) {
            fails("lost", () -> transact(() -> {
                use(request);
                fake.takeAway(key);
                rest.execute();
            }));
            assertThat(fake.isHeld(key)).isFalse();
        }
    }

    @Test
    void closeFindsALossThatOnlyTheServerKnows() {
        FakeServer server = new FakeServer();
        LockRequest rarelyRenewed = Locks.builder().build(List.of(server)).request(key).lease(ofSeconds(250));
        fails("lost", () -> transact(() -> rarelyRenewed.run(lock -> server.evict(key))));
    }

    @Test
    void closeKeepsAnInterrupt() throws Throwable {
        transact(() -> {
            request.run(lock -> Thread.currentThread().interrupt());
            assertThat(Thread.interrupted()).isTrue();
            assertThat(fake.isHeld(key)).isTrue();
        });
    }

    @Test
    void lossAlsoFailsACommitThatComesAfterTheLease() {
        fails("lost", () -> transact(() -> {
            use(request.lease(ofSeconds(5)));
            Transaction transaction = SpringTransaction.current().orElseThrow();
            fake.takeAway(key);
            Server.await(transaction.locks::isEmpty);
        }));
    }

    @Test
    void maximumEndsWithTheWork() throws Throwable {
        transact(() -> {
            long token = use(request.maximum(ofSeconds(4)).lease(ofSeconds(250)));
            Thread.sleep(4100);
            assertThat(use(request)).isEqualTo(token);
        });
        assertThat(fake.outcomes(key)).containsExactly(Outcome.SUCCEEDED);
        assertThat(Checks.logged(key)).isEmpty();
    }

    @Test
    void shedLockKeepsOnlyALockThatIsNoJob() throws Throwable {
        var provider = new TicketingLockProvider(locks).withJobs("job"::equals);
        transact(() -> {
            for (String name : List.of("job", key)) {
                provider.lock(new LockConfiguration(Instant.now(), name, ofHours(1), ZERO)).orElseThrow().unlock();
                assertThat(fake.isHeld(name)).isEqualTo(name.equals(key));
            }
        });
        assertThat(fake.isHeld(key)).isFalse();
    }
}
