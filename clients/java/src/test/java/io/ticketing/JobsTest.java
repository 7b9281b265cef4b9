package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Periods and schedules, with a real server behind a proxy. */
@Timeout(120)
class JobsTest {
    private final String key = UUID.randomUUID().toString();
    private final Proxy proxy = new Proxy();
    private final Locks locks = Server.patient(Locks.builder().urls(proxy.url()).build());

    JobsTest() throws IOException {
        Server.url();
        Checks.recordLog();
    }

    @AfterEach
    void stop() {
        proxy.stop();
    }

    @Test
    void scheduleRunsOncePerTick() throws Exception {
        Instant tick = Instant.now().truncatedTo(ChronoUnit.DAYS);
        LockRequest job = locks.request(key).schedule("@daily").zone(UTC).lateAfter(ofHours(1)).scheduledAt(tick);
        assertThat(job.call(Lock::tick)).hasValue(tick);

        AlreadyDoneException done = assertThrows(AlreadyDoneException.class, () -> job.call(Lock::key));
        assertThat(done.expected()).isTrue();
        assertThat(done.succeededFor()).hasValue(tick);
        assertThat(done.periodEnd()).isEqualTo(tick.plus(ofDays(1)));
        assertThat(Checks.logged(key)).isEmpty();
    }

    @Test
    void doubtfulSkipAndTheWarningOfTheServerAreLogged() throws Exception {
        Instant due = Instant.now();
        locks.request(key).oncePer(ofDays(7)).zone(UTC).scheduledAt(due).run(Lock::check);
        LockRequest hourly = locks.request(key).oncePer(ofHours(1)).zone(UTC).scheduledAt(due);
        assertThat(hourly.run(Lock::check)).isFalse();
        assertThat(Checks.logged(key))
                .anyMatch(line -> line.startsWith("WARNING") && line.contains("check that no run is missing"))
                .anyMatch(line -> line.startsWith("WARNING") && line.contains("has run with a period of"));
    }

    @Test
    void zoneOfAScheduleComesFromCronTz() throws Exception {
        Locks inTokyo = new Locks.Builder(Map.of("CRON_TZ", "Asia/Tokyo")).urls(Server.url())
                .token(System.getenv("TICKETING_TOKEN")).build();
        Instant tick = inTokyo.request(key).schedule("0 2 1 1 *").call(Lock::tick).orElseThrow();
        assertThat(tick.atZone(ZoneId.of("Asia/Tokyo")).getHour()).isEqualTo(2);
        fails("schedule", () -> inTokyo.request(key).schedule("0 0 2 * * *").run(Lock::check));
    }

    @Test
    void grantAfterTheNextTickIsCancelled() throws Exception {
        proxy.always.put("acquire", (exchange, status, body) -> {
            Instant end = Instant.now().plusMillis(300);
            Server.await(() -> Instant.now().isAfter(end));
            assertThat(body).contains("period_end");
            Proxy.pass(exchange, status, body.replaceAll("(period_end\":\")[^\"]*", "$1" + end));
        });
        fails("period_over", () -> locks.request(key).schedule("@yearly").minimum(ofHours(1)).run(lock -> fail()));
        proxy.always.clear();
        locks.hold(key).close();
    }

    @Test
    void missedPeriodCanBeRunLater() throws Exception {
        Instant yesterday = Instant.now().minus(ofDays(1));
        assertThat(locks.request(key).oncePer(ofDays(1)).scheduledAt(yesterday).run(Lock::check)).isTrue();
    }

    @Test
    void startByEndsAWait() throws Exception {
        try (Lock blocker = locks.hold(key).handOff()) {
            fails("too_late", () -> locks.request(blocker.key()).startBy(Instant.now().plusMillis(200)).hold());
        }
        locks.hold(key).close();
    }

    @Test
    void successIsReportedWhileItCanPreventARepeat() throws Exception {
        locks.request(key).schedule("@yearly").zone(UTC).run(lock -> {
            Grant grant = lock.hold.grant(key);
            Duration left = Duration.between(Instant.now(), grant.answer.time("period_end").orElseThrow());
            Duration least = Deadline.min(left, ofDays(7)).minusMinutes(1);
            assertThat(grant.backgroundTime(Outcome.SUCCEEDED, Duration.ZERO)).isBetween(least, ofDays(7));
            assertThat(grant.backgroundTime(Outcome.FAILED, Duration.ZERO)).hasMinutes(5);
            assertThat(grant.backgroundTime(null, ofHours(2))).hasHours(2);
        });
        assertThat(Grant.restOf(ofHours(1), Duration.ofSeconds(630))).hasMinutes(50);
    }

    @Test
    void unconfirmedSuccessIsAnError() {
        String newLeader = "{\"code\": \"not_current\", \"message\": \"\", \"known_ms\": 0}";
        proxy.always.put("release", (exchange, status, body) -> Proxy.pass(exchange, 410, newLeader));
        fails("not_recorded", () -> locks.request(key).overdue(ofDays(1)).run(Lock::check));
    }
}
