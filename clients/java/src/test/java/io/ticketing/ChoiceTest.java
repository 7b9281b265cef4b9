package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules for following an identity, by the table that all libraries share. */
class ChoiceTest {
    private static final JsonObject TABLE = readTable();
    private static final List<String> ADDRESSES = List.of("a", "b", "c");

    private static JsonObject readTable() {
        try {
            return JsonParser.parseString(Files.readString(Path.of("../testdata/identities.json"))).getAsJsonObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Identity identity(String name) {
        return Identity.parse(text(TABLE.getAsJsonObject("identities"), name));
    }

    static Set<String> cases() {
        return TABLE.getAsJsonObject("cases").keySet();
    }

    @ParameterizedTest
    @MethodSource("cases")
    void choice(String name) {
        Choice choice = new Choice(ADDRESSES);
        for (JsonElement element : TABLE.getAsJsonObject("cases").getAsJsonArray(name)) {
            JsonObject step = element.getAsJsonObject();
            JsonObject serving = step.getAsJsonObject("serving");
            JsonObject ages = step.has("ages") ? step.getAsJsonObject("ages") : new JsonObject();
            long now = Long.MAX_VALUE + Duration.ofSeconds(step.get("at").getAsLong() - 200).toNanos(); // it overflows
            for (String address : ADDRESSES) {
                if (serving.has(address)) {
                    Duration age = Identity.parseAge(text(ages, address) + "000");
                    choice.see(address, identity(text(serving, address)), age, now);
                } else {
                    choice.forget(address);
                }
            }
            choice.settle(now);

            String where = name + ": " + step;
            assertThat(choice.followed()).as(where).isEqualTo(identity(text(step, "follows")));
            assertThat(show(choice.forAcquire(now))).as(where).isEqualTo(text(step, "acquire"));
            assertThat(choice.forAcquire(now).isConflict()).as(where).isEqualTo(step.has("conflict"));
            assertThat(show(choice.forHolder())).as(where).isEqualTo(text(step, "holder"));
            assertThat(choice.forAcquire(now).message()).as(where).contains(text(step, "message"));
            assertThat(choice.takeWarnings()).as(where).hasSize(step.has("warning") ? 1 : 0)
                    .allMatch(warning -> warning.contains(text(step, "warning")));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a-b-1", "00000000000000aa-0000000000000001-1x", "00000000000000AA-0000000000000001-1"})
    void malformedIdentityIsNone(String header) {
        assertThat(Identity.parse(header)).isEqualTo(Identity.NONE);
    }

    private static String text(JsonObject object, String name) {
        return object.has(name) ? object.get(name).getAsString() : "";
    }

    private static String show(Route route) {
        return route.isRefused() ? route.code() : String.join(" ", route.addresses());
    }
}
