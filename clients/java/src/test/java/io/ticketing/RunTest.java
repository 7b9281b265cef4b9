package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** Work learns that its lock has ended, and its caller learns why. These tests use the fake. */
@Timeout(120)
class RunTest {
    private final FakeLocks fake = new FakeLocks();
    private final Locks locks = fake.locks();
    private final LockRequest request = locks.request("k");

    private static void block() throws InterruptedException {
        new CountDownLatch(1).await();
    }

    @Test
    void outcomeFollowsTheWork() throws Exception {
        assertThat(request.<String, IOException>call(Lock::key)).isEqualTo("k");
        var failures = List.of(new IOException(), new TimeoutException(), new InterruptedException(),
                new SocketTimeoutException());
        for (Exception failure : failures) {
            assertThat(assertThrows(Exception.class, () -> request.run(lock -> {
                throw failure;
            }))).isSameAs(failure).hasNoSuppressedExceptions();
        }
        assertThat(fake.outcomes("k")).containsExactly(
                Outcome.SUCCEEDED, Outcome.FAILED, Outcome.TIMED_OUT, Outcome.INTERRUPTED, Outcome.FAILED);
        assertThat(fake.isHeld("k")).isFalse();
    }

    @Test
    void reactiveResultIsRefusedAndTheRunHasFailed() {
        Publisher<String> likeMono = subscriber -> { };
        var subclassOfFlowPublisher = new SubmissionPublisher<String>() { };
        for (Object result : List.of(likeMono, subclassOfFlowPublisher)) {
            assertThat(assertThrows(IllegalArgumentException.class, () -> request.call(lock -> result)))
                    .hasMessageContaining("toFuture()");
        }
        assertThat(fake.outcomes("k")).containsExactly(Outcome.FAILED, Outcome.FAILED);
        assertThat(fake.isHeld("k")).isFalse();
    }

    @Test
    void finishedMonoIsASuccess() throws Exception {
        for (Mono<?> result : List.of(Mono.just("done"), Mono.empty())) {
            assertThat(request.<Object, IOException>call(lock -> result)).isSameAs(result);
        }
        assertThat(fake.outcomes("k")).containsExactly(Outcome.SUCCEEDED, Outcome.SUCCEEDED);
    }

    @Test
    void monoThatFailsOrHasWorkLeftIsRefusedWithoutASubscription() {
        List<String> ran = new ArrayList<>();
        List<Mono<?>> results = List.of(Mono.error(new IOException()), Mono.fromCallable(() -> ran.add("callable")),
                Mono.just("map").map(ran::add));
        for (Mono<?> result : results) {
            assertThrows(IllegalArgumentException.class, () -> request.call(lock -> result));
        }
        assertThat(fake.outcomes("k")).containsExactly(Outcome.FAILED, Outcome.FAILED, Outcome.FAILED);
        assertThat(ran).isEmpty();
    }

    @Test
    void lossInterruptsTheWorkAndDoesNotLookLikeAShutdown() {
        TicketingException lost = fails("lost", () -> request.run(lock -> {
            Transport.THREADS.execute(() -> fake.takeAway("k"));
            block();
        }));
        assertThat(lost).hasCauseInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isFalse();
        assertThat(fake.outcomes("k")).containsExactly(Outcome.FAILED);
    }

    @Test
    void lossNeverHidesTheExceptionOfTheWork() {
        IOException own = assertThrows(IOException.class, () -> request.run(lock -> {
            fake.takeAway("k");
            throw new IOException("disk full");
        }));
        assertThat(own.getSuppressed()).singleElement().asString().contains(": lost: ");
    }

    @Test
    void maximumStopsTheWork() {
        assertThat(fails("lost", () -> request.maximum(ofMillis(20)).run(lock -> block())))
                .hasMessageContaining("maximum");
        assertThat(fake.outcomes("k")).containsExactly(Outcome.TIMED_OUT);
    }

    @Test
    void maximumDoesNotFreeTheKeyUnderTheWork() {
        fails("lost", () -> request.maximum(ofMillis(20)).run(lock -> {
            assertThrows(InterruptedException.class, RunTest::block);
            lock.hold.reportLoss(lock.hold.grant("k")); // as the keeper does after the interrupt
            assertThat(fake.isHeld("k")).isTrue();
        }));
        assertThat(fake.isHeld("k")).isFalse();
    }

    @Test
    void maximumDoesNotFreeTheKeyUnderAReturnedFuture() {
        CompletableFuture<Void> work = new CompletableFuture<>();
        fails("lost", () -> request.call(lock -> {
            lock.extend(ofMillis(20));
            return work;
        }));
        assertThat(work).isCancelled();
        assertThat(fake.isHeld("k")).isTrue();
    }

    @Test
    void extendRestartsTheMaximumButRevivesNothing() throws Exception {
        Lock lock = request.maximum(ofHours(1)).hold();
        lock.extend(ofMillis(10_000));
        assertThat(lock.extend()).isTrue();
        assertThat(lock.hold.untilMaximum()).isGreaterThan(ofMillis(10_000));
        lock.extend(ofMillis(1));
        assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
        assertThat(lock.extend()).isFalse();
        fails("lost", lock::close);
    }

    @Test
    void interruptKeepsTheLockForAFutureThatIgnoresCancels() throws Exception {
        CompletableFuture<Void> work = new CompletableFuture<>();
        List<Lock> given = new ArrayList<>();
        assertThrows(InterruptedException.class, () -> request.call(lock -> {
            given.add(lock);
            Thread.currentThread().interrupt();
            return work;
        }));
        fails("closed", given.get(0)::check);
        assertThat(fake.isHeld("k")).isTrue();
        work.complete(null);
        Server.await(() -> !fake.isHeld("k"));
        assertThat(fake.outcomes("k")).containsExactly(Outcome.INTERRUPTED);
    }

    @Test
    void closeInAnotherThreadStopsTheWork() {
        fails("closed", () -> request.run(lock -> {
            Transport.THREADS.execute(lock::close);
            block();
        }));
    }

    @Test
    void workCanCloseItsLockItself() throws Exception {
        assertThat(request.run(lock -> lock.close(Outcome.FAILED))).isTrue();
        assertThat(Thread.interrupted()).isFalse();
        assertThat(fake.outcomes("k")).containsExactly(Outcome.FAILED);
    }

    @Test
    void innerRunKeepsTheInterruptOfTheOuter() {
        fails("lost", () -> request.run(outer -> {
            fails("lost", () -> locks.request("inner").run(inner -> {
                fake.takeAway("k");
                fake.takeAway("inner");
            }));
            block();
        }));
    }

    @Test
    void otherThreadsLearnOfEachEndBeforeTheKeyIsFree() throws Exception {
        List<String> events = new ArrayList<>();
        Lock lock = request.hold();
        lock.onLost(() -> events.add("lost"));
        lock.onEnd(() -> {
            throw new AssertionError("a broken action");
        });
        lock.onEnd(() -> events.add("end while held: " + fake.isHeld("k")));
        var sleeper = Transport.THREADS.submit(() -> lock.awaitEnd(ofHours(1)));
        assertThat(lock).hasToString("Lock[key=k, token=1, held]");
        lock.close();

        lock.onEnd(() -> events.add("late"));
        assertThat(events).containsExactly("end while held: true", "late");
        assertThat(sleeper.get()).isTrue();
        assertThat(lock.remaining()).isZero();
        fails("closed", lock::check);
    }

    @Test
    void returnedFutureKeepsTheLock() throws Exception {
        CompletableFuture<Boolean> result = request.call(lock -> CompletableFuture.supplyAsync(() -> {
            try {
                return lock.awaitEnd(ofMillis(100));
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }, Transport.THREADS));
        assertThat(result).isCompletedWithValue(false);
        request.call(lock -> CompletableFuture.failedFuture(new IOException()));
        assertThat(fake.outcomes("k")).containsExactly(Outcome.SUCCEEDED, Outcome.FAILED);
    }

    @Test
    void keyThatIsLostDuringTheWaitIsAcquiredAgain() throws Exception {
        Lock blocker = fake.holdElsewhere("b");
        var waiter = Transport.THREADS.submit(() -> locks.requestAll("b", "a").hold());
        Server.await(() -> Hold.all().stream().anyMatch(hold -> hold.locks == locks));
        fake.takeAway("a");
        blocker.close();
        try (Lock lock = waiter.get()) {
            assertThat(locks.holders("a").list().get(0).token()).isEqualTo(lock.forKey("a").token());
        }
    }

    @Test
    void fakeHasAnotherClient() throws Exception {
        assertThatIllegalStateException().isThrownBy(() -> fake.takeAway("k"));
        try (Lock elsewhere = fake.holdElsewhere("k")) {
            assertThat(request.tryRun(Lock::check)).isFalse();
            assertThat(locks.holders("k").list().get(0).token()).isEqualTo(elsewhere.token());
        }
        assertThat(request.tryRun(Lock::check)).isTrue();
    }
}
