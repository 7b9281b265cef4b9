package io.ticketing;

import static io.ticketing.Checks.fails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A real server that requires client certificates. TEST_TLS_DIR has the files. */
@Timeout(120)
class TlsTest {
    private static final String ADDRESS = System.getenv("TEST_TLS_ADDR");

    private final String key = UUID.randomUUID().toString();

    @BeforeAll
    static void needServer() {
        assumeTrue(ADDRESS != null, "needs TEST_TLS_ADDR");
        Checks.recordLog();
    }

    private static Path file(String name) {
        return Path.of(System.getenv("TEST_TLS_DIR"), name + ".pem");
    }

    private static Locks.Builder client() {
        return Locks.builder().urls(ADDRESS).ca(file("server"));
    }

    private void assertWorks(Locks.Builder client) throws InterruptedException {
        assertThat(client.build().request(key).run(Lock::check)).isTrue();
    }

    private TicketingException assertFailsAtOnce(Locks.Builder client, String advice) {
        TicketingException e = fails("unreachable", () -> client.build().hold(key));
        assertThat(e).hasMessageContaining(advice);
        assertThat(Checks.logged(key)).isEmpty();
        return e;
    }

    @ParameterizedTest
    @ValueSource(strings = {"pkcs8", "rsa", "ec"})
    void keysInEachFormatWork(String name) throws Exception {
        assertWorks(client().clientCertificate(file(name), file(name + "-key")));
    }

    @Test
    void variablesCanNameOneFileFromWindows(@TempDir Path dir) throws Exception {
        String both = Files.readString(file("ec")) + Files.readString(file("ec-key"));
        Path saved = Files.writeString(dir.resolve("both"), both.replace("\n", "\r\n  "), StandardCharsets.UTF_16);
        assertWorks(new Locks.Builder(Map.of("TICKETING_URL", ADDRESS, "TICKETING_CA", file("server") + "\r",
                "TICKETING_CLIENT_CERT", saved.toString(), "TICKETING_TOKEN", System.getenv("TICKETING_TOKEN"))));
    }

    @Test
    void contextWorks() throws Exception {
        var context = new Tls(null, file("server"), file("ec"), file("ec-key")).contextFor(Address.parse("a", true));
        assertWorks(Locks.builder().urls(ADDRESS).sslContext(context));
    }

    @Test
    void keyStoreWorksBesideACa(@TempDir Path dir) throws Exception {
        Certificate[] chain = Pem.certificates("it", file("ec")).toArray(Certificate[]::new);
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("a", Pem.key(file("ec-key"), chain[0].getPublicKey()), "secret".toCharArray(), chain);
        try (OutputStream out = Files.newOutputStream(dir.resolve("a.p12"))) {
            store.store(out, "secret".toCharArray());
        }
        System.setProperty("javax.net.ssl.keyStore", dir.resolve("a.p12").toString());
        System.setProperty("javax.net.ssl.keyStorePassword", "secret");
        try {
            assertWorks(client());
        } finally {
            System.clearProperty("javax.net.ssl.keyStore");
            System.clearProperty("javax.net.ssl.keyStorePassword");
        }
    }

    @Test
    void wrongCaFailsAtOnce() {
        assertThat(assertFailsAtOnce(client().ca(file("ec")), "check the CA")).hasCauseInstanceOf(SSLException.class);
    }

    @Test
    void missingCertificateFailsAtOnce() {
        assertFailsAtOnce(client(), "client certificate");
    }

    @Test
    void keyOfAnotherCertificateFailsAtOnce() {
        assertFailsAtOnce(client().clientCertificate(file("ec"), file("pkcs8-key")), "client certificate");
    }

    @Test
    void wrongSchemeFailsAtOnce() {
        assertFailsAtOnce(Locks.builder().urls("http://" + ADDRESS), "use https://");
        assertFailsAtOnce(client().urls(Server.url().replace("http:", "https:")), "use http://");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void brokenConnectionBeforeARefusalWarnsOnlyIfTheAddressHasWorked(boolean hasWorked) throws Exception {
        Proxy proxy = new Proxy();
        try {
            Locks locks = Locks.builder().urls(proxy.url()).build();
            if (hasWorked) {
                locks.holders(key);
            }
            Proxy.Fault refuse = (exchange, status, body) -> Proxy.pass(exchange, 400, "this is an HTTPS server");
            proxy.once.put("acquire", Proxy::swallow);
            proxy.always.put("acquire", refuse);
            proxy.always.put("cancel", refuse);
            assertThat(fails("unreachable", () -> locks.hold(key))).hasMessageContaining("use https://");
            Server.await(() -> !proxy.sent("cancel").isEmpty());
            if (hasWorked) {
                Server.await(() -> Checks.logged(key).toString().contains("may stay locked"));
            } else {
                assertThat(Checks.logged(key)).isEmpty();
            }
        } finally {
            proxy.stop();
        }
    }
}
