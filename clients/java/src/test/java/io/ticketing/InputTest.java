package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Names, settings and clocks. Nothing here connects. */
class InputTest {
    @Test
    void keysMatchTheVectors() throws IOException {
        var vectors = JsonParser.parseString(Files.readString(Path.of("../testdata/keys.json"))).getAsJsonArray();
        assertThat(vectors).map(JsonElement::getAsJsonObject).filteredOn(v -> v.has("name")).isNotEmpty().allSatisfy(
                v -> assertThat(Keys.fromName(v.get("name").getAsString())).isEqualTo(v.get("key").getAsString()));
    }

    @ParameterizedTest
    @CsvSource({
        "ADDR=a:5225, set TICKETING_URL",
        "URL=ftp://a, invalid URL",
        "URL=https://user:secret@a, invalid URL",
        "URL=a:99999, invalid host or port",
        "URL=http://a CA=ca.pem, has no TLS",
        "URL=127.0.0.1.invalid TOKEN=secret, expose",
        "TOKEN=secreté, printable",
        "TOKEN=secret TOKEN_FILE=missing, from missing",
        "CA=pom.xml, read the CA",
    })
    void invalidSettingsFailAtTheStart(String variables, String advice) {
        Map<String, String> environment = new HashMap<>();
        for (String variable : variables.split(" ")) {
            environment.put("TICKETING_" + variable.split("=")[0], variable.split("=")[1]);
        }
        assertThatIllegalArgumentException().isThrownBy(new Locks.Builder(environment)::build)
                .withMessageContaining(advice).withMessageNotContaining("secret");
    }

    @Test
    void invalidOptionsAreNotAdjusted() {
        Locks locks = new Locks.Builder(Map.of()).build();
        for (String key : List.of("", "a b", "a\r", "é".repeat(65), "\ud800")) {
            assertThatIllegalArgumentException().isThrownBy(() -> locks.request(key));
        }
        LockRequest request = locks.request("k");
        assertThatIllegalArgumentException().isThrownBy(() -> request.lease(Duration.ofSeconds(251)));
        assertThatIllegalArgumentException().isThrownBy(() -> request.minimum(Duration.ofDays(8)));
        assertThatIllegalArgumentException().isThrownBy(() -> request.maximum(Duration.ofNanos(-1)));
        assertThatIllegalArgumentException().isThrownBy(() -> request.note("é".repeat(129)));
        assertThatIllegalArgumentException().isThrownBy(() -> request.slots(0));
    }

    @Test
    void filesAreReadAsPeopleSaveThem(@TempDir Path dir) throws IOException {
        for (String text : List.of("secret", "\ufeff secret\r\n\r\n")) {
            assertThat(Credentials.readToken(Files.writeString(dir.resolve("t"), text))).isEqualTo("secret");
        }
    }

    @ParameterizedTest
    @CsvSource({"UTF-16", "UTF-16LE", "UTF-16BE"})
    void otherEncodingsAreRefusedWithAdvice(Charset charset, @TempDir Path dir) throws IOException {
        Path file = Files.writeString(dir.resolve("t"), "secret", charset);
        assertThatIllegalArgumentException().isThrownBy(() -> Credentials.readToken(file))
                .withMessageContaining("save it as UTF-8");
    }

    @Test
    void leaseEndsOnTheFirstClock() {
        Deadline now = Deadline.now();
        Deadline later = now.plus(Duration.ofHours(1));
        assertThat(new Deadline(later.nanos(), 0).leaseLeft()).isZero();
        assertThat(new Deadline(now.nanos(), later.wallMillis()).leaseLeft()).isZero();
    }

    @Test
    void grantKeepsAllBitsAndCountsFromTheSend() {
        String body = "{\"token\": \"18446744073709551615\", \"valid_ms\": 5}";
        Answer grant = Answer.parse("acquire", 200, body, new Deadline(0, 0));
        assertThat(grant.token()).isEqualTo(-1);
        assertThat(grant.leaseEnd()).isEqualTo(new Deadline(5_000_000, 5));
    }
}
