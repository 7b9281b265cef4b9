package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Scope;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Frozen nodes, dead connections, proxies and wrong ports. */
@Timeout(120)
class RoutesTest {
    private final String key = UUID.randomUUID().toString();
    private final Locks direct = Locks.builder().urls(Server.url()).build();
    private final Proxy proxy = new Proxy();
    private final Locks proxied = Server.patient(Locks.builder().urls(proxy.url()).build());

    RoutesTest() throws IOException {
        Checks.recordLog();
    }

    @AfterEach
    void stop() {
        proxy.stop();
    }

    @Test
    @Tag("timing")
    void frozenNodeBehindOneUrlFailsNoShortWait() throws Exception {
        try (Balancer balancer = new Balancer()) {
            balancer.frozen.set(1);
            Locks locks = Locks.builder().urls(balancer.url()).build();
            assertThat(locks.request(key).tryRun(ofSeconds(3), Lock::check)).isTrue();
        }
    }

    @Test
    @Tag("timing")
    void deadPooledConnectionsCostNoLock() throws Exception {
        try (Balancer balancer = new Balancer()) {
            Locks locks = Locks.builder().urls(balancer.url()).build();
            Lock lock = locks.request(key).lease(ofSeconds(6)).hold();
            Callable<Boolean> waiter = () -> locks.request(key).tryRun(ofMillis(400), Lock::check);
            Transport.THREADS.invokeAll(Collections.nCopies(16, waiter));
            assertThat(balancer.accepted).hasValueGreaterThan(4);

            balancer.failOver();
            assertThat(lock.awaitEnd(ofSeconds(6))).isFalse();
            lock.close();
        }
    }

    @Test
    void lateAnswerToAnEarlierRenewalCounts() throws Exception {
        proxy.always.put("renew", Proxy::stall);
        proxy.once.put("renew", (exchange, status, body) -> {
            Server.await(() -> proxy.sent("renew").size() > 1);
            Proxy.pass(exchange, status, body);
        });
        Locks locks = Locks.builder().urls(proxy.url()).build();
        try (Lock lock = locks.request(key).lease(ofSeconds(60)).maximum(ofSeconds(30)).releaseAtMaximum().hold()) {
            lock.extend(ofHours(1)); // renews at once, for the whole lease
            Server.await(() -> lock.remaining().compareTo(ofSeconds(33)) > 0);
        }
    }

    @Test
    void releaseThatAProxyRepeatsIsNoLoss() throws Exception {
        proxy.always.put("release", (exchange, status, body) -> {
            var repeat = Server.post("release", proxy.sent("release").get(0).toString());
            Proxy.pass(exchange, repeat.statusCode(), repeat.body());
        });
        assertThat(proxied.request(key).run(Lock::check)).isTrue();
    }

    @Test
    void forcedReleaseIsALossEvenIfAnAnswerIsMissing() throws Exception {
        Lock lock = proxied.hold(key);
        Server.forceRelease(key);
        proxy.once.put("release", Proxy::swallow);
        fails("lost", lock::close);
    }

    @Test
    void supersededAttemptIsRepeated() throws Exception {
        proxy.once.put("acquire", (exchange, status, body) -> Proxy.pass(exchange, 410, "{\"code\":\"superseded\"}"));
        assertThat(proxied.request(key).tryRun(Lock::check)).isTrue();
        assertThat(proxy.sent("acquire")).extracting(request -> request.get("claim")).hasSizeGreaterThan(1)
                .containsOnly(proxy.sent("acquire").get(0).get("claim"));
    }

    @ParameterizedTest
    @CsvSource({"409,''", "409,{}", "200,{}", "200,<html>", "502,[]", "500,{\"code\":\"ok\"}", "504,{\"code\":504}"})
    void foreignAnswerNamesTheNodeAndVoidsTheMinimum(int status, String body) throws Exception {
        proxy.always.put("acquire", (exchange, realStatus, realBody) -> Proxy.pass(exchange, status, body));
        LockRequest request = proxied.request(key).minimum(ofHours(1)).retryTime(ZERO);
        assertThat(fails("unknown", request::tryHold)).hasMessageContaining(proxy.url());
        direct.hold(key).close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"TEST_ADDR", "TEST_CONSOLE"})
    void wrongPortFailsAtOnceWithoutACancel(String variable) {
        Locks locks = Server.patient(Locks.builder().urls(System.getenv(variable)).build());
        assertThat(fails("unreachable", () -> locks.hold(key))).hasMessageContaining("http.listen");
        assertThat(Checks.logged(key)).isEmpty();
    }

    @Test
    void proxyThatHasWorkedCanLoseItsRouteForAWhile() throws Exception {
        proxied.hold(key).close();
        proxy.once.put("acquire", (exchange, status, body) -> Proxy.pass(exchange, 404, "no route"));
        assertThat(proxied.request(key).run(Lock::check)).isTrue();
    }

    @Test
    void pollCanBeSet() throws Exception {
        try (Lock blocker = direct.hold(key)) {
            Locks locks = Locks.builder().urls(proxy.url()).poll(ofMillis(100)).retryTime(Server.TIMEOUT).build();
            assertThat(locks.request(blocker.key()).tryHold(ofMillis(300))).isEmpty();
        }
        assertThat(proxy.sent("acquire")).extracting(request -> request.get("poll").getAsString())
                .containsOnly("100ms");
    }

    @Test
    void manyWaitersGetTheKeyOneAtATime() throws Exception {
        AtomicInteger inside = new AtomicInteger();
        Callable<Integer> waiter = () -> direct.request(key).call(lock -> {
            inside.incrementAndGet();
            Thread.yield();
            return inside.getAndDecrement();
        });
        for (var result : Transport.THREADS.invokeAll(Collections.nCopies(100, waiter))) {
            assertThat(result.get()).isEqualTo(1);
        }
    }

    @Test
    void observerReportsACutAndThenTheCurrentState() throws Exception {
        KeyObserver observer = proxied.observe(key);
        proxy.always.put("holders", (exchange, status, body) -> Proxy.pass(exchange, 503, ""));
        fails("cut_off", observer::next);
        proxy.always.clear();
        assertThat(observer.next().isEmpty()).isTrue();
    }

    @Test
    void traceContextIsSentWithoutACallback() throws Exception {
        List<String> headers = new CopyOnWriteArrayList<>();
        Proxy.Fault record = (exchange, status, body) -> {
            var sent = exchange.getRequestHeaders();
            headers.add(sent.getFirst("traceparent") + " " + sent.getFirst("tracestate"));
            Proxy.pass(exchange, status, body);
        };
        proxy.once.put("acquire", record);
        proxy.once.put("release", record);
        String trace = "0af7651916cd43dd8448eb211c80319c";
        String span = "b7ad6b7169203331";

        TraceState state = TraceState.builder().put("old", "1").put("new", "2").build();
        Scope scope = Span.wrap(SpanContext.create(trace, span, TraceFlags.getSampled(), state)).makeCurrent();
        Lock lock;
        try (scope) {
            lock = proxied.hold(key);
        }
        lock.close();
        assertThat(headers).hasSize(2).containsOnly("00-" + trace + "-" + span + "-01 new=2,old=1");
    }

    @Test
    void rejectedTokenGetsAHint() {
        Locks locks = Locks.builder().urls(Server.url()).token("us " + System.getenv("TICKETING_TOKEN")).build();
        assertThat(fails("unauthorized", () -> locks.hold(key))).hasMessageContaining("without a name")
                .hasMessageNotContaining(System.getenv("TICKETING_TOKEN"));
    }
}
