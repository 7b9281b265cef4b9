package io.ticketing;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.ThrowingConsumer;

/** Many locks share a few threads for their renewals, and none of them suffers from that. */
@Timeout(120)
class RenewalsTest {
    private static final int MANY = 1000;
    private static final Duration LONG_LEASE = ofSeconds(240);

    private final FakeServer server = new FakeServer();
    private final CountDownLatch thaw = new CountDownLatch(1);
    private final List<Lock> held = new ArrayList<>();
    /** The keys for which a renewal was sent. */
    private final Set<String> renewed = ConcurrentHashMap.newKeySet();

    @AfterEach
    void stop() {
        held.forEach(lock -> lock.hold.abandon());
        thaw.countDown();
    }

    /** Returns a client whose renewals are answered by the code that a function returns for their keys. */
    private Locks client(Function<String, Callable<Answer>> renewal) {
        Endpoint endpoint = (operation, json, trace, required) -> {
            if (!operation.equals("renew")) {
                return server.exchange(operation, json, trace, required);
            }
            String key = JsonParser.parseString(json).getAsJsonObject().get("key").getAsString();
            renewed.add(key);
            return Exchange.inThread(renewal.apply(key));
        };
        return Locks.builder().build(List.of(endpoint));
    }

    private static Answer confirm() {
        return Answer.parse("renew", 200, "{\"token\": \"1\", \"valid_ms\": 240000}", Deadline.now());
    }

    private Answer confirmAfterThaw() throws InterruptedException {
        thaw.await();
        return confirm();
    }

    private static Answer reject(String code) {
        return Answer.parse("renew", 409, "{\"code\": \"" + code + "\"}", Deadline.now());
    }

    private void hold(Locks locks, int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            Lock lock = locks.request("k" + i).lease(LONG_LEASE).hold();
            lock.handOff(); // spares each later acquire a comparison of stacks
            held.add(lock);
        }
    }

    private void renewAll() {
        held.forEach(lock -> lock.extend(ofHours(1)));
    }

    /** Returns when the keepers have made the checks that are due. */
    private static void awaitChecks() throws Exception {
        Timer.after(ZERO, () -> { }).get();
    }

    @Test
    void silentServerGetsOnlyAFewOfManyRenewals() throws Exception {
        hold(client(key -> this::confirmAfterThaw), MANY);
        renewAll();
        awaitChecks();
        Server.await(() -> renewed.size() >= Renewals.USUAL_THREADS);
        assertThat(renewed).hasSize(Renewals.USUAL_THREADS);
        long threads = Thread.getAllStackTraces().values().stream().filter(RenewalsTest::worksForAHold).count();
        assertThat(threads).isLessThan(MANY / 4); // other tests may have left some behind

        thaw.countDown();
        Server.await(() -> renewed.size() == MANY);
    }

    private static boolean worksForAHold(StackTraceElement[] stack) {
        return List.of(stack).stream().anyMatch(frame -> frame.getClassName().equals(Hold.class.getName()));
    }

    @Test
    void lossIsSignalledWhileTheRenewalWaitsForItsTurn() throws Exception {
        Locks locks = client(key -> this::confirmAfterThaw);
        hold(locks, Renewals.USUAL_THREADS);
        renewAll();
        Server.await(() -> renewed.size() == Renewals.USUAL_THREADS);

        var lost = new CountDownLatch(1);
        locks.request("short").lease(ofSeconds(2)).hold().onLost(lost::countDown);
        lost.await();
        assertThat(renewed).doesNotContain("short");
    }

    @Test
    void closeRightAfterALossStillCallsTheListeners() throws Throwable {
        assertCloseCallsListeners(lock -> lock.hold.renew(lock.hold.grant("k")));
        assertCloseCallsListeners(lock -> lock.extend(ofMillis(1)));
    }

    /** The timer stands still meanwhile, so the keeper can't call them. */
    private void assertCloseCallsListeners(ThrowingConsumer<Lock> lose) throws Throwable {
        Lock lock = client(key -> () -> reject("not_current")).request("k").lease(LONG_LEASE).hold();
        List<String> calls = new CopyOnWriteArrayList<>();
        lock.onLost(() -> calls.add("lost"));
        lock.onEnd(() -> calls.add("ended"));
        var resume = new Semaphore(0);
        Timer.after(ZERO, resume::acquireUninterruptibly);
        try {
            lose.accept(lock);
            assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
            assertThatThrownBy(lock::close).isInstanceOf(TicketingException.class);
            assertThat(calls).containsExactly("lost", "ended");
        } finally {
            resume.release();
        }
    }

    @Test
    void deniedRenewalsLeaveTheThreadsToOtherKeys() throws Exception {
        assertAllKeysGetTurns("denied");
    }

    @Test
    void otherRejectedRenewalsLeaveTheThreadsToOtherKeys() throws Exception {
        assertAllKeysGetTurns("bad_request");
    }

    private void assertAllKeysGetTurns(String rejection) throws Exception {
        hold(client(key -> () -> reject(rejection)), 2 * Renewals.USUAL_THREADS);
        renewAll();
        Server.await(() -> renewed.size() == held.size());
        renewed.clear();
        Server.await(() -> renewed.size() == held.size());
        assertThat(held).allMatch(Lock::isHeld);
    }

    @Test
    void slowListenersDelayNeitherRenewalsNorEachOther() throws Exception {
        hold(client(key -> () -> reject("not_current")), 2 * Renewals.USUAL_THREADS);
        var signalled = new CountDownLatch(held.size());
        held.forEach(lock -> lock.onLost(() -> {
            signalled.countDown();
            Server.await(() -> signalled.getCount() == 0);
        }));
        renewAll();
        assertThat(signalled.await(Server.TIMEOUT.toSeconds() / 2, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void leaseThatEndsFirstIsRenewedFirst() {
        var renewals = new Renewals(() -> false);
        var answers = new Semaphore(0);
        for (int i = 0; i < Renewals.USUAL_THREADS; i++) {
            renewals.add(Deadline.now(), () -> {
                answers.acquire();
                return ZERO;
            });
        }
        Server.await(() -> answers.getQueueLength() == Renewals.USUAL_THREADS);
        List<Integer> order = new CopyOnWriteArrayList<>();
        for (int hours : List.of(2, 3, 1)) {
            renewals.add(Deadline.after(ofHours(hours)), () -> {
                order.add(hours);
                return ZERO;
            });
        }

        answers.release();
        Server.await(() -> order.size() == 3);
        answers.release(Renewals.USUAL_THREADS);
        assertThat(order).containsExactly(1, 2, 3);
    }

    @Test
    void slowServerGetsMoreRenewalsAtOnceUpToALimit() {
        for (boolean isStarved : List.of(false, true)) {
            assertRenewsAtOnce(Renewals.MAX_THREADS, isStarved, ofSeconds(2));
        }
    }

    @Test
    void starvedProcessAddsNoThreadsWhileAnyAnswerIsFast() {
        assertRenewsAtOnce(Renewals.USUAL_THREADS, true, ofMillis(5));
        assertRenewsAtOnce(Renewals.MAX_THREADS, false, ofMillis(5));
    }

    /** One of the first answers takes the given time, and the others two seconds. Later renewals get no answer. */
    private static void assertRenewsAtOnce(int expected, boolean isStarved, Duration fastest) {
        var renewals = new Renewals(() -> isStarved);
        var answers = new Semaphore(0);
        synchronized (renewals) { // all are due at once
            for (int i = 0; i < Renewals.USUAL_THREADS; i++) {
                Duration time = i == 0 ? fastest : ofSeconds(2);
                renewals.add(Deadline.now(), () -> time);
            }
            for (int i = 0; i < 2 * Renewals.MAX_THREADS; i++) {
                renewals.add(Deadline.after(ofHours(1)), () -> {
                    answers.acquire();
                    return ZERO;
                });
            }
        }
        try {
            Server.await(() -> answers.getQueueLength() >= expected);
            LockSupport.parkNanos(ofMillis(50).toNanos());
            assertThat(answers.getQueueLength()).isEqualTo(expected);
        } finally {
            answers.release(2 * Renewals.MAX_THREADS);
        }
    }
}
