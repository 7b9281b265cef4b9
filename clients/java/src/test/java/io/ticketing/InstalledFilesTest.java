package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that names no server doesn't guess if the machine has a client file for another. Nothing here connects. */
class InstalledFilesTest {
    @TempDir
    private Path home;

    private Path install(String fields) throws IOException {
        Path directory = Files.createDirectories(home.resolve(".config/ticketing"));
        return Files.writeString(directory.resolve("app.json"), "{\"format\": 1, " + fields.replace('\'', '"') + "}");
    }

    private Locks.Builder builder() {
        return new Locks.Builder(Map.of("HOME", home.toString()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"'urls': ['http://127.0.0.1:1']", "'addresses': ['127.0.0.2:5225']", "'name': 'empty'",
        "'addresses': ['localhost'], 'tls': true", "damaged"})
    void fileForAnotherServerStopsTheDefault(String fields) throws IOException {
        Path file = install(fields);
        assertThatIllegalArgumentException().isThrownBy(builder()::build)
                .withMessageContainingAll("TICKETING_CLIENT_FILE=" + file, "TICKETING_URL=http://127.0.0.1:5227");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> InstalledFiles.checkDefaultUrl(file.getParent(), Map.of()));
        assertThat(builder().urls("127.0.0.1:1").build()).hasToString("Locks[http://127.0.0.1:1]");
    }

    @Test
    void fileForThisMachineDoesNot() throws IOException {
        install("'addresses': ['localhost:5225'], 'urls': ['http://127.0.0.1:5227']");
        assertThat(builder().build()).hasToString("Locks[http://127.0.0.1:5227]");
    }
}
