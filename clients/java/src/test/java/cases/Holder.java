package cases;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Scope;
import io.ticketing.AlreadyDoneException;
import io.ticketing.Blocker;
import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import io.ticketing.Outcome;
import io.ticketing.PausedException;
import io.ticketing.TicketingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One "hold" command, with the commands of its work. */
final class Holder {
    /** The first lock of each ID. It stays here after its end. */
    static final Map<String, Lock> GRANTED = new ConcurrentHashMap<>();

    private static final Locks LOCKS = Locks.fromEnvironment();
    private static final Map<String, Locks> BY_FILE = new ConcurrentHashMap<>();
    private static final Duration ENDLESS = Duration.ofDays(1);

    private final Driver driver;
    private final String[] keys;
    private final Map<String, String> options = new HashMap<>();
    private final String form;
    private final Optional<Duration> wait;
    private final boolean isElection;
    private boolean isPaused;
    private String blocker = "";
    private volatile Throwable ownFailure;

    Holder(Driver driver, List<String> command) {
        this.driver = driver;
        keys = command.get(1).split(",");
        command.stream().skip(2).map(word -> word.split("=", 2)).forEach(pair -> options.put(pair[0], pair[1]));
        form = options.remove("form");
        isElection = options.remove("elect") != null;
        wait = Optional.ofNullable(options.remove("wait")).map(Holder::seconds);
    }

    void hold() {
        String end;
        Scope scope = enterTrace(options.remove("trace"));
        try (scope) {
            end = call(request());
        } catch (Throwable failure) {
            end = describe(failure);
        }
        driver.say("end " + end);
    }

    private static Scope enterTrace(String traceparent) {
        if (traceparent == null) {
            return Scope.noop();
        }
        String[] parts = traceparent.split("-");
        TraceFlags flags = TraceFlags.fromHex(parts[3], 0);
        return Span.wrap(SpanContext.create(parts[1], parts[2], flags, TraceState.getDefault())).makeCurrent();
    }

    private static Duration seconds(String number) {
        return Duration.ofSeconds(Long.parseLong(number));
    }

    private LockRequest request() {
        String file = options.remove("client");
        Locks locks = file == null ? LOCKS
                : BY_FILE.computeIfAbsent(file, path -> Locks.builder().clientFile(Path.of(path)).build());
        LockRequest request = locks.requestAll(keys).onPause(pause -> isPaused = true);
        request.onHeld(held -> blocker = describeBlocker(held, held.toString()));
        options.forEach((name, value) -> set(request, name, value));
        return request;
    }

    private static void set(LockRequest request, String name, String value) {
        switch (name) {
            case "lease" -> request.lease(seconds(value));
            case "slots" -> request.slots(Integer.parseInt(value));
            case "shared" -> request.shared();
            case "job" -> request.job();
            case "schedule" -> request.schedule(value.replace('_', ' ')).zone(ZoneOffset.UTC);
            case "period" -> request.oncePer(seconds(value)).zone(ZoneOffset.UTC);
            case "at" -> request.scheduledAt(Instant.EPOCH.plus(seconds(value)));
            case "again" -> request.again();
            case "every-call" -> request.everyCall();
            case "cooldown" -> request.cooldown(seconds(value));
            case "minimum" -> request.minimum(seconds(value));
            case "maximum" -> request.maximum(seconds(value));
            case "stoppable" -> request.stoppable(Boolean.parseBoolean(value));
            default -> throw new IllegalStateException("unknown option " + name);
        }
    }

    private String call(LockRequest request) throws Exception {
        if (isElection) {
            return request.elect(lock -> {
                work(lock);
                return "ok";
            });
        }
        switch (form) {
            case "run" -> {
                boolean ran = wait.isPresent() ? request.tryRun(wait.get(), this::work) : request.run(this::work);
                return ran ? "ok" : whySkipped();
            }
            case "block" -> {
                boolean needsOutcome = Stream.of("schedule", "period", "cooldown").anyMatch(options::containsKey);
                if (needsOutcome) {
                    request.defaultOutcome(Outcome.FAILED);
                }
                Optional<Lock> granted = wait.isPresent() ? request.tryHold(wait.get()) : Optional.of(request.hold());
                if (granted.isEmpty()) {
                    return whySkipped();
                }
                try (Lock lock = granted.get()) {
                    work(lock);
                    if (needsOutcome) {
                        lock.close(Outcome.SUCCEEDED);
                    }
                }
                return "ok";
            }
            case "scheduler" -> {
                (wait.isPresent() ? request.asRunnable(wait.get(), this::work) : request.asRunnable(this::work)).run();
                return "ok";
            }
            default -> throw new IllegalStateException("unknown form " + form);
        }
    }

    private String whySkipped() {
        if (isPaused) {
            return "paused";
        }
        return wait.isPresent() ? "held" + blocker : "done";
    }

    private static String describeBlocker(Blocker held, String message) {
        String name = HexFormat.of().formatHex(held.holder().getBytes(StandardCharsets.UTF_8));
        return " " + held.holderCount() + " " + held.heldFor().toMillis() + " x" + name + " " + message;
    }

    private void work(Lock lock) throws Exception {
        GRANTED.putIfAbsent(driver.id, lock);
        String tokens = Stream.of(keys).map(key -> Long.toUnsignedString(lock.forKey(key).token()))
                .collect(Collectors.joining(","));
        driver.say("held " + tokens + " " + lock.tick().map(tick -> Long.toString(tick.getEpochSecond())).orElse("-"));
        while (true) {
            List<String> command = driver.next();
            switch (command.get(0)) {
                case "return" -> {
                    return;
                }
                case "fail" -> throw own(new Exception("the work has failed"));
                case "panic" -> throw own(new AssertionError("the work has crashed"));
                case "timeout" -> throw own(new TimeoutException("the work took too long"));
                case "check" -> {
                    lock.check();
                    driver.say("valid");
                }
                case "extend" -> {
                    lock.extend();
                    driver.say("extended");
                }
                case "await" -> await(lock);
                case "hold" -> new Holder(driver, command).hold();
                default -> driver.say("unsupported");
            }
        }
    }

    private <T extends Throwable> T own(T failure) {
        ownFailure = failure;
        return failure;
    }

    /** Only a lambda gets an interrupt from the library. */
    private void await(Lock lock) throws InterruptedException {
        if (form.equals("block")) {
            lock.awaitEnd(ENDLESS);
            lock.check();
        } else {
            Thread.sleep(ENDLESS.toMillis());
        }
    }

    private String describe(Throwable failure) {
        List<TicketingException> errors = Stream.concat(Stream.of(failure), Stream.of(failure.getSuppressed()))
                .flatMap(each -> each instanceof TicketingException e ? Stream.of(e) : Stream.empty()).toList();
        for (String code : List.of("stopped", "lost")) {
            for (TicketingException error : errors) {
                if (error.code().equals(code)) {
                    return code.equals("lost") ? code + " " + error.getMessage() : code;
                }
            }
        }
        if (failure == ownFailure) {
            return "failed";
        }
        if (failure instanceof TicketingException e) {
            return switch (e.code()) {
                case "nested", "dropped", "unauthorized", "invalid", "unconfirmed" -> e.code();
                case "period_over" -> "period-over"
                        + e.blocker().map(held -> describeBlocker(held, e.getMessage())).orElse("");
                case "unreachable", "unknown", "no_leader", "busy" -> "unavailable " + Driver.error(e);
                case "not_recorded" -> "unconfirmed";
                default -> Driver.error(e);
            };
        }
        return Map.<Class<?>, String>of(InterruptedException.class, "cancelled", PausedException.class, "paused",
                AlreadyDoneException.class, "done", IllegalArgumentException.class, "invalid")
                .getOrDefault(failure.getClass(), Driver.error(failure));
    }
}
