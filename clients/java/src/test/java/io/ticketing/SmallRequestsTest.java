package io.ticketing;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which locks share a small request. No batch is due, and each request waits until the test answers it. */
@Timeout(120)
class SmallRequestsTest {
    private static final Node.Fault PASS = request -> request.pass().call();
    private static final Node.Fault REJECT = request -> request.respond(403, "<html>");
    private static final Node.Fault RATE_LIMIT = request -> request.respond(429, "<html>");
    private static final Node.Fault TIME_OUT = request -> Exchanges.silence(ofSeconds(1));
    private static final Node.Fault BREAK =
            request -> Answer.failure(Answer.Kind.FAILURE, Answer.UNKNOWN, "the connection failed", null);

    private final Node node = new Node(new FakeServer());
    private final Locks locks = Locks.builder().build(List.of(node));
    /** The most urgent comes first. Each key is its index. */
    private final List<Grant> grants = new ArrayList<>();
    private final BlockingQueue<Pending> arrivals = new LinkedBlockingQueue<>();
    private final CompletableFuture<Node.Fault> afterTest = new CompletableFuture<>();

    private record Pending(List<String> keys, CompletableFuture<Node.Fault> reply) {
        void answer(Node.Fault fault) {
            reply.complete(fault);
        }
    }

    /** Returns the failures that say nothing about a request's keys. */
    static Stream<Named<Node.Fault>> blindFailures() {
        return Stream.of(
                Named.of("status 429", RATE_LIMIT),
                Named.of("a timeout", TIME_OUT),
                Named.of("no leader", Node::lackLeader),
                Named.of("a refused client token", request -> request.reject(401, "unauthorized")));
    }

    @BeforeEach
    void hold() throws InterruptedException {
        for (int i = 0; i < 9; i++) {
            Lock lock = locks.request(Integer.toString(i)).lease(ofSeconds(240)).hold().handOff();
            grants.add(lock.hold.grant(lock.key()));
        }
        locks.transport.noteLateness(Server.TIMEOUT); // a busy machine then causes no resend
        node.onRenewal(request -> {
            var reply = new CompletableFuture<Node.Fault>();
            afterTest.thenAccept(reply::complete);
            arrivals.add(new Pending(request.keys(), reply));
            return reply.get().answer(request);
        });
    }

    @AfterEach
    void stop() {
        grants.forEach(grant -> grant.hold.abandon());
        afterTest.complete(PASS);
    }

    /** Makes locks need small requests, all at once, as if their batch had failed twice. */
    private void strand(int... numbers) {
        Renewer renewer = locks.keeper.renewer;
        synchronized (renewer) {
            for (int number : numbers) {
                grants.get(number).lease.planSmallRequests(Deadline.now());
            }
            renewer.add(grants);
        }
        locks.keeper.checkWithin(ZERO);
    }

    /** Waits for the next request, which must have exactly these locks. */
    private Pending expect(int... numbers) throws InterruptedException {
        Pending next = arrivals.poll(Server.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        assertThat(next.keys()).isEqualTo(Arrays.stream(numbers).mapToObj(Integer::toString).toList());
        return next;
    }

    @Test
    void rateLimitLeavesSmallRequestsTheirSize() throws Exception {
        strand(0, 1, 2, 3, 4);
        expect(0).answer(PASS);
        expect(1, 2, 3, 4).answer(RATE_LIMIT);
        expect(1, 2, 3, 4).answer(RATE_LIMIT);
        expect(1, 2, 3, 4);
    }

    @ParameterizedTest
    @MethodSource("blindFailures")
    void blindFailureSendsNoLockBehindTheOthers(Node.Fault failure) throws Exception {
        strand(0, 1);
        expect(0).answer(failure);
        expect(0);
    }

    @ParameterizedTest
    @MethodSource("blindFailures")
    void lockThatWasRejectedAloneStaysAloneAndBehindTheOthers(Node.Fault failure) throws Exception {
        strand(0, 1);
        expect(0).answer(REJECT);
        expect(1).answer(PASS);
        expect(0).answer(REJECT);
        expect(0).answer(failure);

        Pending retry = expect(0);
        strand(2, 3);
        retry.answer(failure);
        expect(2, 3).answer(PASS);
        expect(0);
    }

    /** Otherwise a limit that passes every other request could pass only those of the key that the proxy rejects. */
    @Test
    void rateLimitCostsNoLockItsTurnAmongThoseThatWereRejectedAlone() throws Exception {
        strand(0, 1);
        expect(0).answer(REJECT);
        expect(1).answer(REJECT);
        for (int number : List.of(0, 1, 0)) {
            expect(number).answer(RATE_LIMIT);
            expect(number).answer(REJECT);
        }
    }

    @Test
    void locksThatWereRejectedAloneTakeTurnsIfTheirRequestsAreDropped() throws Exception {
        strand(0, 1);
        expect(0).answer(REJECT);
        expect(1).answer(REJECT);
        expect(0).answer(TIME_OUT);
        expect(1);
    }

    @Test
    void brokenConnectionCountsAsARejection() throws Exception {
        strand(0, 1);
        expect(0).answer(BREAK);
        expect(1);
    }

    @Test
    void locksOfARejectedRequestStayInRequestsOfAQuarterOfItsSize() {
        var small = new SmallRequests();
        grants.subList(1, 9).forEach(grant -> small.addRejected(grant, 8));
        List<Grant> rateLimited = small.backlog.take(16);
        assertThat(rateLimited).extracting(Grant::key).containsExactly("1", "2");

        rateLimited.forEach(small.backlog::add);
        small.backlog.add(grants.get(0));
        assertThat(small.backlog.take(16)).extracting(Grant::key).containsExactly("0", "1");
    }

    @Test
    void lockThatWasRenewedJoinsTheOthersAgain() throws Exception {
        strand(0, 1);
        expect(0).answer(REJECT);
        expect(1).answer(REJECT);
        expect(0).answer(PASS);
        expect(1).answer(REJECT);

        Pending retry = expect(1);
        strand(0, 2);
        retry.answer(REJECT);
        expect(2, 0);
    }
}
