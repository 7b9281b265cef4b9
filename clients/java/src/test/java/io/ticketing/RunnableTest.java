package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What clients/cases/scheduler.toml leaves out, because only Java has it. */
@Timeout(120)
class RunnableTest {
    private final String key = UUID.randomUUID().toString();
    private final FakeLocks fake = new FakeLocks();
    private final LockRequest weekly = fake.locks().request(key).oncePer(Duration.ofDays(7));

    RunnableTest() {
        Checks.recordLog();
    }

    @Test
    void shortestGapsMatchTheVectors() throws IOException {
        String text = Files.readString(Path.of("../../core/calendar/schedule/testdata/shortest_gaps.json"));
        var vectors = JsonParser.parseString(text).getAsJsonArray();
        assertThat(vectors).isNotEmpty();
        for (JsonElement vector : vectors) {
            String schedule = vector.getAsJsonObject().get("schedule").getAsString();
            assertThat(Crontab.shortestGap(schedule)).as(schedule)
                    .hasMinutes(vector.getAsJsonObject().get("minutes").getAsLong());
        }
    }

    @Test
    void wrongOptionsFailBeforeTheFirstTick() {
        LockRequest request = fake.locks().request(key).zone(ZoneOffset.UTC);
        assertThrows(IllegalArgumentException.class, () -> request.asRunnable(Lock::check));
    }

    @Test
    void guardBelowASecondIsRefusedUnlessThereIsAnother() {
        Duration brief = Duration.ofMillis(60);
        LockRequest cooling = fake.locks().request(key).cooldown(brief);
        for (LockRequest job : List.of(cooling, fake.locks().request(key).minimum(brief))) {
            assertThat(assertThrows(IllegalArgumentException.class, () -> job.asRunnable(Lock::check)))
                    .hasMessageEndingWith(": 0.06s; use 1s to 7d");
        }
        cooling.minimum(Duration.ofSeconds(1)).asRunnable(Lock::check);
        weekly.cooldown(brief).asRunnable(Lock::check);
        fake.locks().request(key).minimum(brief).everyCall().asRunnable(Lock::check);
    }

    @Test
    void interruptStaysSetForTheExecutor() {
        weekly.asRunnable(lock -> Thread.currentThread().interrupt()).run();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(fake.outcomes(key)).containsExactly(Outcome.INTERRUPTED);
    }

    @Test
    @Tag("timing")
    void ownLimitEndsTheWait() throws Exception {
        try (Lock other = fake.holdElsewhere(key)) {
            weekly.asRunnable(Duration.ofMillis(50), lock -> fail()).run();
            assertThat(Checks.logged(other.key())).singleElement().asString()
                    .contains("WARNING", "stayed locked", "\"another client\" has held");
        }
    }

    @Test
    void blockThatCouldEndWithoutAnOutcomeIsRefused() {
        LockRequest cooling = fake.locks().request(key).cooldown(Duration.ofHours(1));
        for (LockRequest job : List.of(weekly, cooling, fake.locks().request(key).schedule("@daily"))) {
            assertThat(assertThrows(IllegalArgumentException.class, job::hold)).hasMessageContaining("defaultOutcome");
            assertThrows(IllegalArgumentException.class, job::tryHold);
        }
        assertThat(fake.outcomes(key)).isEmpty();
    }

    @Test
    void closeReportsTheDefaultOutcome() throws Exception {
        weekly.defaultOutcome(Outcome.FAILED).hold().close();
        weekly.defaultOutcome(Outcome.SUCCEEDED).hold().close();
        assertThat(weekly.tryHold()).isEmpty();
        assertThat(fake.outcomes(key)).containsExactly(Outcome.FAILED, Outcome.SUCCEEDED);
    }

    @Test
    void defaultLeasesMatchTheVectors() throws Exception {
        var vectors = JsonParser.parseString(Files.readString(Path.of("../testdata/default-leases.json")));
        assertThat(vectors.getAsJsonArray()).isNotEmpty();
        for (JsonElement element : vectors.getAsJsonArray()) {
            JsonObject vector = element.getAsJsonObject();
            LockRequest request = new FakeLocks().locks().request(key);
            if (vector.has("schedule")) {
                request.schedule(vector.get("schedule").getAsString());
            }
            if (vector.has("period")) {
                request.oncePer(Duration.ofSeconds(vector.get("period").getAsLong())).again();
            }
            request.run(lock -> {
                assertThat(lock.hold.terms.lease()).as("%s", vector).hasSeconds(vector.get("lease").getAsLong());
                assertThat(lock.hold.grant(key).lease.untilRenewal()).isLessThanOrEqualTo(Duration.ofSeconds(5));
            });
        }
    }
}
