package io.ticketing;

import static io.ticketing.Checks.fails;
import static io.ticketing.Endpoint.ACQUIRE_BATCH;
import static io.ticketing.Endpoint.RELEASE_BATCH;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonObject;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Scope;
import java.io.IOException;
import java.math.BigInteger;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of one call share an ordered batch, and their releases share another. */
@Timeout(120)
class SeveralKeysTest {
    private static final List<String> KEYS = List.of("a", "b", "c");

    private final FakeServer server = new FakeServer();
    private final Node node = new Node(server);
    private final Locks locks = Locks.builder().build(List.of(node));
    private final Locks rival = Locks.builder().build(List.of(server));
    private final LockRequest request = locks.requestAll("c", "a", "b").lease(ofSeconds(240));

    @BeforeEach
    void preventResends() {
        locks.transport.noteLateness(Server.TIMEOUT);
    }

    private List<String> keysOf(String operation) {
        return node.got(operation).stream().flatMap(each -> each.keys().stream()).toList();
    }

    private List<String> claimsOf(String operation, String key) {
        return node.got(operation).stream().flatMap(each -> each.entries().stream())
                .filter(entry -> entry.get("key").getAsString().equals(key))
                .map(entry -> entry.get("claim").getAsString()).distinct().toList();
    }

    private static Answer ask(FakeServer target, String operation, String json) throws InterruptedException {
        return Exchanges.once(target.exchange(operation, json, null, Identity.NONE), Server.TIMEOUT);
    }

    /** Makes the node carry out each batch of an operation, but lose its answer. */
    private void loseAnswers(String operation) {
        node.faults.put(operation, batch -> {
            batch.pass().call();
            return batch.respond(502, "<html>");
        });
    }

    @ParameterizedTest
    @CsvSource({"3,1", "300,2"})
    void freeKeysNeedOnlyBatches(int count, int batches) throws Exception {
        List<String> keys = IntStream.range(0, count).mapToObj(i -> "k" + i).toList();
        locks.requestAll(keys).run(lock -> assertThat(keys).allMatch(server::isHeld));
        assertThat(keys).noneMatch(server::isHeld);
        assertThat(node.got(ACQUIRE_BATCH)).hasSize(batches);
        assertThat(keysOf(ACQUIRE_BATCH)).hasSize(count).isSorted();
        assertThat(node.got(RELEASE_BATCH)).hasSize(batches);
        assertThat(List.of("acquire", "release", "cancel")).flatMap(node::got).isEmpty();
    }

    @Test
    void jobsGoSingly() throws Exception {
        request.job().run(Lock::check);
        assertThat(keysOf("acquire")).isEqualTo(KEYS);
        assertThat(keysOf("release")).isEqualTo(KEYS);
    }

    @Test
    void tryForAHeldKeyGivesTheEarlierOnesBack() throws Exception {
        try (Lock blocker = rival.hold("b")) {
            assertThat(request.tryRun(Lock::check)).isFalse();
            Server.await(() -> !server.isHeld("a"));
            assertThat(keysOf("cancel")).containsOnly("a");
            assertThat(node.got("acquire")).isEmpty();
            blocker.check();
        }
    }

    @Test
    void callWaitsAtTheGapWithItsClaimAndCancelsAGrantBehindIt() throws Exception {
        node.faults.put(ACQUIRE_BATCH,
                batch -> ask(server, ACQUIRE_BATCH, batch.json().replace("\"ordered\":true,", "")));
        Lock blocker = rival.hold("b");
        Future<Lock> call = Transport.THREADS.submit(() -> request.hold().handOff());
        Server.await(() -> !node.got("acquire").isEmpty() && !server.isHeld("c"));
        blocker.close();

        try (Lock lock = call.get()) {
            assertThat(KEYS).allMatch(server::isHeld);
            assertThat(claimsOf("acquire", "b")).isEqualTo(claimsOf(ACQUIRE_BATCH, "b"));
            assertThat(node.got("acquire").get(0).entries().get(0).get("holding").getAsLong())
                    .isEqualTo(lock.forKey("a").token());
            assertThat(claimsOf("cancel", "c")).isEqualTo(claimsOf(ACQUIRE_BATCH, "c"));
            assertThat(claimsOf("acquire", "c")).hasSize(1).doesNotContainAnyElementsOf(claimsOf("cancel", "c"));
        }
    }

    @Test
    void lostAnswerKeepsOnlyTheFirstClaimAndATryIsNotBlockedByItself() throws Exception {
        loseAnswers(ACQUIRE_BATCH);
        node.faults.put("cancel", cancel -> {
            Server.await(() -> !node.got("acquire").isEmpty());
            return cancel.pass().call();
        });
        assertThat(request.tryRun(lock -> assertThat(KEYS).allMatch(server::isHeld))).isTrue();
        assertThat(claimsOf("acquire", "a")).isEqualTo(claimsOf(ACQUIRE_BATCH, "a"));
        assertThat(keysOf("cancel")).containsOnly("b", "c");
        assertThat(claimsOf("acquire", "b")).doesNotContainAnyElementsOf(claimsOf(ACQUIRE_BATCH, "b"));
    }

    @Test
    void keyThatMayBeHeldByAnUncancelledClaimIsNotReportedAsHeld() {
        loseAnswers(ACQUIRE_BATCH);
        node.faults.put("cancel", cancel -> cancel.reject(403, "denied"));
        assertThat(fails("unknown", request::tryHold)).hasMessageContaining("an earlier attempt of this call");
    }

    @Test
    void interruptCancelsEveryEntry() throws Exception {
        var granted = new CountDownLatch(1);
        node.faults.put(ACQUIRE_BATCH, batch -> {
            batch.pass().call();
            granted.countDown();
            return Node.freeze(batch);
        });
        Future<?> call = Transport.THREADS.submit(() -> request.minimum(ofHours(1)).hold());
        granted.await();
        call.cancel(true);
        Server.await(() -> KEYS.stream().noneMatch(server::isHeld));
        assertThat(rival.requestAll(KEYS).tryRun(Lock::check)).as("without a minimum").isTrue();
    }

    @ParameterizedTest
    @CsvSource({"400,invalid", "413,too_large", "422,unsupported"})
    void serverWithoutBatchesIsAskedOnlyOnce(int status, String code) throws Exception {
        node.faults.put(ACQUIRE_BATCH, batch -> batch.reject(status, code));
        node.faults.put(RELEASE_BATCH, batch -> batch.reject(status, code));
        for (int i = 0; i < 2; i++) {
            assertThat(request.retryTime(ZERO).tryRun(Lock::check)).isTrue();
        }
        assertThat(KEYS).noneMatch(server::isHeld);
        assertThat(node.got(ACQUIRE_BATCH)).hasSize(1);
        assertThat(node.got(RELEASE_BATCH)).hasSize(1);
        assertThat(node.got("cancel")).isEmpty();
    }

    @Test
    void grantsOfAnotherClusterAreTakenBackAndTheirClaimsAreNotUsedAgain() throws Exception {
        Identity own = new Identity("a".repeat(16), "a".repeat(16), BigInteger.ONE);
        Identity other = new Identity("b".repeat(16), "b".repeat(16), BigInteger.ONE);
        for (String operation : List.of("ready", "holders", "acquire", RELEASE_BATCH)) {
            node.faults.put(operation, each -> each.pass().call().withIdentity(own, ofHours(1)));
        }
        FakeServer stranger = new FakeServer();
        for (String operation : List.of(ACQUIRE_BATCH, "cancel")) {
            node.faults.put(operation, each -> ask(stranger, operation, each.json()).withIdentity(other, ZERO));
        }
        locks.holders("a");

        request.run(lock -> assertThat(KEYS).allMatch(server::isHeld));
        assertThat(keysOf("cancel")).startsWith("a");
        assertThat(claimsOf("acquire", "a")).doesNotContainAnyElementsOf(claimsOf(ACQUIRE_BATCH, "a"));
    }

    @Test
    void releaseReportsALostKeyAndFreesTheOthers() throws Exception {
        Lock lock = request.hold();
        server.evict("b");
        assertThat(fails("lost", lock::close).key()).isEqualTo("b");
        assertThat(KEYS).noneMatch(server::isHeld);
        assertThat(node.got("release")).isEmpty();
    }

    @Test
    void releaseWhoseAnswerIsLostIsRepeatedSinglyAndIsNoLoss() throws Exception {
        loseAnswers(RELEASE_BATCH);
        request.hold().close();
        assertThat(keysOf("release")).isEqualTo(KEYS);
    }

    @Test
    void interruptedThreadStillReleasesInOneBatch() throws Exception {
        Lock lock = request.hold();
        Thread.currentThread().interrupt();
        lock.close();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(keysOf(RELEASE_BATCH)).isEqualTo(KEYS);
        assertThat(node.got("release")).isEmpty();
    }

    @Test
    void realServerAcceptsEntriesWithOptionsAndTraces() throws Exception {
        String key = UUID.randomUUID().toString();
        String trace = "0af7651916cd43dd8448eb211c80319c";
        Server.url();
        Proxy proxy = new Proxy();
        Scope scope = Span.wrap(SpanContext.create(trace, "b7ad6b7169203331", TraceFlags.getSampled(),
                TraceState.getDefault())).makeCurrent();
        try (scope) {
            Locks client = Locks.builder().urls(proxy.url()).build();
            client.transport.noteLateness(Server.TIMEOUT);
            LockRequest both = client.requestAll(key + 1, key + 2).note("n").minimum(ofMillis(1)).stoppable(true);
            assertThrows(IOException.class, () -> both.run(lock -> {
                throw new IOException("the work fails");
            }));
        } finally {
            proxy.stop();
        }
        for (String operation : List.of("acquire", "release")) {
            assertThat(proxy.sent(operation)).singleElement().extracting(JsonObject::toString).asString()
                    .contains("\"locks\":", "\"traceparent\":\"00-" + trace);
        }
        assertThat(proxy.sent("release").toString()).contains("\"errored\":true", "\"outcome\":\"failed\"");
        assertThat(Server.holders(key + 2)).isEmpty();
    }
}
