package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.ticketing.shedlock.TicketingLockProvider;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Operators stop work and pause jobs, and see why a run failed. */
@Timeout(120)
class StopTest {
    private final String key = UUID.randomUUID().toString();
    private final Proxy proxy = new Proxy();
    private final Locks locks = Server.patient(Locks.builder().urls(proxy.url()).build());
    private final FakeLocks fake = new FakeLocks();

    StopTest() throws IOException {
        Server.url();
        Checks.recordLog();
    }

    @AfterEach
    void stopProxy() {
        proxy.stop();
    }

    private void askToStop(String token) {
        Server.act("stop", key, "\"token\": \"" + token + "\", \"reason\": \"it hangs\"");
    }

    /** An extension makes the next renewal due. */
    private void stopAndRenew(Lock lock) {
        askToStop(Long.toUnsignedString(lock.token()));
        lock.extend(ofHours(1));
    }

    private LockRequest stoppable(Locks client) {
        return client.request(key).stoppable(true);
    }

    private JsonObject job() {
        return Server.admin("job?key=" + key);
    }

    private boolean isStoppable() {
        JsonObject holder = Server.admin("key?key=" + key).getAsJsonArray("holders").get(0).getAsJsonObject();
        return holder.has("stoppable") && holder.get("stoppable").getAsBoolean();
    }

    private String lastOutput() {
        String run = "?key=" + key + "&token=" + job().getAsJsonObject("last_run").get("token").getAsString();
        Server.await(() -> Server.admin("run" + run).toString().contains("\"has_output\":true"));
        return Server.admin("run/output" + run).get("output").getAsString();
    }

    @Test
    void stopNamesItsOperatorAndReason() {
        TicketingException stopped = fails("stopped", () -> stoppable(locks).cooldown(ofHours(1)).run(lock -> {
            try {
                stopAndRenew(lock);
                Thread.sleep(Server.TIMEOUT.toMillis());
            } finally {
                assertThat(lock.stopRequest()).hasValue(new Stop(key, "ana", "it hangs"));
                assertThat(lock.remaining()).isPositive();
            }
        }));

        assertThat(stopped).hasMessageContainingAll("ana", "it hangs").hasCauseInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isFalse();
        assertThat(job().getAsJsonObject("last_run").get("outcome").getAsString()).isEqualTo("interrupted");
        assertThat(proxy.sent("release").get(0).has("cooldown")).isFalse();
        Server.await(() -> Checks.logged(key).stream().anyMatch(line -> line.contains("it hangs")));
    }

    @Test
    void callAndShedLockAreStoppableOnlyOnRequest() throws Exception {
        // An interrupt would end a wait for a future or a process, and their work would outlive the lock.
        boolean callIsStoppable = locks.request(key).call(lock -> isStoppable());
        assertThat(callIsStoppable).isFalse();
        Runnable job = () -> assertThat(isStoppable()).isFalse();
        new TicketingLockProvider(locks).withStoppable("another job").executor()
                .executeWithLock(job, new LockConfiguration(Instant.now(), key, ofHours(1), ZERO));
    }

    @Test
    void stoppedBlockStartsNoCooldown() throws Exception {
        Lock leader = locks.request(key).stoppable(true).cooldown(ofHours(1)).defaultOutcome(Outcome.FAILED).hold();
        stopAndRenew(leader);
        assertThat(leader.awaitEnd(Server.TIMEOUT)).isTrue();
        assertThat(leader.isHeld()).isFalse();
        fails("stopped", leader::check);
        fails("stopped", () -> leader.close(Outcome.SUCCEEDED));
        assertThat(job().getAsJsonObject("last_run").get("outcome").getAsString()).isEqualTo("interrupted");
        assertThat(locks.request(key).tryRun(Lock::check)).as("no cooldown").isTrue();
    }

    @Test
    void workDoesNotStartUnderAGrantThatIsAlreadyStopped() {
        proxy.once.put("acquire", (exchange, status, body) -> {
            askToStop(JsonParser.parseString(body).getAsJsonObject().get("token").getAsString());
            exchange.close();
        });
        fails("stopped", () -> stoppable(locks).run(lock -> fail("the work ran")));
        Server.await(() -> Server.holders(key).isEmpty());
    }

    @Test
    void pausedJobIsSkippedAtOnceAndItsPeriodStaysOpen() throws Exception {
        List<Pause> pauses = new ArrayList<>();
        LockRequest daily = locks.request(key).oncePer(ofDays(1)).zone(UTC).scheduledAt(Instant.now())
                .warnAfter(ofMinutes(90)).alertAfter(3).onPause(pauses::add).defaultOutcome(Outcome.FAILED);
        daily.hold().close(Outcome.FAILED);
        assertThat(job().get("warn_after_ms").getAsLong()).isEqualTo(ofMinutes(90).toMillis());
        assertThat(job().get("alert_after").getAsInt()).isEqualTo(3);
        Server.act("pause-job", key, "\"for_ms\": 7200000, \"reason\": \"migration\"");

        Pause pause = assertThrows(PausedException.class, daily::hold).pause();
        assertThat(pause.until()).isAfter(Instant.now().plus(ofHours(1)));
        assertThrows(PausedException.class, () -> daily.run(lock -> fail("the job ran"))); // false would mean done
        assertThat(daily.tryRun(lock -> fail("the job ran"))).isFalse();
        assertThat(locks.request(key).tryHold()).isEmpty();
        assertThat(pauses).hasSize(3).containsOnly(new Pause("ana", "migration", pause.until()));
        assertThat(Checks.logged(key)).hasSize(4)
                .allSatisfy(line -> assertThat(line).contains("skipped", "ana", "migration", pause.until().toString()));

        Server.act("resume-job", key, "\"reason\": \"done\"");
        assertThat(daily.run(Lock::check)).isTrue();
    }

    @Test
    void onlyKeepOutputSendsTheException() {
        LockRequest.Task<IOException> failing = lock -> {
            throw new IOException("no report", new IllegalStateException("no such table"));
        };
        assertThrows(IOException.class, () -> locks.request(key).job().run(failing));
        assertThat(proxy.sent("release").get(0).has("output")).isFalse();
        assertThrows(IOException.class, () -> locks.request(key).keepOutput().run(failing));
        assertThat(lastOutput()).startsWith("java.io.IOException: no report\n\tat io.ticketing.StopTest")
                .contains("Caused by: java.lang.IllegalStateException: no such table");
    }

    @Test
    void longOutputIsCutAtACharacter() {
        for (String padding : List.of("", "a", "aa")) {
            String output = Output.of(new IOException("\u20ac".repeat(2000) + padding));
            assertThat(output).startsWith("\u20ac");
            assertThat(output.getBytes(UTF_8).length).isBetween(4094, 4096);
        }
    }

    @Test
    void serverThatIsTooOldIsNamed() {
        String error = "{\"code\": \"invalid\", \"message\": \"unknown field \\\"stoppable\\\"\"}";
        Endpoint old = (operation, json, trace, required) ->
                Exchange.inThread(() -> Answer.parse(operation, 400, error, Deadline.now()));
        LockRequest request = Locks.builder().build(List.of(old)).request(key);
        assertThat(assertThrows(TicketingException.class, request::hold)).hasMessageContaining("the server is too old");
    }

    @Test
    void rejectedOutputDoesNotCostTheOutcome() throws Exception {
        Endpoint real = (operation, json, trace, required) -> Exchange.inThread(() -> {
            if (JsonParser.parseString(json).getAsJsonObject().has("output")) {
                String error = "{\"code\": \"too_large\", \"message\": \"the body is too large\"}";
                return Answer.parse(operation, 413, error, Deadline.now());
            }
            Deadline sent = Deadline.now();
            var response = Server.post(operation, json);
            return Answer.parse(operation, response.statusCode(), response.body(), sent);
        });
        LockRequest daily = Locks.builder().build(List.of(real)).request(key).oncePer(ofDays(1)).zone(UTC)
                .scheduledAt(Instant.now()).warnAfter(ofHours(1)).keepOutput();
        assertThrows(IOException.class, () -> daily.tryRun(lock -> {
            throw new IOException();
        }));
        assertThat(job().getAsJsonObject("last_run").get("outcome").getAsString()).isEqualTo("failed");
        assertThat(daily.run(Lock::check)).isTrue();
    }

    @Test
    void shedLockJobIsStoppedAndPaused() throws Throwable {
        LockingTaskExecutor executor = new TicketingLockProvider(locks).withOutput().withStoppable(key)
                .withWarnAfter(key, ofMinutes(5)).withAlertAfter(key, 2).executor();
        var configuration = new LockConfiguration(Instant.now(), key, ofHours(1), ZERO);
        LockingTaskExecutor.Task hanging = () -> {
            stopAndRenew(TicketingLockProvider.currentLock());
            Thread.sleep(Server.TIMEOUT.toMillis());
        };
        var failure = assertThrows(InterruptedException.class, () -> executor.executeWithLock(hanging, configuration));
        assertThat(failure.getSuppressed()[0]).hasMessageContaining("stopped");
        assertThat(lastOutput()).contains("InterruptedException", "StopTest");
        assertThat(job().get("alert_after").getAsInt()).isEqualTo(2);
        Server.await(() -> Server.holders(key + "~guard").isEmpty());

        AtomicBoolean ran = new AtomicBoolean();
        Runnable marking = () -> ran.set(true);
        Server.act("pause-job", key, "\"for_ms\": 7200000, \"reason\": \"migration\"");
        executor.executeWithLock(marking, configuration);
        assertThat(ran).isFalse();
        assertThat(Checks.logged(key)).anyMatch(line -> line.contains("skipped") && line.contains("migration"));

        Server.await(() -> Server.holders(key + "~guard").isEmpty());
        Server.act("resume-job", key, "\"reason\": \"done\"");
        executor.executeWithLock(marking, configuration);
        assertThat(ran).isTrue();
    }

    @Test
    void stoppedCallKeepsItsLockUntilItsFutureIsComplete() {
        AtomicBoolean heldAtTheEnd = new AtomicBoolean();
        fails("stopped", () -> stoppable(fake.locks()).call(lock -> CompletableFuture.runAsync(() -> {
            fake.stop(key, "a test");
            LockSupport.parkNanos(ofSeconds(1).dividedBy(4).toNanos());
            heldAtTheEnd.set(fake.isHeld(key));
        })));
        assertThat(heldAtTheEnd).isTrue();
    }

    @Test
    void stopRunsTheActionsForALossButALaterLossIsReportedAsOne() {
        AtomicBoolean childKilled = new AtomicBoolean();
        fails("lost", () -> stoppable(fake.locks()).run(lock -> {
            lock.onLost(() -> childKilled.set(true));
            fake.stop(key, "a test");
            assertThat(childKilled).isTrue();
            fake.takeAway(key);
        }));
    }

    @Test
    void fakeStopsPausesAndKeepsOutputs() throws Exception {
        LockRequest daily = stoppable(fake.locks()).oncePer(ofDays(1)).keepOutput().defaultOutcome(Outcome.FAILED);
        fails("stopped", () -> daily.run(lock -> {
            fake.stop(key, "a test");
            lock.check();
        }));
        assertThat(fake.outputs(key)).singleElement().asString().contains("a test");

        fake.pause(key, ofHours(1), "migration");
        assertThat(assertThrows(PausedException.class, daily::hold).pause().reason()).isEqualTo("migration");
        fake.resume(key);
        assertThat(daily.run(Lock::check)).isTrue();
        assertThat(fake.outcomes(key)).containsExactly(Outcome.INTERRUPTED, Outcome.SUCCEEDED);

        Lock notStoppable = fake.holdElsewhere(key);
        assertThrows(IllegalStateException.class, () -> fake.stop(key, "a test"));
        notStoppable.close();
    }
}
