package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the shared cases for elections leave out. These tests use the fake. */
@Timeout(120)
class ElectionTest {
    private final FakeLocks fake = new FakeLocks();
    private final Locks locks = fake.locks();
    private final LockRequest request = locks.request("k").stoppable(true);
    private final AtomicInteger terms = new AtomicInteger();

    private static void block() throws InterruptedException {
        new CountDownLatch(1).await();
    }

    @Test
    void stopAndLossesLeadToNewCampaigns() throws Exception {
        String result = request.elect(lock -> {
            switch (terms.incrementAndGet()) {
                case 1 -> fake.stop("k", "maintenance");
                case 2 -> {
                    fake.takeAway("k");
                    throw new IOException("the loss has closed a connection");
                }
                case 3 -> lock.extend(ofMillis(1));
                default -> {
                    return "done";
                }
            }
            block();
            return "unreachable";
        });
        assertThat(result).isEqualTo("done");
        assertThat(fake.outcomes("k"))
                .containsExactly(Outcome.SUCCEEDED, Outcome.FAILED, Outcome.TIMED_OUT, Outcome.SUCCEEDED);
    }

    @Test
    void shutdownDuringALossIsNotSwallowed() {
        Thread caller = Thread.currentThread();
        assertThrows(InterruptedException.class, () -> request.elect(lock -> {
            fake.takeAway("k");
            caller.interrupt();
            return terms.incrementAndGet();
        }));
        assertThat(terms).hasValue(1);
    }

    @Test
    void shutdownIsASuccessWhateverTheFunctionThrows() {
        Thread caller = Thread.currentThread();
        IOException closed = new IOException("the shutdown has closed a connection");
        assertThat(assertThrows(InterruptedException.class, () -> request.elect(lock -> {
            caller.interrupt();
            assertThrows(InterruptedException.class, ElectionTest::block);
            throw closed;
        }))).hasSuppressedException(closed);
        assertThat(fake.outcomes("k")).containsExactly(Outcome.SUCCEEDED);
    }

    @Test
    void handOverWaitsForAReturnedFuture() {
        Thread caller = Thread.currentThread();
        CompletableFuture<Boolean> wasHeld = new CompletableFuture<>();
        assertThrows(InterruptedException.class, () -> request.elect(lock -> {
            caller.interrupt();
            var later = CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, Transport.THREADS);
            return wasHeld.completeAsync(() -> fake.isHeld("k"), later);
        }));
        assertThat(wasHeld).isCompletedWithValue(true);
        assertThat(fake.isHeld("k")).isFalse();
    }

    @Test
    void lossCancelsAReturnedTask() throws Exception {
        FutureTask<?> task = new FutureTask<>(() -> {
            fake.takeAway("k");
            block();
            return null;
        });
        request.elect(lock -> {
            if (terms.incrementAndGet() > 1) {
                return null;
            }
            Transport.THREADS.execute(task);
            return task;
        });
        assertThat(task).isCancelled();
    }

    @Test
    void nestingIsRefusedInBothDirections() {
        fails("nested", () -> request.elect(lock -> locks.hold("k")));
        fails("nested", () -> request.run(lock -> request.elect(Lock::key)));
    }

    @Test
    void optionsThatAllowTwoLeadersOrAGapAreRefused() {
        List<LockRequest> requests = List.of(locks.request("k").slots(2), locks.request("k").releaseAtMaximum(),
                locks.request("k").cooldown(ofHours(1)), locks.requestAll("j", "k"));
        for (LockRequest each : requests) {
            assertThrows(IllegalArgumentException.class, () -> each.elect(Lock::key));
        }
    }
}
