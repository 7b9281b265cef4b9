package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator's mistakes with real processes of the program that TEST_PROGRAM names. */
@Timeout(180)
class ClustersTest {
    private static final String KEY = "key";

    @TempDir
    private Path root;
    private final List<Process> processes = new ArrayList<>();
    private final List<Socket> reservations = new ArrayList<>();

    @AfterEach
    void stopAll() throws IOException {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        for (Socket reservation : reservations) {
            reservation.close();
        }
    }

    /** Linux gives the port of a bound socket to nobody else, but lets a server listen on it. */
    private String reserveAddress() throws IOException {
        var reservation = new Socket();
        reservations.add(reservation);
        reservation.setReuseAddress(true);
        reservation.bind(new InetSocketAddress("127.0.0.1", 0));
        int port = reservation.getLocalPort();
        if (!OS.LINUX.isCurrentOs()) {
            reservation.close();
        }
        return "127.0.0.1:" + port;
    }

    private static Locks.Builder client(String... urls) {
        return new Locks.Builder(Map.of()).urls(urls);
    }

    /** Starts a server with an empty directory, and returns when it grants. */
    private void start(String http, String... flags) throws Exception {
        assumeTrue(System.getenv("TEST_PROGRAM") != null, "needs TEST_PROGRAM");
        Path dir = Files.createTempDirectory(root, "server");
        var builder = new ProcessBuilder(System.getenv("TEST_PROGRAM"), "serve", "--listen=127.0.0.1:0",
                "--admin-listen=127.0.0.1:0", "--http-listen=" + http);
        builder.command().addAll(List.of(flags));
        builder.environment().clear();
        builder.environment().putAll(Map.of("HOME", dir.toString(), "XDG_RUNTIME_DIR", dir.toString()));
        builder.directory(dir.toFile()).redirectErrorStream(true).redirectOutput(dir.resolve("log").toFile());
        processes.add(builder.start());
        assertThat(client(http).build().request("ready").tryRun(Server.TIMEOUT, Lock::check)).isTrue();
    }

    private String startClusterOfOne() throws Exception {
        String http = reserveAddress();
        String raft = reserveAddress();
        start(http, "--cluster-node-id=n1", "--cluster-data-dir=data", "--cluster-listen=" + raft,
                "--cluster-members=n1=" + raft + "=" + reserveAddress());
        return http;
    }

    @Test
    @Tag("timing")
    void listOfTwoClustersIsRefused() throws Exception {
        String first = startClusterOfOne();
        String second = startClusterOfOne();
        AtomicLong nanos = new AtomicLong();
        Locks locks = client(first, second).clock(nanos::get).build();
        IdentityTest.awaitRefusal(locks, nanos);
        assertThat(fails("not_cluster", () -> locks.hold(KEY))).hasMessageContainingAll(first, second);

        processes.get(0).destroyForcibly().waitFor();
        client(first, second).build().hold(KEY).close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void holderIsToldThatAnEmptiedServerHasLostItsData(boolean renews) throws Exception {
        String http = reserveAddress();
        start(http, "--data-dir=data");
        AtomicLong nanos = new AtomicLong();
        Locks locks = client(http).clock(nanos::get).build();
        Lock lock = locks.request(KEY).lease(ofSeconds(250)).hold();
        stopAll();
        start(http, "--data-dir=data");
        if (renews) {
            lock.extend(ofHours(1)); // renews at once
            assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
        }
        assertThat(fails("lost", lock::close)).hasMessageContaining("the server has lost its data");

        assertThat(fails("other_cluster", () -> locks.request(KEY).retryTime(Server.TIMEOUT).tryHold(ofMillis(100))))
                .hasMessageContaining("uses it in 250 s");
        nanos.addAndGet(Choice.SWITCH_AFTER.toNanos());
        locks.hold(KEY).close();
    }
}
