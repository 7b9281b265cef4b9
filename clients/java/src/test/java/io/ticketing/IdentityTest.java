package io.ticketing;

import static io.ticketing.Checks.fails;
import static io.ticketing.ChoiceTest.identity;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.ticketing.shedlock.TicketingLockProvider;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which cluster a client follows. Proxies announce identities in front of one server, which ignores the header. */
@Timeout(120)
class IdentityTest {
    private static final String LOST_DATA = "the server has lost its data";
    private static final Proxy.Fault NO_LEADER = refuse(503, "{\"code\": \"no_leader\"}");
    private static final Proxy.Fault OTHER_CLUSTER = refuse(503, "{\"code\": \"other_cluster\"}");

    private final String key = UUID.randomUUID().toString();
    private final AtomicLong nanos = new AtomicLong();
    private final Proxy first = new Proxy();
    private final Proxy second = new Proxy();
    private final Locks one = Server.patient(Locks.builder().urls(first.url()).clock(nanos::get).build());
    private final Locks both = Locks.builder().urls(first.url(), second.url()).clock(nanos::get).build();

    IdentityTest() throws IOException {
        Server.url();
        Checks.recordLog();
    }

    @AfterEach
    void stop() {
        first.stop();
        second.stop();
    }

    private static Proxy.Fault refuse(int status, String body) {
        return (exchange, realStatus, realBody) -> Proxy.pass(exchange, status, body);
    }

    private static Proxy.Fault notCurrent(boolean lost) {
        return refuse(410, "{\"code\": \"not_current\", \"known_ms\": 0, \"lost\": " + lost + "}");
    }

    private static void become(Proxy node, String name) {
        node.always.clear();
        node.identity = identity(name);
    }

    private static void loseLeader(Proxy node) {
        List.of("ready", "acquire", "renew", "release").forEach(operation -> node.always.put(operation, NO_LEADER));
    }

    /**
     * Delays the probes of a node. A round waits for the others as long as its first answer took, so it gets its
     * longest wait. A probe that misses a round doesn't count, and on a busy machine the shortest wait is too short.
     */
    private static void answerProbesSlowly(Proxy node) {
        node.always.put("ready", (exchange, status, body) -> {
            LockSupport.parkNanos(Scout.MAX_STRAGGLE.toNanos());
            Proxy.pass(exchange, status, body);
        });
    }

    /**
     * Waits until a client has both answers, and advances its clock until the conflict is lasting. On a busy machine,
     * one answer can be too late for the first round.
     */
    static void awaitRefusal(Locks locks, AtomicLong nanos) {
        Server.await(() -> {
            nanos.addAndGet(Choice.CONFLICT_TIME.toNanos());
            return routeOfAcquire(locks).code().equals("not_cluster");
        });
    }

    private static Route routeOfAcquire(Locks locks) {
        try {
            return locks.transport.scout.route("acquire", Server.TIMEOUT);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    @Tag("timing")
    void twoClustersAreRefusedUntilOnlyOneServes() throws Exception {
        become(first, "A1");
        become(second, "B1");
        answerProbesSlowly(first);
        answerProbesSlowly(second);
        awaitRefusal(both, nanos);
        assertThat(fails("not_cluster", () -> both.hold(key))).hasMessageContainingAll(first.url(), second.url());
        fails("not_cluster", both.observe(key)::next);
        var job = new LockConfiguration(Instant.now(), key, ofHours(1), ZERO);
        assertThat(assertThrows(LockException.class, () -> new TicketingLockProvider(both).lock(job)))
                .hasMessageContaining("different clusters");
        assertThat(first.sent("acquire")).isEmpty();
        assertThat(second.sent("acquire")).isEmpty();

        loseLeader(both.transport.scout.followed().equals(second.identity) ? first : second);
        Server.await(() -> !isRefused());
        both.hold(key).close();
    }

    private boolean isRefused() {
        return routeOfAcquire(both).isRefused();
    }

    @Test
    @Tag("timing")
    void clientWithAClusterWaitsForTheEndOfAConflictButNotBeyondItsOwnWait() throws Exception {
        become(first, "A1");
        loseLeader(second);
        both.hold(key).close();
        become(second, "B1");
        answerProbesSlowly(first);
        both.transport.scout.lose(second.url());
        Server.await(() -> routeOfAcquire(both).isConflict());
        assertThat(fails("not_cluster", () -> both.request(key).tryHold(ofMillis(100))))
                .hasMessageContaining("different clusters");

        int asked = second.probes.size();
        FutureTask<Boolean> waiter = new FutureTask<>(() -> both.request(key).tryRun(Server.TIMEOUT, Lock::check));
        new Thread(waiter).start();
        Server.await(() -> second.probes.size() > asked + 2);
        assertThat(waiter).isNotDone();
        loseLeader(second);
        assertThat(waiter.get()).isTrue();
        assertThat(second.sent("acquire")).isEmpty();
    }

    @Test
    @Tag("timing")
    void holderKeepsItsLockAcrossAMove() throws Exception {
        become(first, "A1");
        loseLeader(second);
        try (Lock lock = both.request(key).lease(ofSeconds(60)).hold()) {
            become(second, "A1-moved");
            first.once.put("renew", NO_LEADER); // then the old node serves again
            lock.extend(ofHours(1)); // renews at once
            Server.await(() -> !second.sent("renew").isEmpty());
            lock.check();
        }
        both.hold(key).close();
        assertThat(second.sent("acquire")).isNotEmpty();
        assertThat(first.sent("release")).isEmpty();
    }

    @Test
    @Tag("timing")
    void steadyPathAsksNobodyAndProbesHaveNoToken() throws Exception {
        List<String> required = new CopyOnWriteArrayList<>();
        become(first, "A1");
        become(second, "A2");
        Server.await(() -> !isRefused() && both.transport.scout.followed().equals(second.identity));
        Server.await(() -> !first.probes.isEmpty());
        second.always.put("acquire", (exchange, status, body) -> {
            required.add(exchange.getRequestHeaders().getFirst(Identity.HEADER));
            Proxy.pass(exchange, status, body);
        });
        for (int i = 0; i < 3; i++) {
            both.hold(key).close();
        }
        assertThat(required).containsOnly(second.identity.toString());
        assertThat(first.sent("acquire")).isEmpty();
        assertThat(second.probes).singleElement().matches(headers -> !headers.containsKey("Authorization"));
    }

    @Test
    @Tag("timing")
    void holderStaysWithItsClusterWhenASecondOneAppears() throws Exception {
        become(first, "A1");
        loseLeader(second);
        try (Lock lock = both.request(key).lease(ofSeconds(60)).hold()) {
            become(second, "B1");
            both.transport.scout.lose(second.url());
            awaitRefusal(both, nanos);
            lock.extend(ofHours(1)); // renews at once
            Server.await(() -> !first.sent("renew").isEmpty());
        }
        assertThat(first.sent("release")).isNotEmpty();
        assertThat(second.sent("renew")).isEmpty();
        assertThat(second.sent("release")).isEmpty();
    }

    @Test
    @Tag("timing")
    void silentAddressIsNotAwaitedButItsLateAnswerCounts() throws Exception {
        Semaphore thaw = new Semaphore(0);
        become(first, "B1");
        become(second, "A1");
        first.always.put("ready", (exchange, status, body) -> {
            thaw.acquireUninterruptibly();
            Proxy.pass(exchange, status, body);
        });
        both.hold(key).close();
        thaw.release();
        awaitRefusal(both, nanos);
        fails("not_cluster", () -> both.hold(key)); // although it is late again
        thaw.release(100);
        assertThat(first.sent("acquire")).isEmpty();
    }

    @Test
    @Tag("timing")
    void silentAddressDoesNotHideTheEndOfAnElection() throws Exception {
        first.always.put("ready", Proxy::stall);
        second.once.put("ready", NO_LEADER);
        Server.await(() -> {
            both.transport.scout.lose(first.url());
            return !isRefused() && second.probes.size() > 1;
        });
        both.hold(key).close();
        assertThat(first.sent("acquire")).isEmpty();
    }

    @Test
    void interruptEndsARound() throws Exception {
        first.always.put("ready", Proxy::stall);
        second.always.put("ready", Proxy::stall);
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, () -> both.hold(key));
        assertThat(first.sent("acquire")).isEmpty();
    }

    @Test
    void restoreIsFollowedAtOnce() throws Exception {
        become(first, "A1");
        one.hold(key).close();
        become(first, "A-last");
        one.hold(key).close();
        assertThat(first.probes).isEmpty();
        Server.await(() -> !Checks.logged("following the identity " + first.identity).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"B1", "A1", "none"})
    void oneAddressWithAnotherIdentityIsUsedAfter250Seconds(String other) throws Exception {
        become(first, "A2");
        one.hold(key).close();
        become(first, other);
        Future<Boolean> waiter = Transport.THREADS.submit(() -> one.request(key).run(Lock::check));
        Server.await(() -> first.probes.size() > 2 && !Checks.logged(first.url() + " has the identity").isEmpty());
        Server.await(() -> !first.sent("cancel").isEmpty() && Server.holders(key).isEmpty());
        assertThat(waiter).isNotDone();

        nanos.addAndGet(Choice.SWITCH_AFTER.toNanos());
        assertThat(waiter.get()).isTrue();
    }

    @Test
    void claimThatWasTakenBackIsNotUsedAgain() throws Exception {
        become(first, "A1");
        one.hold(key).close();
        first.once.put("acquire", (exchange, status, body) -> {
            exchange.getResponseHeaders().remove(Identity.HEADER); // as from a server in memory
            Proxy.pass(exchange, status, body);
        });
        one.hold(key).close();
        Server.await(() -> !first.sent("cancel").isEmpty());
        var cancelled = first.sent("cancel").get(0).get("claim");
        assertThat(first.sent("acquire")).filteredOn(sent -> sent.get("claim").equals(cancelled)).hasSize(1);
    }

    @Test
    @Tag("timing")
    void limitedWaitSaysWhyAndForHowLong() throws Exception {
        become(first, "A1");
        one.hold(key).close();
        become(first, "B1");
        first.always.put("acquire", OTHER_CLUSTER);
        fails("other_cluster", one.request(key).retryTime(ZERO)::tryHold);
        nanos.addAndGet(ofSeconds(50).toNanos());
        int sent = first.sent("acquire").size();
        assertThat(fails("other_cluster", () -> one.request(key).tryHold(ofMillis(200))))
                .hasMessageContainingAll(LOST_DATA, "uses it in 200 s");
        assertThat(first.sent("acquire")).hasSize(sent);
    }

    /** Lets a client use A1, and idle for a day. Then the node belongs to an old B1. */
    private void replaceWhileIdle(Locks locks, Proxy node) throws Exception {
        become(node, "A1");
        locks.hold(key).close();
        nanos.addAndGet(ofHours(24).toNanos());
        become(node, "B1");
        node.ageMillis = ofHours(12).toMillis();
        node.once.put("acquire", OTHER_CLUSTER);
    }

    @Test
    @Tag("timing")
    void rebuildOfLongAgoCostsNoRunEvenWithoutRetries() throws Exception {
        replaceWhileIdle(one, first);
        one.request(key).retryTime(ZERO).tryHold().orElseThrow().close();
    }

    @Test
    @Tag("timing")
    void oneWrongAddressDoesNotWinDuringAnElection() throws Exception {
        loseLeader(second);
        replaceWhileIdle(both, first);
        fails("other_cluster", both.request(key).retryTime(ZERO)::tryHold);
    }

    @Test
    @Tag("timing")
    void shedLockNamesARecentRebuildAsTheCause() throws Exception {
        become(first, "A1");
        one.hold(key).close();
        nanos.addAndGet(ofHours(24).toNanos());
        become(first, "B1");
        first.ageMillis = ofSeconds(50).toMillis();
        first.always.put("acquire", OTHER_CLUSTER);
        var job = new LockConfiguration(Instant.now(), key, ofHours(1), ofSeconds(8));
        assertThat(assertThrows(LockException.class, () -> new TicketingLockProvider(one).lock(job)))
                .hasMessageContaining("other_cluster").hasMessageNotContaining("no answer");

        LockRequest request = one.request(key).startBy(Instant.now().plusSeconds(3));
        TicketingException late = fails("too_late", request::hold);
        assertThat(late).hasMessageContaining(identity("B1").toString());
        assertThat(late.getCause()).hasMessageContaining(identity("B1").toString());
    }

    @Test
    void loadBalancerWithAStrayNodeStillWorks() throws Exception {
        become(first, "A1");
        one.hold(key).close();
        first.once.put("acquire", (exchange, status, body) -> {
            exchange.getResponseHeaders().set(Identity.HEADER, identity("B1").toString());
            OTHER_CLUSTER.answer(exchange, status, body);
        });
        one.hold(key).close();
    }

    @ParameterizedTest
    @CsvSource({"renew,A1,true", "renew,B1,true", "renew,none,false", "release,A1,true", "release,none,false"})
    void holderLearnsThatTheServerHasLostItsData(String operation, String name, boolean lost) throws Exception {
        become(first, "A1");
        Lock lock = one.hold(key);
        become(first, name);
        first.always.put(operation, notCurrent(lost));
        if (operation.equals("renew")) {
            lock.extend(ofHours(1)); // renews at once
            assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
        }
        assertThat(fails("lost", lock::close)).hasMessageContaining(LOST_DATA);
    }

    @Test
    @Tag("timing")
    void holderAsksAStrangerIfItsClusterIsGone() throws Exception {
        become(first, "A1");
        loseLeader(second);
        Lock lock = both.hold(key);
        loseLeader(first);
        become(second, "B1");
        second.always.put("release", notCurrent(true));
        assertThat(fails("lost", lock::close)).hasMessageContaining(LOST_DATA);
    }

    @ParameterizedTest
    @ValueSource(strings = {"A1", "none"})
    void anotherIdentityNeverProlongsALock(String other) throws Exception {
        become(first, "A2");
        Lock lock = one.request(key).lease(ofSeconds(3)).hold();
        become(first, other);
        assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
        if (other.equals("A1")) { // an earlier life gets nothing once it is known
            assertThat(first.sent("renew")).hasSizeLessThan(3);
        }
        become(first, "A2");
        assertThat(fails("lost", lock::close)).hasMessageContaining("not renewed in time");
    }
}
