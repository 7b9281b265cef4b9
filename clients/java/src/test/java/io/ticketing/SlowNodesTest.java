package io.ticketing;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client gets through to a slow node, and still leaves a frozen one. */
@Timeout(120)
class SlowNodesTest {
    private static final String GRANT = "{\"token\": \"1\", \"valid_ms\": 240000}";

    /** A request whose answer the test gives. */
    private static final class Pending implements Exchange {
        private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
        private volatile boolean isClosed;

        @Override
        public Optional<Answer> await(Deadline end) throws InterruptedException {
            return Optional.ofNullable(answers.poll(end.left().toNanos(), TimeUnit.NANOSECONDS));
        }

        @Override
        public void close() {
            isClosed = true;
        }
    }

    /** Records each timeout, and lets it pass at once. */
    private record Frozen(List<Duration> timeouts, Duration age) implements Exchange {
        @Override
        public Optional<Duration> sinceWrite() {
            return Optional.of(age);
        }

        @Override
        public Optional<Answer> await(Deadline end) {
            timeouts.add(end.left());
            return Optional.empty();
        }

        @Override
        public void close() {
        }
    }

    @Test
    void firstCopyOfARequestCountsHoweverManyFollow() throws Exception {
        List<Pending> sent = Stream.generate(Pending::new).limit(2 * Exchanges.MAX_OPEN).toList();
        try (Exchanges copies = new Exchanges()) {
            for (Pending copy : sent) {
                copies.add(copy, ZERO);
                copies.resume();
            }
            Server.await(() -> sent.stream().filter(copy -> !copy.isClosed).count() == Exchanges.MAX_OPEN);

            Answer late = Answer.parse("renew", 200, GRANT, Deadline.now());
            sent.get(0).answers.add(late);
            assertThat(copies.add(new Pending(), Server.TIMEOUT)).isSameAs(late);
        }
        Server.await(() -> sent.stream().allMatch(copy -> copy.isClosed));
    }

    @Test
    void lateRejectionOfARenewalEndsTheLock() throws Exception {
        FakeServer server = new FakeServer();
        BlockingQueue<Pending> renewals = new LinkedBlockingQueue<>();
        Endpoint slow = (operation, json, trace, required) -> {
            if (!operation.equals("renew")) {
                return server.exchange(operation, json, trace, required);
            }
            Pending renewal = new Pending();
            renewals.add(renewal);
            return renewal;
        };
        Hold hold = Locks.builder().build(List.of(slow)).request("k").lease(ofSeconds(240)).hold().hold;
        hold.extend(ofHours(1));
        Pending first = renewals.take();
        renewals.take();

        first.answers.add(Answer.parse("renew", 410, "{\"code\": \"not_current\"}", Deadline.now()));
        assertThat(hold.awaitEnd(Server.TIMEOUT)).isTrue();
        hold.abandon();
    }

    @Test
    void renewalLeavesAFrozenNodeInTimeAlsoAfterLateAnswers() throws Exception {
        assertThat(firstTimeoutOfARenewal(ZERO)).isLessThanOrEqualTo(ofSeconds(1));
        assertThat(firstTimeoutOfARenewal(ofSeconds(5))).isLessThanOrEqualTo(Duration.ofMillis(3250));
    }

    @Test
    void timeForAnAnswerCountsFromTheWrite() throws Exception {
        List<Duration> timeouts = new CopyOnWriteArrayList<>();
        Exchanges.awaitFromWrite(new Frozen(timeouts, ofHours(1)), ofHours(5), ofHours(5));
        assertThat(timeouts).hasSize(2).last().matches(time -> time.plusMinutes(1).toHours() == 4);
    }

    @Test
    void handshakeGetsTwiceTheTimeAfterATimeoutUntilOneSucceeds() {
        Dialer dialer = new Dialer(Address.parse("127.0.0.1:1", true));
        dialer.noteTimeout(dialer.connectTime());
        assertThat(dialer.connectTime()).isEqualTo(ofSeconds(6));
        dialer.noteTimeout(dialer.connectTime());
        assertThat(dialer.connectTime()).isEqualTo(ofSeconds(10));
        dialer.noteHandshake();
        assertThat(dialer.connectTime()).isEqualTo(ofSeconds(3));
    }

    @Test
    void clientStaysWithANodeThatConfirmsALaterRenewal() throws Exception {
        assertThat(staysAfterSilence(ZERO)).isTrue();
    }

    @Test
    void renewalDuringAPollDoesNotKeepTheClientAtASilentNode() throws Exception {
        assertThat(staysAfterSilence(ofHours(1))).isFalse();
    }

    /** A node confirms a renewal, but never answers an earlier request with this poll. */
    private static boolean staysAfterSilence(Duration poll) throws Exception {
        BlockingQueue<Pending> atFirst = new LinkedBlockingQueue<>();
        Endpoint first = (operation, json, trace, required) -> {
            Pending renewal = new Pending();
            atFirst.add(renewal);
            return renewal;
        };
        Endpoint second = (operation, json, trace, required) -> new Pending();
        Transport transport = Locks.builder().build(List.of(first, second)).transport;

        Future<Answer> overtaken = Transport.THREADS.submit(() -> renew(transport, poll, Server.TIMEOUT));
        Pending silent = atFirst.take();
        Future<Answer> later = Transport.THREADS.submit(() -> renew(transport, ZERO, Server.TIMEOUT));
        Pending confirmed = atFirst.take();
        confirmed.answers.add(Answer.parse("renew", 200, GRANT, Deadline.now()));
        later.get();
        silent.answers.add(Answer.failure(Answer.Kind.SILENCE, Answer.UNKNOWN, "no answer", null));
        overtaken.get();

        boolean stays = renew(transport, ZERO, ZERO).message().startsWith(first.toString());
        if (stays) { // but not after another silence
            assertThat(renew(transport, ZERO, ZERO).message()).startsWith(second.toString());
        }
        return stays;
    }

    private static Answer renew(Transport transport, Duration poll, Duration timeout) throws InterruptedException {
        try (Exchanges copies = new Exchanges()) {
            Route all = Route.to(transport.scout.addresses(), false);
            return transport.send(copies, all, "renew", "{}", null, poll, timeout);
        }
    }

    /** The lease has nine seconds left. */
    private static Duration firstTimeoutOfARenewal(Duration lateness) throws InterruptedException {
        List<Duration> timeouts = new CopyOnWriteArrayList<>();
        FakeServer server = new FakeServer();
        Endpoint frozen = (operation, json, trace, required) -> operation.equals("renew")
                ? new Frozen(timeouts, ZERO) : server.exchange(operation, json, trace, required);
        Locks locks = Locks.builder().build(List.of(frozen));
        Hold hold = locks.request("k").lease(ofSeconds(9)).hold().hold;
        locks.transport.noteLateness(lateness);
        try (var renewal = new Renewal(locks.transport, hold.grants(), Attempts.FIRST_SILENCE, false)) {
            renewal.send(surplus -> { });
        }
        hold.abandon();
        return timeouts.get(0);
    }
}
