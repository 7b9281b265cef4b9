package io.ticketing;

import static io.ticketing.Checks.fails;
import static io.ticketing.Endpoint.RENEW_BATCH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Scope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One renewer keeps all locks of a client, with batches where it can. */
@Timeout(120)
class RenewalsTest {
    private static final Duration LONG_LEASE = ofSeconds(240);

    private final FakeServer server = new FakeServer();
    private final Node node = new Node(server);
    private final Locks locks = Locks.builder().build(List.of(node));
    private final CountDownLatch thaw = new CountDownLatch(1);
    private final List<Lock> held = new ArrayList<>();

    @AfterEach
    void stop() {
        thaw.countDown();
        held.forEach(lock -> lock.hold.abandon());
    }

    private Lock hold(Locks client, String key) throws InterruptedException {
        Lock lock = client.request(key).lease(LONG_LEASE).hold().handOff();
        held.add(lock);
        return lock;
    }

    private void hold(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            hold(locks, "k" + i);
        }
    }

    private static void whileTimerStandsStill(Executable action) throws Throwable {
        var resume = new Semaphore(0);
        Timer.after(ZERO, resume::acquireUninterruptibly);
        try {
            Server.await(resume::hasQueuedThreads);
            action.execute();
        } finally {
            resume.release();
        }
    }

    /** Makes all renewals due at once, and returns a moment before that. */
    private Deadline renewAll() throws Throwable {
        Deadline before = Deadline.now();
        whileTimerStandsStill(() -> held.forEach(lock -> lock.extend(ofHours(1))));
        return before;
    }

    /** Waits until each lock has been renewed since a moment, or has ended. */
    private void awaitRenewals(Deadline since) {
        Server.await(() -> held.stream().noneMatch(lock -> lock.hold.grant(lock.key()).lease.awaits(since)));
    }

    private void assertAllAreRenewed() throws Throwable {
        awaitRenewals(renewAll());
        assertThat(held).allMatch(Lock::isHeld);
    }

    /** Makes the node answer only when the test lets it. */
    private Answer passAfterThaw(Node.Request request) throws Exception {
        thaw.await();
        return request.pass().call();
    }

    @ParameterizedTest
    @CsvSource({"2,1", "1000,1", "1002,2"})
    void requestsDontGrowWithTheLocksUpToTheLimit(int count, int requests) throws Throwable {
        hold(count);
        locks.transport.noteLateness(Server.TIMEOUT); // a busy machine then causes no resend
        assertAllAreRenewed();
        assertThat(node.got(RENEW_BATCH)).hasSize(requests);
        assertThat(node.got("renew")).isEmpty();
    }

    @Test
    void loneRenewalIsNoBatch() throws Throwable {
        hold(1);
        assertAllAreRenewed();
        assertThat(node.got(RENEW_BATCH)).isEmpty();
    }

    @Test
    void batchesHaveEachLocksTraceAndAreSplitByTheirSize() throws Throwable {
        TraceState state = TraceState.builder().put("a", "x".repeat(250)).put("b", "y".repeat(250)).build();
        String trace = "0af7651916cd43dd8448eb211c80319c";
        Scope scope = Span.wrap(SpanContext.create(trace, "b7ad6b7169203331", TraceFlags.getSampled(), state))
                .makeCurrent();
        try (scope) {
            hold(Batch.MAX_ENTRIES);
        }
        assertAllAreRenewed();
        assertThat(node.got(RENEW_BATCH)).hasSizeGreaterThan(1)
                .allMatch(batch -> batch.json().getBytes(UTF_8).length <= Batch.MAX_BYTES);
        assertThat(node.got(RENEW_BATCH).get(0).entries().get(0).toString())
                .contains("\"lease\":\"240000ms\"", "\"source\":", "\"traceparent\":\"00-" + trace, "\"tracestate\":");
    }

    @Test
    void realServerDecidesEachLockOfABatch() throws Throwable {
        Proxy proxy = new Proxy();
        try {
            Locks client = Locks.builder().urls(proxy.url()).build();
            Lock kept = hold(client, UUID.randomUUID().toString());
            Lock taken = hold(client, UUID.randomUUID().toString());
            Server.forceRelease(taken.key());
            awaitRenewals(renewAll());
            assertThat(proxy.sent("renew").get(0).getAsJsonArray("locks")).hasSize(2);
            assertThat(fails("lost", taken::close)).hasMessageContaining("the server has ended the lock");
            kept.close();
        } finally {
            proxy.stop();
        }
    }

    @Test
    void onlyTheLocksThatFailedAreSentAgain() throws Throwable {
        node.faults.put(RENEW_BATCH, request -> request.respond(200,
                "{\"results\": [{\"valid_ms\": 240000}, {\"code\": \"not_current\"}, {\"code\": \"no_leader\"}]}"));
        hold(3);
        locks.transport.noteLateness(Server.TIMEOUT);
        awaitRenewals(renewAll());
        assertThat(held).extracting(Lock::isHeld).containsExactly(true, false, true);
        assertThat(node.got("renew")).flatMap(Node.Request::keys).containsOnly("k2");
    }

    /** Returns the sizes of the batches so far. */
    private List<Integer> batchSizes() {
        return node.got(RENEW_BATCH).stream().map(batch -> batch.keys().size()).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            400 | {"code": "invalid"}
            403 | <html>
            200 | {"results": [{"valid_ms": 240000}]}
            500 | <html>
            """)
    void locksGoInSmallRequestsIfOnlyLargeOnesFail(int status, String body) throws Throwable {
        node.faults.put(RENEW_BATCH,
                request -> request.keys().size() > 16 ? request.respond(status, body) : request.pass().call());
        hold(200);
        locks.transport.noteLateness(Server.TIMEOUT);
        assertAllAreRenewed();
        assertThat(batchSizes()).startsWith(200, 200).contains(4, 16);
        assertThat(node.got("renew").get(0).keys()).as("the most urgent").containsExactly("k0");

        node.faults.clear();
        node.forgetRequests();
        assertAllAreRenewed();
        assertThat(batchSizes()).as("batches are still on").anyMatch(size -> size > 16);
    }

    @Test
    void batchThatIsTooLargeIsHalvedWithOneWarning() throws Throwable {
        Checks.recordLog();
        String warning = node + ": status 413";
        node.faults.put(RENEW_BATCH,
                request -> request.keys().size() > 30 ? request.respond(413, "<html>") : request.pass().call());
        hold(100);
        locks.transport.noteLateness(Server.TIMEOUT);
        assertAllAreRenewed();
        assertThat(batchSizes()).startsWith(100, 50).containsOnly(100, 50, 25);

        node.forgetRequests();
        assertAllAreRenewed();
        assertThat(batchSizes()).containsOnly(25);
        Server.await(() -> !Checks.logged(warning).isEmpty());
        assertThat(Checks.logged(warning)).singleElement().asString().contains("smaller requests");
    }

    @Test
    void electionCausesNoSmallRequests() throws Throwable {
        node.faults.put(RENEW_BATCH,
                request -> node.got(RENEW_BATCH).size() < 5 ? Node.lackLeader(request) : request.pass().call());
        hold(20);
        locks.transport.noteLateness(Server.TIMEOUT);
        assertAllAreRenewed();
        assertThat(batchSizes()).containsOnly(20);
        assertThat(node.got("renew")).isEmpty();
    }

    @Test
    void smallRequestsBeginWhenABatchHasHadNoAnswerForAFifthOfItsLease() throws Throwable {
        node.faults.put(RENEW_BATCH, Node::freeze);
        held.add(locks.request("a").lease(LONG_LEASE).hold());
        held.add(locks.request("b").lease(LONG_LEASE.minusSeconds(40)).hold());
        locks.transport.noteLateness(Server.TIMEOUT);
        Deadline began = renewAll();
        Server.await(() -> !node.got(RENEW_BATCH).isEmpty());
        Lease lease = held.get(0).hold.grant("a").lease;
        assertThat(lease.untilRequest()).isBetween(ofSeconds(30), ofSeconds(40));

        lease.planSmallRequests(Deadline.now());
        locks.keeper.checkWithin(ZERO);
        Server.await(() -> !lease.awaits(began));
    }

    @Test
    void batchHasThreeCopiesAtMostAndTheOldestStillCounts() throws Throwable {
        var open = new AtomicInteger();
        node.faults.put(RENEW_BATCH, request -> {
            open.incrementAndGet();
            try {
                return request == node.got(RENEW_BATCH).get(0) ? passAfterThaw(request) : Node.freeze(request);
            } finally {
                open.decrementAndGet();
            }
        });
        node.patience = ofMillis(10);
        hold(2);
        Deadline began = renewAll();
        Server.await(() -> node.got(RENEW_BATCH).size() > Renewer.MAX_COPIES + 1);
        Server.await(() -> open.get() <= Renewer.MAX_COPIES);
        thaw.countDown();
        awaitRenewals(began);
    }

    @Test
    void oldAndNewNodesBehindOneBalancerCostNoLock() throws Throwable {
        hold(20);
        assertAllAreRenewed();
        node.faults.put(RENEW_BATCH, request -> request.reject(400, "invalid"));
        assertAllAreRenewed();
        node.faults.clear();
        assertAllAreRenewed();
    }

    @Test
    void eachAnsweredSmallRequestAllowsOneMoreAtOnce() throws Throwable {
        var answers = new Semaphore(2);
        node.onRenewal(request -> {
            if (request.keys().size() > 16) {
                return request.respond(500, "<html>");
            }
            answers.acquire();
            return request.pass().call();
        });
        hold(200);
        locks.transport.noteLateness(Server.TIMEOUT);
        Deadline began = renewAll();
        LongSupplier small = () -> node.got("renew").size() + batchSizes().stream().filter(size -> size <= 16).count();
        Server.await(() -> small.getAsLong() >= 2 + 3);
        assertThat(small.getAsLong()).isEqualTo(2 + 3);
        answers.release(held.size());
        awaitRenewals(began);
    }

    @Test
    void overdueBatchIsResentWithoutEndedLocksAndItsAnswerStillCounts() throws Throwable {
        node.onRenewal(request -> request == node.got(RENEW_BATCH).get(0) ? passAfterThaw(request)
                : Node.freeze(request));
        hold(5);
        Deadline began = renewAll();
        Server.await(() -> !node.got(RENEW_BATCH).isEmpty());
        held.remove(4).close();
        Deadline closed = Deadline.now();
        Server.await(() -> node.got(RENEW_BATCH).stream().anyMatch(batch -> !batch.keys().contains("k4")));

        thaw.countDown();
        awaitRenewals(began);
        assertThat(held).allMatch(Lock::isHeld)
                .allMatch(lock -> lock.hold.grant(lock.key()).lease.end().isBefore(closed.plus(LONG_LEASE)));
    }

    @Test
    void lateTimerHoldsABurstBackButASlowServerDoesNot() throws Throwable {
        node.onRenewal(Node::freeze);
        hold(1);
        locks.transport.noteLateness(Server.TIMEOUT);
        whileTimerStandsStill(() -> {
            held.get(0).extend(ofHours(1));
            Server.await(locks.keeper::isLate);
        });
        Server.await(() -> !node.got("renew").isEmpty() && !locks.keeper.isLate());
    }

    @Test
    void renewalsDontWaitForTheScoutWhileAllIsWell() throws Throwable {
        hold(2);
        locks.transport.noteLateness(Server.TIMEOUT);
        assertAllAreRenewed();
        synchronized (locks.transport.scout) {
            assertAllAreRenewed();
        }
    }

    @Test
    void lossIsSignalledWhileTheRenewalHangs() throws Exception {
        node.onRenewal(Node::freeze);
        var lost = new CountDownLatch(1);
        locks.request("short").lease(ofSeconds(2)).hold().onLost(lost::countDown);
        assertThat(lost.await(Server.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void closeRightAfterALossStillCallsTheListeners() throws Throwable {
        Lock lock = hold(locks, "k");
        List<String> calls = new CopyOnWriteArrayList<>();
        lock.onLost(() -> calls.add("lost"));
        lock.onEnd(() -> calls.add("ended"));
        whileTimerStandsStill(() -> {
            lock.extend(ofMillis(1));
            assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
            assertThatThrownBy(lock::close).isInstanceOf(TicketingException.class);
            assertThat(calls).containsExactly("lost", "ended");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"denied", "bad_request", "unknown"})
    void keysThatKeepFailingLeaveTurnsToTheOthers(String code) throws Throwable {
        node.faults.put(RENEW_BATCH, request -> request.reject(400, "invalid"));
        node.faults.put("renew", request -> request.keys().contains("k0") ? request.reject(409, code)
                : request.pass().call());
        hold(100);
        Deadline began = renewAll();
        Lock failing = held.remove(0);
        awaitRenewals(began);
        Server.await(() -> node.got("renew").stream().filter(each -> each.keys().contains("k0")).count() > 1);
        assertThat(failing.isHeld()).isTrue();
        failing.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7})
    void keyThatAProxyRejectsKeepsNoOtherFromItsRenewal(int place) throws Throwable {
        node.onRenewal(request -> request.keys().contains("k" + place) ? request.reject(403, "denied")
                : request.pass().call());
        hold(10);
        Deadline began = renewAll();
        Lock rejected = held.remove(place);
        awaitRenewals(began);
        rejected.close();
    }

    @Test
    void refusalWithoutResultsEndsNoLockOfABatch() throws Throwable {
        node.faults.put(RENEW_BATCH, request -> request.reject(409, "not_current"));
        hold(3);
        awaitRenewals(renewAll());
        assertThat(held).allMatch(Lock::isHeld);
    }

    @Test
    void slowListenersDelayNeitherRenewalsNorEachOther() throws Throwable {
        hold(20);
        var signalled = new CountDownLatch(held.size());
        for (Lock lock : held) {
            server.evict(lock.key());
            lock.onLost(() -> {
                signalled.countDown();
                Server.await(() -> thaw.getCount() == 0);
            });
        }
        renewAll();
        assertThat(signalled.await(Server.TIMEOUT.toSeconds() / 2, TimeUnit.SECONDS)).isTrue();

        Lock other = hold(locks, "other");
        Deadline began = Deadline.now();
        other.extend(ofHours(1));
        awaitRenewals(began);
        assertThat(other.isHeld()).isTrue();
    }

    @Test
    void lockIsRenewedWhileTheListenerOfItsStopBlocks() throws Throwable {
        node.onRenewal(request -> request.respond(200, "{\"valid_ms\": 240000, \"stop\": true}"));
        Lock lock = hold(locks, "k");
        var signalled = new CountDownLatch(1);
        lock.onLost(() -> {
            signalled.countDown();
            Server.await(() -> thaw.getCount() == 0);
        });
        awaitRenewals(renewAll());
        signalled.await();

        Deadline began = Deadline.now();
        lock.hold.grant("k").lease.renewNow();
        locks.keeper.checkWithin(ZERO);
        awaitRenewals(began);
    }

    @Test
    void acquiresCannotTakeTheRenewalsConnectionUntilTheLastLockIsGone() throws Throwable {
        try (Balancer balancer = new Balancer()) {
            Locks client = Locks.builder().urls(balancer.url()).build();
            client.transport.noteLateness(Server.TIMEOUT);
            Lock lock = hold(client, UUID.randomUUID().toString());
            assertAllAreRenewed();
            lock.close();
            assertThat(balancer.accepted).as("a lock alone needs one connection").hasValue(1);

            held.clear();
            hold(client, UUID.randomUUID().toString());
            assertAllAreRenewed();
            client.request(UUID.randomUUID().toString()).run(Lock::check);
            assertThat(balancer.accepted).hasValue(2);
        }
    }

    @Test
    void releaseSaysWhyTheLockWasLost() throws Exception {
        Lock limited = locks.request("limited").maximum(ofMillis(50)).hold();
        Lock evicted = hold(locks, "evicted");
        server.evict("evicted");
        evicted.extend(ofHours(1));
        for (Lock lock : List.of(limited, evicted)) {
            assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
            fails("lost", lock::close);
        }
        assertThat(releaseHeaders("limited")).containsEntry("Ticketing-Loss", "maximum")
                .containsEntry("Ticketing-Loss-Ms", "50");
        assertThat(releaseHeaders("evicted")).containsKey("Ticketing-Gave-Up").doesNotContainKey("Ticketing-Loss");
    }

    @Test
    void applicationThatNoticesTheLossFirstStillReportsTheStall() throws Throwable {
        whileTimerStandsStill(() -> {
            Lock lock = locks.request("k").lease(ofSeconds(2)).hold();
            assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
            fails("lost", lock::close);
        });
        assertThat(releaseHeaders("k")).containsEntry("Ticketing-Loss", "stalled");
    }

    @Test
    @Tag("timing")
    void maximumThatEndsBeforeTheLeaseIsTheCauseEvenAfterAStall() throws Throwable {
        whileTimerStandsStill(() -> {
            Lock lock = locks.request("k").lease(ofSeconds(2)).maximum(ofMillis(50)).hold();
            Server.await(() -> lock.hold.grant("k").lease.usable().isZero());
            fails("lost", lock::close);
        });
        assertThat(releaseHeaders("k")).containsEntry("Ticketing-Loss", "maximum");
    }

    private Map<String, String> releaseHeaders(String key) {
        Map<String, String> headers = new HashMap<>();
        Stream<Node.Request> releases = node.got("release").stream().filter(each -> each.keys().contains(key));
        releases.forEach(release -> release.diagnosis().forEachHeader(headers::put));
        return headers;
    }
}
