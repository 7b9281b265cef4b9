package io.ticketing;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The answers that pass the scout without its monitor still count for its choice. */
class ScoutTest {
    private static final Identity OWN = new Identity("a".repeat(16), "a".repeat(16), BigInteger.ONE);
    private static final Identity OTHER = new Identity("b".repeat(16), "b".repeat(16), BigInteger.ONE);

    private final AtomicLong nanos = new AtomicLong();
    private final List<Endpoint> endpoints = List.of(new FakeServer());
    private final Scout scout = new Scout(() -> endpoints, nanos::get);

    private boolean admits(Identity identity, Duration age) {
        Answer held = Answer.parse("acquire", 409, "{\"code\": \"held\"}", Deadline.now());
        Route route = Route.to(scout.addresses(), false);
        return scout.admits("acquire", "fake", held.withIdentity(identity, age), route);
    }

    @Test
    void oldClusterIsNotFollowedRightAfterTheOwnOneHasAnswered() {
        assertThat(admits(OWN, ZERO)).isTrue();
        nanos.addAndGet(ofHours(1).toNanos());
        assertThat(admits(OWN, ZERO)).isTrue();
        assertThat(admits(OTHER, ofHours(1))).isFalse();
    }

    @Test
    void answerOfTheOwnClusterRestartsTheWaitForAnother() {
        assertThat(admits(OWN, ZERO)).isTrue();
        assertThat(admits(OTHER, ZERO)).isFalse();
        assertThat(admits(OWN, ZERO)).isTrue();
        nanos.addAndGet(Choice.SWITCH_AFTER.toNanos());
        assertThat(admits(OTHER, ZERO)).isFalse();
    }
}
