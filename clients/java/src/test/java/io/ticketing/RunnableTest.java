package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.UUID;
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
        String text = Files.readString(Path.of("../../internal/calendar/schedule/testdata/shortest_gaps.json"));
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
    void interruptStaysSetForTheExecutor() {
        weekly.asRunnable(lock -> Thread.currentThread().interrupt()).run();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(fake.outcomes(key)).containsExactly(Outcome.INTERRUPTED);
    }

    @Test
    void ownLimitEndsTheWait() throws Exception {
        try (Lock other = fake.holdElsewhere(key)) {
            weekly.asRunnable(Duration.ofMillis(50), lock -> fail()).run();
            assertThat(Checks.logged(other.key())).singleElement().asString().contains("WARNING", "stayed locked");
        }
    }

    @Test
    void onlyACloseWithoutAnOutcomeIsLogged() throws Exception {
        try (Lock lock = weekly.hold()) {
            lock.close(Outcome.FAILED);
        }
        assertThat(Checks.logged(key)).isEmpty();
        weekly.hold().close();
        assertThat(Checks.logged(key)).singleElement().asString().contains("WARNING", "close(Outcome.SUCCEEDED)");
    }
}
