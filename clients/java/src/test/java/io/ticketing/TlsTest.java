package io.ticketing;

import static io.ticketing.Checks.fails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.Gson;
import io.ticketing.shedlock.TicketingLockProvider;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import net.javacrumbs.shedlock.core.LockConfiguration;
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

    @Test
    void damagedCertificateIsNotSkippedSilently(@TempDir Path dir) throws Exception {
        String pem = Files.readString(file("server"));
        Path ca = Files.writeString(dir.resolve(key), pem + "-----BEGIN CERTIFICATE-----\nMIIB\n");
        assertWorks(client().ca(ca).clientCertificate(file("ec"), file("ec-key")));
        assertThat(Checks.logged(key)).anyMatch(line -> line.contains("a damaged CERTIFICATE"));
    }

    private TicketingException assertFailsAtOnce(Locks.Builder client, String advice) {
        TicketingException e = fails("unreachable", () -> Server.patient(client.build()).hold(key));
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
        Path saved = Files.writeString(dir.resolve("both"), "\ufeff" + both.replace("\n", "\r\n  "));
        assertWorks(new Locks.Builder(Map.of("TICKETING_URL", ADDRESS, "TICKETING_CA", file("server") + "\r",
                "TICKETING_CLIENT_CERT", saved.toString(), "TICKETING_TOKEN", System.getenv("TICKETING_TOKEN"))));
    }

    private static Locks.Builder withClientFile(Path dir, String serverName) throws Exception {
        var content = Map.of("format", 1, "urls", List.of(ADDRESS), "server_name", serverName,
                "token", System.getenv("TICKETING_TOKEN"), "ca", Files.readString(file("server")),
                "cert", Files.readString(file("ec")), "key", Files.readString(file("ec-key")));
        return Locks.builder().clientFile(Files.writeString(dir.resolve("client.json"), new Gson().toJson(content)));
    }

    @Test
    void clientFileServesShedLock(@TempDir Path dir) throws Exception {
        var provider = new TicketingLockProvider(withClientFile(dir, "").build());
        var lock = provider.lock(new LockConfiguration(Instant.now(), key, Duration.ofMinutes(1), Duration.ZERO));
        assertThat(lock).isPresent();
        lock.get().unlock();
    }

    @Test
    void serverNameReplacesTheHost(@TempDir Path dir) throws Exception {
        assertWorks(withClientFile(dir, "lock_server"));
        assertWorks(withClientFile(dir, "127.0.0.1"));
        assertFailsAtOnce(withClientFile(dir, "other"), "doesn't list the name other");
    }

    @Test
    void contextWorks() throws Exception {
        assertWorks(Locks.builder().urls(ADDRESS).sslContext(contextFor(Address.parse("a", true))));
    }

    @Test
    void keyStoreWorksBesideACa(@TempDir Path dir) throws Exception {
        Certificate[] chain = Pem.of(file("ec")).certificates("it").toArray(Certificate[]::new);
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        var privateKey = Pem.of(file("ec-key")).key(chain[0].getPublicKey());
        store.setKeyEntry("a", privateKey, "secret".toCharArray(), chain);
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

    private static SSLContext contextFor(Address address) {
        var tls = new Tls(null, Pem.of(file("server")), Pem.of(file("ec")), Pem.of(file("ec-key")), "");
        return tls.contextFor(address);
    }

    private static Connection open(Address address, SSLContext context) throws IOException {
        return new Dialer(address).open(InetAddress.getByName("127.0.0.1"), context, Deadline.after(Server.TIMEOUT));
    }

    @Test
    void certificateMustListTheHost() throws Exception {
        Address other = Address.parse(ADDRESS.replace("127.0.0.1", "other.test"), true);
        try (Connection connection = open(other, contextFor(other))) {
            assertThatThrownBy(() -> connection.establish(Deadline.after(Server.TIMEOUT)))
                    .hasCauseInstanceOf(CertificateException.class).hasMessageContaining("other.test");
        }
    }

    @Test
    void lateHandshakeEndsInThePool() throws Exception {
        Address address = Address.parse(ADDRESS, true);
        SSLContext context = contextFor(address);
        Connection late = open(address, context);
        assertThatThrownBy(() -> late.establish(Deadline.now())).isInstanceOf(SocketTimeoutException.class);

        Pool pool = new Pool(Pool.IDLE_TIME);
        pool.adopt(late, context);
        Server.await(() -> pool.take(context) != null);
        late.close();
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
            Locks locks = Server.patient(Locks.builder().urls(proxy.url()).build());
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
