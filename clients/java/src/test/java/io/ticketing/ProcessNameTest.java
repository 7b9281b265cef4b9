package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProcessNameTest {
    @Test
    void onlyAUsableServiceNameReplacesTheProgram() throws IOException {
        Optional<String> host = Optional.of("web-1");
        String usual = ProcessName.of(host, Optional.empty());
        String rows = Files.readString(Path.of("../testdata/service-names.json"));
        for (JsonElement row : JsonParser.parseString(rows).getAsJsonArray()) {
            String value = Text.trim(row.getAsJsonObject().get("value").getAsString());
            String program = row.getAsJsonObject().get("program").getAsString();
            String want = program.isEmpty() ? usual : "web-1 " + program + "[" + ProcessHandle.current().pid() + "]";
            assertThat(ProcessName.of(host, Optional.of(value))).isEqualTo(want);
        }
    }
}
