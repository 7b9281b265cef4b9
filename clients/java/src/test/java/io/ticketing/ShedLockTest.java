package io.ticketing;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.ticketing.fence.Fence;
import io.ticketing.fence.FenceException;
import io.ticketing.shedlock.TicketingConfiguration;
import io.ticketing.shedlock.TicketingLockProvider;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.sqlite.SQLiteDataSource;

/** What the provider promises beyond ShedLock's suite, with a real server behind a proxy. */
@Timeout(120)
class ShedLockTest {
    private final String key = UUID.randomUUID().toString();
    private final String guard = key + "~guard";
    private final LockConfiguration job = job(ofHours(1), ZERO);
    private final TicketingLockProvider other = new TicketingLockProvider(Locks.builder().urls(Server.url()).build());
    private final Proxy proxy;
    private final TicketingLockProvider provider;

    ShedLockTest() throws IOException {
        proxy = new Proxy();
        provider = new TicketingLockProvider(Server.patient(Locks.builder().urls(proxy.url()).build()));
    }

    @AfterEach
    void stop() {
        Thread.interrupted();
        proxy.stop();
    }

    private LockConfiguration job(Duration atMost, Duration atLeast) {
        return new LockConfiguration(Instant.now(), key, atMost, atLeast);
    }

    private List<String> outcomes() {
        return proxy.sent("release").stream().filter(release -> release.get("key").getAsString().equals(key))
                .map(release -> release.has("outcome") ? release.get("outcome").getAsString() : "none").toList();
    }

    private void awaitOtherRuns() {
        Server.await(() -> other.lock(job).isPresent());
    }

    /** Ends the job's lease behind its back, and waits for the interrupt. The extension causes a renewal. */
    private void loseLock() {
        Server.forceRelease(key);
        TicketingLockProvider.currentLock().extend(ofHours(1));
        Server.await(Thread::interrupted);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lateGrantStartsNoRunAndBlocksNoLaterOne(boolean takeover) {
        var answered = new AtomicBoolean();
        proxy.always.put("acquire", (exchange, status, body) -> {
            Server.await(answered::get);
            Proxy.pass(exchange, status, body);
        });
        var late = takeover ? provider.withTakeover() : provider;
        assertThat(assertThrows(LockException.class, () -> late.lock(job(ofHours(1), ofSeconds(2)))))
                .hasMessageContaining(key).hasMessageContaining("too_late");
        answered.set(true);
        awaitOtherRuns();
    }

    @Test
    void reactiveResultIsRefusedAndTheRunHasFailed() {
        Publisher<String> likeMono = subscriber -> { };
        LockingTaskExecutor executor = provider.executor();
        assertThat(assertThrows(IllegalArgumentException.class, () -> executor.executeWithLock(() -> likeMono, job)))
                .hasMessageContaining("block()");
        assertThat(outcomes()).containsExactly("failed");
    }

    @Test
    void finishedMonoIsASuccess() throws Throwable {
        Mono<String> result = Mono.just("done");
        assertThat(provider.executor().executeWithLock(() -> result, job).getResult()).isSameAs(result);
        assertThat(outcomes()).containsExactly("succeeded");
    }

    @Test
    void silentServerBlocksTheSchedulerOnlyBriefly() {
        proxy.always.put("acquire", Proxy::stall);
        Instant oldLimit = Instant.now().plusSeconds(30);
        assertThrows(LockException.class, () -> provider.lock(job));
        assertThat(Instant.now()).isBefore(oldLimit);
    }

    @Test
    @Tag("timing")
    void guardKeepsOthersOutUntilTheLostJobHasEnded() {
        var brief = new TicketingLockProvider(Locks.builder().urls(proxy.url()).build(), "", ofSeconds(2));
        proxy.always.put("renew", Proxy::stall);
        SimpleLock lock = brief.lock(job).orElseThrow();
        Server.await(Thread::interrupted);
        Server.await(() -> Server.holders(key).isEmpty() && Server.holders(guard).isEmpty());
        assertThat(other.lock(job)).isEmpty();
        lock.unlock();
        awaitOtherRuns();
    }

    @Test
    void guardIsFreedAlthoughCancelsFail() {
        SimpleLock lock = provider.lock(job).orElseThrow();
        proxy.once.put("cancel", Proxy::swallow);
        lock.unlock();
        Server.await(() -> proxy.sent("cancel").size() > 1);
        awaitOtherRuns();
    }

    @Test
    void skippedRunLeavesNoGuard() {
        provider.lock(job(ofHours(1), ofHours(1))).orElseThrow().unlock();
        assertThat(provider.lock(job)).isEmpty();
        Server.await(() -> Server.post("acquire", "{\"key\": \"" + guard + "\"}").statusCode() == 200);
    }

    @Test
    void extensionProlongsTheGuard() {
        provider.lock(job).orElseThrow().extend(ofDays(30), ZERO).orElseThrow().unlock();
        var minimums = proxy.sent("acquire").stream().filter(acquire -> acquire.get("key").getAsString().equals(guard))
                .map(acquire -> acquire.get("minimum").getAsString()).distinct();
        assertThat(minimums).containsExactly(ofHours(1).toMillis() + "ms", ofDays(7).toMillis() + "ms");
        awaitOtherRuns();
    }

    @Test
    void jobReachesItsInnermostLock() {
        var inner = new LockConfiguration(Instant.now(), key + "-inner", ofHours(1), ZERO);
        LockingTaskExecutor executor = new DefaultLockingTaskExecutor(provider);
        executor.executeWithLock((Runnable) () -> {
            executor.executeWithLock((Runnable) () ->
                    assertThat(TicketingLockProvider.currentLock().key()).isEqualTo(key + "-inner"), inner);
            long token = Server.holders(key).get(0).getAsJsonObject().get("token").getAsLong();
            assertThat(TicketingLockProvider.currentLock().token()).isEqualTo(token);
        }, job);
        assertThat(outcomes()).containsExactly("none");
    }

    @Test
    void threadWithoutAJobHasNoLock() {
        var lookup = CompletableFuture.supplyAsync(() -> {
            provider.lock(job).orElseThrow().unlock();
            return assertThrows(IllegalStateException.class, TicketingLockProvider::currentLock);
        }, task -> new Thread(task).start());
        assertThat(lookup.join()).hasMessageContaining("@SchedulerLock");
    }

    @Test
    void executorReportsOutcomes() {
        provider.executor().executeWithLock((Runnable) () -> { }, job);
        Server.await(() -> Server.holders(guard).isEmpty());
        Runnable failing = () -> Integer.parseInt("x");
        assertThrows(NumberFormatException.class, () -> provider.executor().executeWithLock(failing, job));
        assertThat(outcomes()).containsExactly("succeeded", "failed");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lossHidesNoExceptionOfTheJob(boolean reporting) {
        LockingTaskExecutor executor = reporting ? provider.executor() : new DefaultLockingTaskExecutor(provider);
        Runnable task = () -> {
            loseLock();
            LockExtender.extendActiveLock(ofHours(1), ZERO);
        };
        var own = assertThrows(LockExtender.LockExtensionException.class, () -> executor.executeWithLock(task, job));
        assertThat(own.getSuppressed()).hasSize(reporting ? 1 : 0);
        awaitOtherRuns();
    }

    @Test
    void lossIsThrownIfTheJobReturns() {
        Runnable task = this::loseLock;
        assertThat(assertThrows(LockException.class, () -> provider.executor().executeWithLock(task, job)))
                .hasMessageContaining("lost");
    }

    /** A class that allows no proxy. */
    static final class FinalJob {
        @SchedulerLock(name = "final")
        public void run() {
        }
    }

    @Test
    void methodsGetNoProxyUnlessShedLockMakesOne() {
        try (var context = new AnnotationConfigApplicationContext()) {
            AopConfigUtils.registerAutoProxyCreatorIfNecessary(context);
            context.register(TicketingConfiguration.class, FinalJob.class);
            context.refresh();
            assertThat(context.getBean(FinalJob.class)).isExactlyInstanceOf(FinalJob.class);
        }
    }

    @Test
    void onlyChosenNamesAreJobs() {
        provider.withJobs(name -> false).lock(job).orElseThrow().unlock();
        assertThat(proxy.sent("acquire")).isNotEmpty().noneMatch(acquire -> acquire.has("job"));
    }

    @Test
    void tooLongAtLeastNamesTheLock() {
        assertThat(assertThrows(IllegalArgumentException.class, () -> provider.lock(job(ofDays(28), ofDays(27)))))
                .hasMessageContaining(key).hasMessageContaining("lockAtLeastFor");
        assertThat(proxy.sent("acquire")).isEmpty();
    }

    @Test
    void fenceRefusesAServerInMemory() throws Exception {
        proxy.always.put("acquire", (exchange, status, body) ->
                Proxy.pass(exchange, status, body.replace("\"durable\":true", "\"durable\":false")));
        var database = new SQLiteDataSource();
        var fence = new Fence(database);
        SimpleLock run = provider.lock(job).orElseThrow();
        Lock lock = TicketingLockProvider.currentLock();
        try (Connection connection = database.getConnection()) {
            connection.createStatement().execute("CREATE TABLE ticketing_fences (lock_key PRIMARY KEY, token)");
            connection.setAutoCommit(false);
            assertThat(assertThrows(FenceException.class, () -> fence.check(connection, lock)))
                    .hasMessageContaining("without --in-memory");
            fence.allowingSingleProcess().check(connection, lock);
        }
        run.unlock();
    }
}
