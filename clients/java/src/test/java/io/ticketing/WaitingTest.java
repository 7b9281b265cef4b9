package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No wait is silent, and none is for the caller's own lock. */
@Timeout(120)
class WaitingTest {
    private final String key = UUID.randomUUID().toString();
    private final Locks locks = Locks.builder().urls(Server.url()).name("web-3").retryTime(Server.TIMEOUT).build();
    private final ExecutorService pool = Executors.newSingleThreadExecutor();

    @AfterEach
    void stop() {
        pool.shutdownNow();
    }

    private Locks underRun(String holding) {
        return new Locks.Builder(Map.of("TICKETING_HOLDING", holding)).urls(Server.url())
                .token(System.getenv("TICKETING_TOKEN")).build();
    }

    @Test
    void longWaitNamesTheHolderAgainAndAgain() throws Exception {
        Checks.recordLog();
        Locks waiting = Locks.builder().urls(Server.url()).firstWarning(ofMillis(50)).build();
        Lock blocker = locks.request(key).note("line\nbreak").hold();
        var waiter = pool.submit(() -> waiting.request(key).run(Lock::check));
        Server.await(() -> Checks.logged(key).stream().filter(line -> line.contains("held by")).count() >= 2);
        assertThat(Checks.logged(key)).anySatisfy(line -> assertThat(line).startsWith("WARNING")
                .endsWith("held by \"web-3\" (token " + blocker.token() + ", \"line\\nbreak\")"));
        blocker.close();
        assertThat(waiter.get()).isTrue();
    }

    @Test
    void ownLockIsAnErrorInEachForm() throws Exception {
        locks.request(key).run(lock -> {
            assertThat(fails("nested", () -> locks.request(key).tryHold())).hasCauseInstanceOf(Owner.class);
            fails("nested", () -> locks.requestAll("free", key).hold());
            fails("nested", () -> Locks.builder().urls(Server.url()).build().hold(key));
        });
        pool.submit(() -> {
            try (Lock lock = locks.hold(key)) {
                return fails("nested", () -> locks.hold(lock.key()));
            }
        }).get();
    }

    @Test
    void tryCanGetAFurtherSlot() throws Exception {
        LockRequest slot = locks.request(key).slots(2);
        try (Lock first = slot.hold(); Lock second = slot.tryHold().orElseThrow()) {
            assertThat(second.token()).isNotEqualTo(first.token());
            assertThat(slot.tryHold()).isEmpty();
            fails("nested", slot::hold);
        }
    }

    @Test
    void lockOfTheEnclosingRunIsAnError() throws Exception {
        try (Lock parent = locks.hold(key).handOff()) {
            Locks child = underRun("junk,7," + parent.token());
            assertThat(fails("nested", () -> child.hold(key))).hasMessageContaining("ticketing run");
            fails("nested", () -> child.request(key).tryHold());
            child.hold(key + "-other").close();
            assertThat(underRun("7").request(key).tryHold()).isEmpty();
        }
    }

    @Test
    void lockThatLeftAPoolDoesNotPoisonItsThread() throws Exception {
        Callable<Optional<Lock>> task = () -> locks.request(key).tryHold(ofMillis(10));
        try (Lock lock = pool.submit(task).get().orElseThrow()) {
            assertThat(pool.submit(task).get()).isEmpty();
            assertThat(pool.submit(() -> locks.request(lock.key()).tryHold()).get()).isEmpty();
        }
    }

    @Test
    void lockThatWasHandedOffCanBeAwaited() throws Exception {
        Lock lock = locks.hold(key).handOff();
        assertThat(locks.request(key).tryHold(ofMillis(10))).isEmpty();
        pool.execute(lock::close);
        locks.hold(key).close();
    }
}
