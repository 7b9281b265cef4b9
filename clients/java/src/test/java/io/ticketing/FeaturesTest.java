package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each test runs with the real server and with the fake, so that the two behave alike. */
@Timeout(120)
class FeaturesTest {
    private final String key = UUID.randomUUID().toString();

    static Stream<Locks> clients() {
        return Stream.of(Locks.builder().urls(Server.url()).name("test").build(), new FakeLocks().locks());
    }

    @ParameterizedTest
    @MethodSource("clients")
    void periodIsDoneOnlyAfterASuccess(Locks locks) throws Exception {
        Instant due = Instant.now();
        LockRequest job = locks.request(key).oncePer(ofDays(7)).zone(ZoneOffset.UTC).scheduledAt(due);
        job.overdue(ofDays(8)).defaultOutcome(Outcome.FAILED).hold().close();
        assertThrows(IOException.class, () -> job.run(lock -> {
            throw new IOException();
        }));
        assertThat(job.run(Lock::check)).isTrue();

        assertThat(job.run(Lock::check)).isFalse();
        assertThat(job.tryHold()).isEmpty();
        AlreadyDoneException done = assertThrows(AlreadyDoneException.class, job::hold);
        assertThat(done.periodEnd()).isEqualTo(Period.end(ofDays(7), due, ZoneOffset.UTC));
        assertThat(done.succeededBy()).hasValue("test");
        assertThat(done.succeededAt()).isPresent();
        assertThat(job.again().run(Lock::check)).isTrue();
    }

    @ParameterizedTest
    @MethodSource("clients")
    void cooldownFollowsOnlyASuccess(Locks locks) throws Exception {
        List<Duration> left = new ArrayList<>();
        LockRequest job = locks.request(key).cooldown(ofHours(1)).onCooldown(left::add);
        job.defaultOutcome(Outcome.FAILED).hold().close();
        assertThat(job.tryRun(Lock::check)).isTrue();
        assertThat(job.tryRun(Lock::check)).isFalse();
        assertThat(left).hasSize(1);
        assertThat(left.get(0)).isBetween(Duration.ofMinutes(50), ofHours(1));
    }

    @ParameterizedTest
    @MethodSource("clients")
    void sharedLockIsReleasedInSpiteOfACooldown(Locks locks) throws Exception {
        Lock lock = locks.request(key).shared().hold();
        assertThat(lock.exclusive()).isFalse();
        fails("unconfirmed", () -> lock.closeWithCooldown(ofHours(1)));
        assertThat(locks.holders(key).isEmpty()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("clients")
    void cancelVoidsTheMinimum(Locks locks) throws Exception {
        locks.request(key).minimum(ofHours(1)).hold().cancel();
        try (Lock lock = locks.request(key).minimum(ofHours(1)).hold()) {
            assertThat(lock.exclusive() && lock.durable()).isTrue();
        }
        assertThat(locks.request(key).tryHold()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("clients")
    void severalKeysComeInByteOrderOrNotAtAll(Locks locks) throws Exception {
        String first = key + "\uff21"; // before the other in UTF-8, and after it in UTF-16
        String second = key + Character.toString(0x1f512);
        try (Lock lock = locks.requestAll(second, first).hold()) {
            assertThat(lock.key()).isEqualTo(second);
            assertThat(lock.keys()).containsExactly(second, first);
            assertThat(lock.forKey(first).token()).isLessThan(lock.token());
        }
        try (Lock blocker = locks.hold(second).handOff()) {
            LockRequest both = locks.requestAll(blocker.key(), first).minimum(ofHours(1)).retryTime(Server.TIMEOUT);
            assertThat(both.tryHold(ofMillis(20))).isEmpty();
            locks.hold(first).close();
        }
    }

    @ParameterizedTest
    @MethodSource("clients")
    void observerReportsEachChange(Locks locks) throws Exception {
        KeyObserver observer = locks.observe(key);
        assertThat(observer.next().isEmpty()).isTrue();
        var change = Transport.THREADS.submit(observer::next);
        try (Lock lock = locks.request(key).note("10.0.0.7").hold()) {
            assertThat(change.get().list()).containsExactly(new Holders.Holder(lock.token(), "test", "10.0.0.7", 1));
        }
        assertThat(observer.next().count()).isZero();
    }
}
