package io.ticketing;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Variables, options and calendars. Nothing here connects. */
class SettingsTest {
    @Test
    void periodsMatchTheVectors() throws IOException {
        Path file = Path.of("../../core/calendar/period/testdata/periods.json");
        JsonObject vectors = JsonParser.parseString(Files.readString(file)).getAsJsonObject();
        assertThat(vectors.getAsJsonArray("ends")).map(JsonElement::getAsJsonObject).isNotEmpty().allSatisfy(v -> {
            long seconds = vectors.getAsJsonObject("seconds").get(v.get("period").getAsString()).getAsLong();
            var start = OffsetDateTime.parse(v.get("start").getAsString()).toInstant();
            var end = Period.end(Duration.ofSeconds(seconds), start, ZoneId.of(v.get("zone").getAsString()));
            assertThat(end).as(v.toString()).isEqualTo(OffsetDateTime.parse(v.get("end").getAsString()).toInstant());
        });
    }

    @ParameterizedTest
    @CsvSource({"Z, UTC", "GMT+02:00, Etc/GMT-2", "-05:00, Etc/GMT+5", "Europe/Berlin, Europe/Berlin"})
    void zonesGetTheNamesOfTheServer(ZoneId zone, String name) {
        assertThat(Period.nameOf(zone)).isEqualTo(name);
    }

    @ParameterizedTest
    @CsvSource({"'', PT10S", "5s, PT5S", "' 0.5 min ', PT30S", "1s500ms, PT1.5S", "1m, PT1M"})
    void pollIsADurationAsInTheCommands(String text, Duration poll) {
        assertThat(new Locks.Builder(Map.of("TICKETING_POLL", text)).build().poll).isEqualTo(poll);
    }

    @ParameterizedTest
    @CsvSource({
        "TICKETING_POLL, 10, with a unit",
        "TICKETING_POLL, 1M, with a unit",
        "TICKETING_POLL, 2min, use 0.1s to 1m",
        "TICKETING_CLIENT_KEY, a, needs TICKETING_CLIENT_CERT",
        "TICKETING_CLIENT_CERT, pom.xml, no CERTIFICATE",
        "TICKETING_TOKEN_FILE, ~/token, ~ is not expanded",
        "TICKETING_TOKEN_FILE, '\"token\"', the quotes count",
        "TICKETING_TOKEN_FILE, .gitignore/.., read the client token",
        "TICKETING_TOKEN_FILE, README.md, several lines",
    })
    void mistakesGetAdvice(String variable, String value, String advice) {
        assertThatIllegalArgumentException().isThrownBy(new Locks.Builder(Map.of(variable, value))::build)
                .withMessageContaining(advice);
    }

    @ParameterizedTest
    @CsvSource({"'\"abc\"', quotes", "TOKEN=abc, name=TOKEN", "app abc, without a name"})
    void suspectTokensGetAHint(String token, String hint) {
        assertThat(Credentials.hint(token)).contains(hint).doesNotContain("abc");
        assertThat(Credentials.hint("YWJj==")).isEmpty();
    }

    @Test
    void urlsTakeCommasAndUnderscores() {
        assertThat(new Locks.Builder(Map.of()).urls("a:1, lock_server:2,", "http://[::1]:3/x/").build())
                .hasToString("Locks[http://a:1, http://lock_server:2, http://[::1]:3/x]");
    }

    @Test
    void invalidOptionsNameTheKey() {
        Locks locks = new FakeLocks().locks();
        assertThatIllegalArgumentException().isThrownBy(() -> locks.request("k").minimum(ofDays(27)))
                .withMessage("invalid minimum of \"k\": 27d; use 0s to 7d");
        assertThatIllegalArgumentException().isThrownBy(() -> locks.request("k").oncePer(ofDays(2)));
        assertThatIllegalArgumentException().isThrownBy(() -> locks.requestAll("k", "k"));
        assertThatIllegalArgumentException().isThrownBy(
                () -> locks.requestAll("a", "b").oncePer(ofDays(1)).run(Lock::check));
        assertThatIllegalArgumentException().isThrownBy(locks.request("k").again()::hold);
        assertThatIllegalArgumentException().isThrownBy(
                () -> locks.request("k").shared().cooldown(ofHours(1)).run(Lock::check));
    }

    @Test
    void parsersRejectRandomTextOnlyAsInvalid() {
        String[] parts = {"1", "99999", ".", ":", "/", "_", "-", "[", "]", "%", " ", "s", "d", "a", "https://"};
        Random random = new Random(1);
        int accepted = 0;
        for (int i = 0; i < 3000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(1 + random.nextInt(6), 0, parts.length).forEach(index -> text.append(parts[index]));
            Runnable url = () -> Address.parse(text.toString(), false);
            Runnable duration = () -> Durations.parse("it", text.toString());
            try {
                (i % 2 == 0 ? url : duration).run();
                accepted++;
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageStartingWith("invalid ");
            }
        }
        assertThat(accepted).isPositive();
    }
}
