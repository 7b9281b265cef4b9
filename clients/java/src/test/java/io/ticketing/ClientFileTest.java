package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** client.json without TLS. clientFileInEveryLibrary in internal/test/librarytest has a real cluster with TLS. */
@Timeout(120)
class ClientFileTest {
    private static final Gson GSON =
            new GsonBuilder().setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES).create();
    private static final String URL = "http://127.0.0.1:1";

    private Path file;

    private record Case(String name, String text, String hex, String repeat, int times, JsonObject want, String error,
            List<String> only) {
    }

    @BeforeEach
    void chooseFile(@TempDir Path dir) {
        file = dir.resolve("client.json");
    }

    private void write(String token, String... urls) throws IOException {
        Files.writeString(file, GSON.toJson(Map.of("format", 1, "urls", urls, "token", token)));
    }

    private void assertRefused(Locks.Builder builder, String problem) {
        assertThatIllegalArgumentException().isThrownBy(builder::build).withMessageContaining(problem)
                .withMessageNotContaining("s3cret");
    }

    @Test
    void changeThatKeepsTheSizeAndTheTimeIsNoticed() throws IOException {
        write("token-1", URL);
        FollowedFile followed = new FollowedFile(file);

        // Such a time can hide a second change, so it makes each request read the file.
        FileTime recent = FileTime.from(Instant.now());
        Stamp fresh = new Stamp(attributesAt(recent), new Deadline(System.nanoTime(), recent.toMillis()));
        assertThat(fresh.vouchesFor(fresh)).isFalse();

        attributesAt(FileTime.fromMillis(0));
        followed.refresh();
        write("token-2", URL);
        attributesAt(FileTime.fromMillis(0));
        Server.await(() -> {
            followed.refresh();
            return followed.newest().content().token().equals("token-2");
        });

        write("token-3", URL);
        followed.refresh();
        assertThat(followed.newest().content().token()).isEqualTo("token-3");
    }

    private BasicFileAttributes attributesAt(FileTime modified) throws IOException {
        return Files.readAttributes(Files.setLastModifiedTime(file, modified), BasicFileAttributes.class);
    }

    @Test
    void filesMeanTheSameAsInGo() throws IOException {
        String cases = Files.readString(Path.of("../../internal/clientlib/clientfile/testdata/cases.json"));
        for (Case each : GSON.fromJson(cases, Case[].class)) {
            Files.write(file, each.hex == null ? each.text.getBytes(UTF_8) : HexFormat.of().parseHex(each.hex));
            Files.writeString(file, String.valueOf(each.repeat).repeat(each.times), StandardOpenOption.APPEND);
            String error = each.only == null ? each.error : "save it as UTF-8";
            if (error != null) {
                var trace = new StringWriter();
                var e = assertThrows(IllegalArgumentException.class, () -> ClientFile.read(file), each.name);
                e.printStackTrace(new PrintWriter(trace));
                assertThat(e).as(each.name).hasMessageContainingAll(error, file.toString());
                assertThat(trace.toString()).as(each.name).doesNotContain("s3cret");
                continue;
            }
            ClientFile content = ClientFile.read(file);
            JsonObject got = GSON.toJsonTree(content).getAsJsonObject();
            got.entrySet().removeIf(field -> List.of("\"\"", "[]", "false").contains(field.getValue().toString()));
            assertThat(got).as(each.name).isEqualTo(each.want);
            assertThat(content.toString()).doesNotContain("s3cret");
        }
    }

    @Test
    void fileIsUsedWholeOrNotAtAll() throws IOException {
        write("s3cret", URL);
        Map<String, String> named = Map.of(ClientFile.VARIABLE, file + "\r");
        assertThat(new Locks.Builder(named).build()).hasToString("Locks[" + URL + "]");
        assertThat(new Locks.Builder(Map.of("TICKETING_URL", "a:1", "TICKETING_CA", "none")).clientFile(file).build())
                .hasToString("Locks[" + URL + "]");
        // With the file's token, a URL beyond loopback would be refused.
        assertThat(new Locks.Builder(named).urls("http://other:1").build()).hasToString("Locks[http://other:1]");

        assertRefused(new Locks.Builder(named).token("s3cret"), "TICKETING_CLIENT_FILE and token cannot");
        assertRefused(new Locks.Builder(named).ca(file), "TICKETING_CLIENT_FILE and ca cannot");
        assertRefused(new Locks.Builder(Map.of()).clientFile(file).urls(URL), "clientFile and urls cannot");
        for (String name : List.of("URL", "ADDR", "TOKEN", "TOKEN_FILE", "CA", "CLIENT_CERT", "CLIENT_KEY")) {
            var both = Map.of(ClientFile.VARIABLE, file.toString(), "TICKETING_" + name, "s3cret");
            assertRefused(new Locks.Builder(both), "and TICKETING_" + name + " cannot");
        }
    }

    @Test
    void unusableFileFailsAtOnce() throws IOException {
        Locks.Builder builder = new Locks.Builder(Map.of()).clientFile(file);
        assertRefused(builder, "no such file");
        write("s3cret");
        assertRefused(builder, "no \"urls\"");
        write("s3cret", "http://other:1");
        assertRefused(builder, "would expose the client token");
        JsonObject content = JsonParser.parseString("{format: 1, urls: ['https://a:1'], ca: s3cret}").getAsJsonObject();
        Files.writeString(file, content.toString());
        assertRefused(builder, "no CERTIFICATE");
    }

    @Test
    void onlyTheClusterInUseGivesNewUrls() throws IOException {
        String cases = Files.readString(Path.of("../testdata/newcomers.json"));
        for (JsonObject each : GSON.fromJson(cases, JsonObject[].class)) {
            var inUse = new InUse(identity(each, "followed"), each.has("serves"));
            var shown = new InUse.Newcomer(identity(each, "shown"), each.has("single"), each.has("listed"));
            assertThat(inUse.objection(shown).isEmpty()).as(each.get("name").getAsString())
                    .isEqualTo(each.has("taken"));
        }
    }

    private static Identity identity(JsonObject fields, String name) {
        if (!fields.has(name)) {
            return Identity.NONE;
        }
        String[] parts = fields.get(name).getAsString().split("-");
        return new Identity(parts[0], parts[1], new BigInteger(parts[2]));
    }

    @Test
    void tokenGoesOnlyToTheUrlsOfItsOwnVersion() throws Exception {
        List<String> seen = new CopyOnWriteArrayList<>();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        server.createContext("/", exchange -> {
            seen.add(exchange.getRequestURI() + " " + exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.getResponseHeaders().add("Location", "/elsewhere");
            exchange.sendResponseHeaders(307, -1);
            exchange.close();
        });
        server.start();
        try {
            String url = "http://127.0.0.1:" + server.getAddress().getPort();
            write("first", url);
            Locks locks = new Locks.Builder(Map.of()).clientFile(file).build();
            Checks.fails("unreachable", () -> locks.holders("k"));
            write("second", url);
            Checks.fails("unreachable", () -> locks.holders("k"));
            Files.writeString(file, "{");
            Checks.fails("unreachable", () -> locks.holders("k"));
            write("foreign", URL);
            Checks.fails("unreachable", () -> locks.holders("k"));
            assertThat(seen).containsOnly("/v1/holders Bearer first", "/v1/holders Bearer second")
                    .endsWith("/v1/holders Bearer second");
        } finally {
            server.stop(0);
        }
    }
}
