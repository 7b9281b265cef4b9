package io.ticketing;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.ticketing.shedlock.TicketingLockProvider;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules for a safe client, with a real server behind a proxy. */
@Timeout(120)
class FaultsTest {
    private final String key = UUID.randomUUID().toString();
    private final Locks other = Locks.builder().urls(Server.url()).build();
    private final Proxy proxy;
    private final Locks locks;

    FaultsTest() throws IOException {
        proxy = new Proxy();
        locks = Server.patient(Locks.builder().urls(proxy.url()).build());
    }

    @AfterEach
    void stop() {
        proxy.stop();
    }

    private static void assertFails(String code, Executable call) {
        TicketingException e = assertThrows(TicketingException.class, call);
        assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
    }

    private LockConfiguration job(Duration atMost, Duration atLeast) {
        return new LockConfiguration(Instant.now(), key, atMost, atLeast);
    }

    private void assertJobFails(String code, Locks.Builder client, String prefix) {
        Locks withoutRetries = Server.patient(client.retryTime(ZERO).build());
        var provider = new TicketingLockProvider(withoutRetries, prefix).withTakeover();
        assertThat(assertThrows(LockException.class, () -> provider.lock(job(ofHours(1), ofHours(1)))))
                .hasMessageContaining(": " + code + ": ");
    }

    @Test
    @Tag("timing")
    void lockOutlastsItsLeaseWhileTheCommonPoolIsBusy() throws Exception {
        var done = new CountDownLatch(1);
        for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
            ForkJoinPool.commonPool().execute(() -> Server.await(() -> done.getCount() == 0));
        }
        proxy.once.put("renew", Proxy::swallow);
        try (Lock lock = locks.request(key).lease(ofSeconds(5)).hold()) {
            assertThat(other.request(key).tryHold(Duration.ofMillis(5100))).isEmpty();
            assertThat(lock.isHeld()).isTrue();
        } finally {
            done.countDown();
        }
        assertThat(Server.holders(key)).isEmpty();
    }

    @Test
    @Tag("timing")
    void leaseThatEndsBeforeTheFirstTickIsRenewed() throws Exception {
        Lock lock = locks.request(key).lease(Timer.TICK).hold();
        Server.await(() -> !proxy.sent("renew").isEmpty() || !lock.isHeld());
        lock.hold.abandon();
        assertThat(proxy.sent("renew")).isNotEmpty();
    }

    @Test
    void swallowedRepliesAreNeitherHeldNorLost() throws Exception {
        proxy.once.put("acquire", Proxy::swallow);
        proxy.once.put("release", Proxy::swallow);
        locks.request(key).tryHold().orElseThrow().close();
        assertThat(proxy.sent("acquire")).hasSizeGreaterThan(1);
        assertThat(proxy.sent("cancel")).isEmpty();
    }

    @Test
    void waitWithARetryTimeOutlastsASilenceBeyondTheGrace() throws Exception {
        Deadline thaw = Deadline.after(ofSeconds(3));
        proxy.always.put("acquire", (exchange, status, body) -> {
            Proxy.Fault fault = thaw.passed() ? Proxy::pass : Proxy::stall;
            fault.answer(exchange, status, body);
        });
        Duration wait = Duration.ofMillis(100);
        LockRequest ofClient = Locks.builder().urls(proxy.url()).retryTime(ofHours(1)).build().request(key + "-other");
        Future<Boolean> second = Transport.THREADS.submit(() -> ofClient.tryRun(wait, Lock::check));

        LockRequest ofCall = Locks.builder().urls(proxy.url()).build().request(key).retryTime(ofHours(1));
        assertThat(ofCall.tryRun(wait, Lock::check)).isTrue();
        assertThat(second.get()).isTrue();
    }

    @Test
    void expiredGrantIsNotAccepted() throws Exception {
        proxy.once.put("acquire", (x, status, body) -> Proxy.pass(x, status, body.replaceAll("_ms\":\\d+", "_ms\":1")));
        try (Lock lock = locks.hold(key)) {
            assertThat(lock.isHeld()).isTrue();
            assertThat(proxy.sent("acquire")).hasSizeGreaterThan(1);
        }
    }

    @Test
    void interruptedThreadReleases() throws Exception {
        Lock lock = locks.hold(key);
        Thread.currentThread().interrupt();
        lock.close();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(Server.holders(key)).isEmpty();
    }

    @Test
    void interruptDuringAnAcquireLeavesNoGrant() throws Exception {
        Thread caller = Thread.currentThread();
        proxy.once.put("acquire", (exchange, status, body) -> caller.interrupt());
        assertThrows(InterruptedException.class, () -> locks.request(key).minimum(ofHours(1)).hold());
        other.hold(key).close();
    }

    @Test
    void interruptDuringAReleaseIsNoLoss() throws Exception {
        Thread caller = Thread.currentThread();
        Lock lock = locks.hold(key);
        proxy.once.put("release", (exchange, status, body) -> caller.interrupt());
        lock.close();
        Server.await(Thread::interrupted);
        assertThat(Server.holders(key)).isEmpty();
    }

    @Test
    void nestedHoldNamesItsGrantsAndCannotWaitForItself() throws Exception {
        try (Lock outer = locks.hold(key)) {
            proxy.sent("acquire").clear();
            locks.hold(key + "-inner").close();
            assertThat(proxy.sent("acquire").get(0).get("holding").getAsLong()).isEqualTo(outer.token());
            assertFails("nested", () -> locks.hold(key));
        }
    }

    @Test
    void smallestNumberOfSlotsApplies() throws Exception {
        try (Lock a = locks.request(key).slots(2).note("\"é").hold(); Lock b = other.request(key).shared().hold()) {
            assertThat(b.token()).isGreaterThan(a.token());
            assertThat(other.request(key).shared().tryHold()).isEmpty();
            assertThat(Server.holders(key).get(0).getAsJsonObject().get("note").getAsString()).isEqualTo("\"é");
        }
    }

    @Test
    void tokenFileIsReadAgain(@TempDir Path dir) throws Exception {
        Path file = Files.writeString(dir.resolve("token"), "revoked");
        Locks rotating = Locks.builder().urls(Server.url()).tokenFile(file).build();
        assertFails("unauthorized", () -> rotating.hold(key));
        Files.writeString(file, System.getenv("TICKETING_TOKEN"));
        rotating.hold(key).close();
    }

    @Test
    void workIsInterruptedWhileTheTokenFileHangs(@TempDir Path dir) throws Exception {
        Path good = Files.writeString(dir.resolve("good"), System.getenv("TICKETING_TOKEN"));
        Path file = Files.copy(good, dir.resolve("token"));
        Path pipe = dir.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        LockRequest request = Locks.builder().urls(Server.url()).tokenFile(file).build().request(key);

        // A read of the pipe blocks until its writer closes.
        var writer = new RandomAccessFile(pipe.toFile(), "rw");
        assertFails("lost", () -> request.lease(ofSeconds(2)).run(lock -> {
            Files.move(pipe, file, ATOMIC_MOVE);
            try {
                assertThrows(InterruptedException.class, () -> Thread.sleep(Server.TIMEOUT.toMillis()));
            } finally {
                Files.move(good, file, ATOMIC_MOVE);
                writer.close();
            }
        }));
    }

    @Test
    void failuresNeverSkipAJob() throws Exception {
        assertJobFails("denied", Locks.builder().urls(Server.url()), "theirs/");
        try (Socket refusing = new Socket()) {
            refusing.bind(new InetSocketAddress("127.0.0.1", 0));
            String down = "127.0.0.1:" + refusing.getLocalPort();
            assertJobFails("unreachable", Locks.builder().urls(down), "");
            assertFails("not_cluster", () -> Locks.builder().urls(down, Server.url()).build().hold(key));
        }
    }

    @ParameterizedTest
    @CsvSource({"409,''", "409,{}", "200,{}", "200,<html>", "502,[]", "500,{\"code\":\"ok\"}", "504,{\"code\":504}"})
    void foreignAnswerFailsTheJobAndVoidsItsMinimum(int status, String body) throws Exception {
        proxy.always.put("acquire", (exchange, realStatus, realBody) -> Proxy.pass(exchange, status, body));
        assertJobFails("unknown", Locks.builder().urls(proxy.url()), "");
        other.request(key).tryHold().orElseThrow().close();
    }

    @Test
    void lostJobIsInterruptedAndKeepsItsMinimum() throws Exception {
        SimpleLock lock = new TicketingLockProvider(locks).withTakeover()
                .lock(job(ofHours(2), ofHours(1))).orElseThrow();
        Server.forceRelease(key);
        SimpleLock renewing = lock.extend(ofHours(2), ZERO).orElseThrow();
        assertThrows(InterruptedException.class, () -> Thread.sleep(Server.TIMEOUT.toMillis()));
        renewing.unlock();
        assertThat(other.request(key).tryHold()).isEmpty();
    }

    @Test
    @Tag("timing")
    void jobGoesOnAfterLockAtMostFor() {
        SimpleLock lock = new TicketingLockProvider(locks).withTakeover()
                .lock(job(Duration.ofMillis(1), ZERO)).orElseThrow();
        Server.await(() -> !proxy.sent("release").isEmpty());
        assertThat(proxy.sent("acquire").get(0).get("lease").getAsString()).isEqualTo("3001ms");
        assertThat(proxy.sent("release").get(0).get("outcome").getAsString()).isEqualTo("timed_out");
        lock.unlock();
        assertThat(Thread.interrupted()).isFalse();
    }
}
