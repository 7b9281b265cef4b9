package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client sends its requests to the leader. Proxies in front of one server play the nodes. */
@Timeout(120)
@Tag("timing")
class LeaderTest {
    private static final int HOLDS = 5;
    private static final Proxy.Fault FORWARD = (exchange, status, body) -> {
        exchange.getResponseHeaders().set("Ticketing-Forwarded", "true");
        Proxy.pass(exchange, status, body);
    };
    private static final Proxy.Fault NO_LEADER =
            (exchange, status, body) -> Proxy.pass(exchange, 503, "{\"code\": \"no_leader\"}");

    private final AtomicLong nanos = new AtomicLong();
    private final Proxy first = new Proxy();
    private final Proxy second = new Proxy();
    private final Proxy third = new Proxy();
    private final List<Proxy> nodes = List.of(first, second, third);
    private final Locks locks = Locks.builder().urls(first.url(), second.url(), third.url()).clock(nanos::get).build();

    LeaderTest() throws IOException {
        Server.url();
    }

    @AfterEach
    void stop() {
        nodes.forEach(Proxy::stop);
    }

    private static void answer(Proxy node, Proxy.Fault fault) {
        List.of("acquire", "release").forEach(operation -> node.always.put(operation, fault));
    }

    private void elect(Proxy leader) {
        nodes.forEach(node -> answer(node, node == leader ? Proxy::pass : FORWARD));
    }

    /** Acquires and releases some locks, and returns how many of these requests a node got. */
    private static int requestsAt(Proxy node, Locks client) {
        node.sent("acquire").clear();
        node.sent("release").clear();
        try {
            for (int i = 0; i < HOLDS; i++) {
                client.hold(UUID.randomUUID().toString()).close();
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return node.sent("acquire").size() + node.sent("release").size();
    }

    private void awaitAllRequestsAt(Proxy node) {
        Server.await(() -> requestsAt(node, locks) == 2 * HOLDS);
    }

    @Test
    void requestsFollowTheLeader() {
        for (Proxy leader : List.of(third, second, first)) {
            elect(leader);
            awaitAllRequestsAt(leader);
        }
    }

    @Test
    void searchSkipsAnAddressThatHasFailedRecently() {
        elect(second);
        awaitAllRequestsAt(second);
        answer(second, NO_LEADER); // although it says that it is ready
        assertThat(requestsAt(second, locks)).isEqualTo(1);

        elect(second);
        assertThat(requestsAt(second, locks)).isZero();
        nanos.addAndGet(Rotation.AVOID_FAILED.toNanos());
        awaitAllRequestsAt(second);
    }

    @Test
    void leaderThatWasDownAtTheStartIsFoundLater() {
        elect(third);
        third.always.put("ready", NO_LEADER);
        assertThat(requestsAt(third, locks)).isZero();

        third.always.remove("ready");
        nanos.addAndGet(Scout.REFRESH.toNanos());
        awaitAllRequestsAt(third);
    }

    @Test
    void clientOfOneLoadBalancerSendsNoFurtherRequests() {
        answer(first, FORWARD);
        Locks balanced = Locks.builder().urls(first.url()).clock(nanos::get).build();
        nanos.addAndGet(Scout.REFRESH.toNanos());
        assertThat(requestsAt(first, balanced)).isGreaterThanOrEqualTo(2 * HOLDS);
        assertThat(first.probes).isEmpty();
    }
}
