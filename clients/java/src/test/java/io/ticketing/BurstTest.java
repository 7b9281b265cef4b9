package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonObject;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The calls that wait inside the library. The test takes the places of the other callers. */
@Timeout(120)
class BurstTest {
    private final FakeServer server = new FakeServer();
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private final Endpoint recorded = (operation, json, trace, required) -> {
        sent.add(operation);
        return server.exchange(operation, json, trace, required);
    };
    private final Locks locks = Locks.builder().build(List.of(recorded));

    private List<Turns.Place> join(String key, int count) {
        return Stream.generate(() -> locks.turns.join(key)).limit(count).toList();
    }

    private void fillThrottle() throws InterruptedException {
        for (int i = 0; i < Throttle.MAX_UNANSWERED; i++) {
            assertThat(locks.throttle.enter(ZERO)).isTrue();
        }
    }

    @Test
    void callsForOneKeyGetTheirTurnsInOrder() throws Exception {
        List<Turns.Place> ahead = join("k", Turns.MAX_PER_KEY);
        List<Turns.Place> behind = join("k", 3);
        behind.get(0).close();
        assertThat(behind.get(1).await(ZERO)).isFalse();
        ahead.get(0).close();
        assertThat(behind.get(2).await(ZERO)).isFalse();
        assertThat(behind.get(1).await(ZERO)).isTrue();
    }

    /** Fills a throttle, lets all callers leave again, and returns their number. */
    private static int playRound(Throttle throttle) throws InterruptedException {
        int admitted = 0;
        while (throttle.enter(ZERO)) {
            admitted++;
        }
        for (int i = 0; i < admitted; i++) {
            throttle.leave();
        }
        return admitted;
    }

    @Test
    void fewerAcquiresAreSentWhileCancelsQueueUp() throws Exception {
        AtomicBoolean isBehind = new AtomicBoolean(true);
        Throttle throttle = new Throttle(() -> false, isBehind::get);
        List<Integer> rounds = new ArrayList<>();
        for (int round = 0; round < 7; round++) {
            isBehind.set(round < 2);
            rounds.add(playRound(throttle));
        }
        assertThat(rounds).containsExactly(128, 16, 16, 32, 64, 128, 128);
    }

    @Test
    void firstCallForAKeyNeverWaitsForOtherKeys() throws Exception {
        List<Turns.Place> others = join("other", 2);
        for (int i = 1; i < Turns.MAX_EXTRA; i++) {
            join("other" + i, 2);
        }
        List<Turns.Place> places = join("k", 3);
        assertThat(places.get(0).await(ZERO)).isTrue();
        assertThat(places.get(1).await(ZERO)).isFalse();
        places.get(0).close();
        assertThat(places.get(1).await(ZERO)).isTrue();
        assertThat(places.get(2).await(ZERO)).isFalse();
        others.get(0).close();
        assertThat(places.get(2).await(ZERO)).isTrue();
    }

    @Test
    void callWithoutATurnAsksTheServerWhenItsWaitEnds() throws Exception {
        join("k", Turns.MAX_PER_KEY);
        assertThat(locks.request("k").tryRun(ZERO, Lock::check)).isTrue();
        assertThat(locks.request("k").retryTime(Server.TIMEOUT).tryRun(ofMillis(20), Lock::check)).isTrue();
    }

    @Test
    void callWithoutATurnEndsAtItsDeadlineOrAnInterrupt() {
        join("k", Turns.MAX_PER_KEY);
        fails("too_late", () -> locks.request("k").startBy(Instant.now().plusMillis(200)).hold());
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, () -> locks.hold("k"));
        assertThat(sent).isEmpty();
    }

    @Test
    void renewalsAndReleasesPassTheAcquiresThatWait() throws Exception {
        try (Lock lock = locks.request("k").lease(ofSeconds(10)).hold()) {
            fillThrottle();
            assertThat(fails("unreachable", () -> locks.request("other").tryHold(ofMillis(1))))
                    .hasMessageContaining("other acquires of this client");
            Server.await(() -> sent.contains("renew"));
            lock.check();
        }
        assertThat(server.isHeld("k")).isFalse();
    }

    @Test
    void onlyABurstGivesWayToALateRenewalAndNoCallFailsForIt() throws Exception {
        var checks = new AtomicInteger();
        Throttle throttle = new Throttle(() -> checks.incrementAndGet() > 0, () -> false);
        for (int i = 0; i < Throttle.HARMLESS; i++) {
            assertThat(throttle.enter(Server.TIMEOUT)).isTrue();
        }
        assertThat(checks).hasValue(0);

        Deadline began = Deadline.now();
        assertThat(throttle.enter(ofMillis(200))).isTrue();
        assertThat(began.elapsed()).isGreaterThanOrEqualTo(ofMillis(50));
    }

    @Test
    @Tag("timing")
    void callWhoseTurnComesInItsLastSecondIsNotSent() throws Exception {
        fillThrottle();
        Future<?> call = Transport.THREADS.submit(
                () -> fails("unreachable", () -> locks.request("k").tryHold(ofMillis(1))));
        Server.await(() -> call.isDone() || !locks.throttle.limitPoll(ofSeconds(1)).equals(ofSeconds(1)));
        Thread.sleep(2000);
        locks.throttle.leave();
        call.get();
        assertThat(sent).isEmpty();
    }

    @Test
    void laterKeysOfACallDontQueueBehindOtherCalls() throws Exception {
        locks.acquireBatching.note(Answer.foreign(400));
        fillThrottle();
        Future<?> call = Transport.THREADS.submit(() -> locks.requestAll(List.of("a", "b")).run(Lock::check));
        Server.await(() -> !locks.throttle.limitPoll(ofSeconds(1)).equals(ofSeconds(1)));
        var next = new FutureTask<>(() -> locks.throttle.enter(Server.TIMEOUT));
        var nextThread = new Thread(next);
        nextThread.start();
        Server.await(() -> nextThread.getState() == Thread.State.TIMED_WAITING);

        locks.throttle.leave();
        assertThat(next.get()).isTrue();
        assertThat(sent).startsWith("acquire", "acquire");
        call.get();
    }

    @Test
    void attemptThatGetsNoConnectionNeedsNoCancel() throws Exception {
        try (var silent = new ServerSocket(0, 16, InetAddress.getByName("127.0.0.1"))) {
            Locks stalled = Locks.builder().urls("https://127.0.0.1:" + silent.getLocalPort()).build();
            var terms = new Terms(List.of("k"), new JsonObject(), ofSeconds(15), ZERO, Deadline.FOREVER, ZERO, null,
                    false, false);
            var claim = new Claim(stalled, "k", terms, List.of());
            assertThat(claim.attempt(ZERO, ZERO, ofMillis(100)).code()).isEqualTo("unreachable");
            assertThat(claim.cancel()).isDone();
        }
    }

    @Test
    void grantThatArrivesLateIsRenewedBeforeTheWork() throws Exception {
        Endpoint late = (operation, json, trace, required) -> server.exchange(operation, json, trace, required)
                .map(answer -> {
                    if (operation.equals("acquire")) {
                        answer.body().addProperty("valid_ms", 60_000);
                    }
                    return answer;
                });
        try (Lock lock = Locks.builder().build(List.of(late)).request("k").lease(ofSeconds(240)).hold()) {
            assertThat(lock.hold.remaining()).isGreaterThan(ofSeconds(120));
        }
    }

    @Test
    @Tag("timing")
    void waitersForManyHeldKeysLeaveRoomForAFreeOne() throws Exception {
        Locks rival = Locks.builder().build(List.of(server));
        List<String> keys = Stream.iterate(0, i -> i + 1).limit(Throttle.MAX_UNANSWERED).map(i -> "k" + i).toList();
        try (Lock held = rival.requestAll(keys).hold()) {
            keys.forEach(key -> Transport.THREADS.submit(() -> locks.request(key).run(Lock::check)));
            Server.await(() -> sent.size() >= 2 * keys.size());
            assertThat(locks.request("free").tryRun(ofSeconds(5), lock -> held.check())).isTrue();
        }
    }
}
