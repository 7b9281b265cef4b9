package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** While no node serves, all calls of a client wait for one probe. */
@Timeout(120)
class OutageTest {
    private static final Answer SILENCE = Exchanges.silence(Attempts.FIRST_SILENCE);
    private static final List<String> OPERATIONS = List.of("ready", "acquire", "renew", "release", "cancel", "holders");

    private final FakeServer server = new FakeServer();
    private final List<Node> nodes = Stream.generate(() -> new Node(server)).limit(3).toList();
    private final Locks locks = Server.patient(Locks.builder().build(List.copyOf(nodes)));
    private final Outage outage = new Outage(() -> { });

    private void beginOutage() {
        nodes.forEach(node -> OPERATIONS.forEach(operation -> node.faults.put(operation, Node::lackLeader)));
        Server.await(() -> {
            fails("no_leader", locks.request("first").retryTime(ZERO)::tryHold);
            return locks.transport.scout.outage.isOn();
        });
        nodes.forEach(Node::forgetRequests);
    }

    private int count(String operation) {
        return nodes.stream().mapToInt(node -> node.got(operation).size()).sum();
    }

    @Test
    void waitingCallsSendNothingAndShareOnePacedProbe() throws Exception {
        Lock lock = locks.request("held").lease(ofSeconds(240)).hold();
        beginOutage();
        Deadline began = Deadline.now();
        List<Future<?>> calls = new ArrayList<>();
        for (int i = 0; i < 2 * Throttle.MAX_UNANSWERED; i++) {
            LockRequest request = locks.request("k" + i);
            calls.add(Transport.THREADS.submit(() -> request.run(Lock::check)));
        }
        calls.add(Transport.THREADS.submit(() -> locks.holders("k")));
        calls.add(Transport.THREADS.submit(() -> lock.close()));
        Server.await(() -> count("ready") >= 5 * nodes.size());

        assertThat(count("ready")).isLessThanOrEqualTo(nodes.size() * (int) (began.elapsed().toMillis() / 50 + 2));
        assertThat(Stream.of("acquire", "cancel", "holders").map(this::count)).containsOnly(0);
        assertThat(count("release")).isLessThanOrEqualTo(2); // the first attempts in the foreground and the background
        nodes.forEach(node -> node.faults.clear());
        for (Future<?> call : calls) {
            call.get();
        }
        assertThat(server.isHeld("held")).isFalse();
    }

    @Test
    @Tag("timing")
    void callThatDoesNotWaitGetsTheResultOfANewProbe() throws Exception {
        beginOutage();
        LockRequest once = locks.request("k").retryTime(ZERO);
        assertThat(fails("no_leader", once::tryHold)).hasMessageContaining(Node.class.getName());
        assertThat(count("ready")).isPositive();
        assertThat(count("acquire")).isZero();

        nodes.forEach(node -> node.faults.clear());
        assertThat(once.tryRun(Lock::check)).isTrue();
    }

    @Test
    void renewalDoesNotWaitForTheProbeAndEndsTheOutage() throws Exception {
        try (Lock lock = locks.request("held").lease(ofSeconds(240)).hold()) {
            beginOutage();
            nodes.forEach(node -> node.faults.remove("renew"));
            lock.extend(ofHours(1));
            Server.await(() -> !locks.transport.scout.outage.isOn());
            nodes.forEach(node -> node.faults.clear());
        }
    }

    @Test
    void firstAttemptOfAReleaseIsSentBecauseADrainingServerAcceptsIt() throws Exception {
        Lock lock = locks.request("held").lease(ofSeconds(240)).hold();
        beginOutage();
        nodes.forEach(node -> node.faults.remove("release"));
        lock.close(Outcome.SUCCEEDED);
        assertThat(server.outcomes("held")).containsExactly(Outcome.SUCCEEDED);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 404, 503})
    void proxyThatDoesNotRouteProbesDoesNotProlongTheOutage(int page) throws Exception {
        Proxy proxy = new Proxy();
        try {
            Locks proxied = Locks.builder().urls(proxy.url()).build();
            proxied.holders("k");
            proxy.always.put("ready", (exchange, status, body) -> Proxy.pass(exchange, page, "no route"));
            proxy.always.put("holders", (exchange, status, body) -> Proxy.pass(exchange, 502, "no backend"));
            Future<Holders> call = Transport.THREADS.submit(() -> proxied.holders("k"));
            Server.await(() -> !proxy.probes.isEmpty());
            proxy.always.remove("holders");
            assertThat(call.get().isEmpty()).isTrue();
        } finally {
            proxy.stop();
        }
    }

    @Test
    void outageNeedsAllUrlsToFailInARow() {
        List<String> all = List.of("a", "b");
        Stream.of("a", "a", "a").forEach(url -> outage.noteFailure(all, url, SILENCE, Deadline.now()));
        outage.noteAnswer();
        outage.noteFailure(all, "b", SILENCE, Deadline.now());
        assertThat(outage.isOn()).isFalse();
        outage.noteFailure(all, "a", SILENCE, Deadline.now());
        assertThat(outage.reason()).hasValue(SILENCE);
    }

    @Test
    void oneFrozenNodeBehindABalancerIsNoOutage() {
        List<String> all = List.of("a");
        Deadline together = Deadline.after(ofSeconds(-1));
        Deadline later = Deadline.after(ofHours(1));
        Stream.of(together, together, together, later).forEach(sent -> outage.noteFailure(all, "a", SILENCE, sent));
        assertThat(outage.isOn()).isFalse();
        outage.noteFailure(all, "a", SILENCE, later);
        assertThat(outage.isOn()).isTrue();
    }

    @Test
    void pauseGrowsAfterTwoSecondsUpToOne() {
        assertThat(Stream.of(ofMillis(1999), ofSeconds(5), ofHours(1)).map(Outage::longestPauseAt))
                .containsExactly(ofMillis(100), ofMillis(500), ofSeconds(1));
    }
}
