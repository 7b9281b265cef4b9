package io.ticketing;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Answers the requests of this library from memory, for {@link FakeLocks}. */
final class FakeServer implements Endpoint {
    private static final long SHARED = 0xffff_ffffL;
    private static final Duration TICK = Duration.ofMinutes(1);

    private final Map<String, Key> keys = new HashMap<>();
    private final Set<String> cancelledClaims = new HashSet<>();
    private long lastToken;

    private static final class Key {
        private final List<Entry> holders = new ArrayList<>();
        private final List<Entry> evicted = new ArrayList<>();
        private final List<Outcome> outcomes = new ArrayList<>();
        private final List<String> outputs = new ArrayList<>();
        private Pause pause;
        private Deadline coolsUntil = Deadline.now();
        private Entry lastSuccess;
        private Instant succeededAt;
        private long version = 1;

        boolean admits(Request request) {
            long slots = holders.stream().mapToLong(held -> held.request().slots()).reduce(request.slots(), Math::min);
            return holders.size() < slots && unavailableFor().isZero();
        }

        Duration pausedFor() {
            return pause == null ? Duration.ZERO
                    : Deadline.max(Duration.between(Instant.now(), pause.until()), Duration.ZERO);
        }

        Duration unavailableFor() {
            return Deadline.max(coolsUntil.left(), pausedFor());
        }

        boolean isDone(Request request) {
            return request.isPeriodic() && !request.has("again") && lastSuccess != null
                    && !lastSuccess.request().periodEnd().isBefore(request.periodEnd());
        }
    }

    private record Entry(String token, Request request, Deadline since, Deadline minimumEnd) {
    }

    private record Request(JsonObject fields) {
        boolean has(String name) {
            return fields.has(name);
        }

        String text(String name) {
            return has(name) ? fields.get(name).getAsString() : "";
        }

        Duration time(String name) {
            return has(name) ? Duration.ofMillis(Long.parseLong(text(name).replace("ms", ""))) : Duration.ZERO;
        }

        long slots() {
            long limited = has("slots") ? fields.get("slots").getAsLong() : 1;
            return has("shared") ? SHARED : limited;
        }

        boolean isPeriodic() {
            return has("zone");
        }

        Instant start() {
            return Instant.parse(text(has("scheduled_at") ? "scheduled_at" : "started_at"));
        }

        Instant periodEnd() {
            return Period.end(has("once_per") ? time("once_per") : TICK, start(), ZoneId.of(text("zone")));
        }
    }

    @Override
    public Exchange exchange(String operation, String json, Diagnosis diagnosis, Identity required) {
        return Exchange.inThread(() -> answer(operation, json));
    }

    private synchronized Answer answer(String operation, String json) throws InterruptedException {
        Deadline sent = Deadline.now();
        if (operation.equals(READY)) {
            return Answer.parse(operation, 200, "{\"ready\": true}", sent);
        }
        Request request = new Request(JsonParser.parseString(json).getAsJsonObject());
        JsonObject body = Batch.isBatch(operation) ? decideBatch(Batch.single(operation), request, sent)
                : decide(operation, request, sent);
        return Answer.parse(operation, body.has("code") ? 409 : 200, body.toString(), sent);
    }

    private JsonObject decide(String operation, Request request, Deadline arrived) throws InterruptedException {
        Key key = key(request.text("key"));
        return switch (operation) {
            case "acquire" -> acquire(key, request, arrived);
            case "renew" -> renew(key, request);
            case "release" -> release(key, request);
            case "cancel" -> cancel(key, request);
            default -> holders(key, request);
        };
    }

    private JsonObject decideBatch(String operation, Request batch, Deadline arrived) throws InterruptedException {
        JsonArray results = new JsonArray();
        boolean hasStopped = false;
        for (JsonElement element : batch.fields().getAsJsonArray("locks")) {
            JsonObject entry = element.getAsJsonObject();
            entry.addProperty("name", batch.text("name"));
            JsonObject result = hasStopped ? error("not_tried", "an earlier entry was not granted")
                    : decide(operation, new Request(entry), arrived);
            hasStopped = batch.has("ordered") && result.has("code");
            results.add(result);
        }
        JsonObject body = new JsonObject();
        body.add("results", results);
        return body;
    }

    synchronized boolean evict(String name) {
        Key key = key(name);
        List<Entry> holders = List.copyOf(key.holders);
        holders.forEach(entry -> end(key, entry, entry.minimumEnd().left()));
        key.evicted.addAll(holders);
        return !holders.isEmpty();
    }

    synchronized boolean isHeld(String name) {
        return !key(name).holders.isEmpty();
    }

    synchronized List<Outcome> outcomes(String name) {
        return List.copyOf(key(name).outcomes);
    }

    synchronized List<String> outputs(String name) {
        return List.copyOf(key(name).outputs);
    }

    /** Replaces the pause of a job. Null ends it. */
    synchronized void pause(String name, Pause pause) {
        key(name).pause = pause;
        notifyAll();
    }

    private Key key(String name) {
        return keys.computeIfAbsent(name, unused -> new Key());
    }

    private JsonObject acquire(Key key, Request request, Deadline arrived) throws InterruptedException {
        Deadline waitEnd = arrived.plus(request.time("wait"));
        Deadline pollEnd = arrived.plus(Deadline.min(request.time("wait"), request.time("poll")));
        while (!cancelledClaims.contains(request.text("claim"))) {
            Optional<Entry> own = find(key.holders, "claim", request);
            if (own.isPresent()) {
                return grant(own.get(), arrived);
            }
            if (key.isDone(request)) {
                return done(key, request);
            }
            if (key.admits(request)) {
                lastToken++;
                Deadline now = Deadline.now();
                Entry entry = new Entry(Long.toString(lastToken), request, now, now.plus(request.time("minimum")));
                key.holders.add(entry);
                changed(key);
                return grant(entry, arrived);
            }
            boolean skips = request.has("skip_paused") && !key.pausedFor().isZero();
            if (skips || waitEnd.passed()) {
                return withPause(key, held(key));
            }
            if (pollEnd.passed()) {
                return withPause(key, error("waiting", "the claim still waits"));
            }
            Duration sleep = key.unavailableFor().isZero() ? pollEnd.left() : key.unavailableFor();
            TimeUnit.NANOSECONDS.timedWait(this, Deadline.min(sleep, pollEnd.left()).toNanos());
        }
        return error("superseded", "the claim was cancelled");
    }

    private static JsonObject grant(Entry entry, Deadline arrived) {
        Request request = entry.request();
        JsonObject body = new JsonObject();
        body.addProperty("token", entry.token());
        body.addProperty("valid_ms", arrived.elapsed().plus(request.time("lease")).toMillis());
        body.addProperty("exclusive", request.slots() == 1);
        body.addProperty("durable", true);
        if (request.has("schedule")) {
            body.addProperty("tick", request.periodEnd().minus(TICK).toString());
        }
        return body;
    }

    private static JsonObject held(Key key) {
        JsonObject body = error("held", "the key stayed locked for the entire wait");
        if (!key.coolsUntil.passed()) {
            body.addProperty("cooldown_ms", key.coolsUntil.left().toMillis());
        }
        if (!key.holders.isEmpty() && key.pausedFor().isZero()) {
            Entry oldest = Collections.min(key.holders, Comparator.comparingLong(held -> held.request().slots()));
            body.addProperty("holder", oldest.request().text("name"));
            body.addProperty("holder_note", oldest.request().text("note"));
            body.addProperty("held_ms", Math.max(oldest.since().elapsed().toMillis(), 1));
            body.addProperty("holder_count", key.holders.size());
        }
        return body;
    }

    private static JsonObject withPause(Key key, JsonObject body) {
        if (!key.pausedFor().isZero()) {
            body.addProperty("paused_until", key.pause.until().toString());
            body.addProperty("by", key.pause.by());
            body.addProperty("reason", key.pause.reason());
        }
        return body;
    }

    private static JsonObject done(Key key, Request request) {
        Request earlier = key.lastSuccess.request();
        JsonObject success = new JsonObject();
        success.addProperty("at", key.succeededAt.toString());
        success.addProperty("by", earlier.text("name"));
        success.addProperty("for", earlier.start().toString());
        success.addProperty("expected", earlier.periodEnd().equals(request.periodEnd()));
        JsonObject body = error("done", "the job has already succeeded in this period");
        body.addProperty("period_end", earlier.periodEnd().toString());
        body.add("success", success);
        return body;
    }

    private static JsonObject renew(Key key, Request request) {
        if (find(key.holders, "token", request).isEmpty()) {
            return notCurrent();
        }
        JsonObject body = new JsonObject();
        body.addProperty("valid_ms", request.time("lease").toMillis());
        return body;
    }

    private JsonObject release(Key key, Request request) {
        Optional<Entry> current = find(key.holders, "token", request);
        Optional<Entry> evicted = find(key.evicted, "token", request);
        if (request.has("cooldown") && current.filter(entry -> entry.request().slots() > 1).isPresent()) {
            return error("invalid", "a cooldown needs an exclusive lock");
        }
        if (request.has("outcome") && (current.isPresent() || evicted.isPresent())) {
            key.outcomes.add(Outcome.valueOf(request.text("outcome").toUpperCase(Locale.ROOT)));
        }
        if (request.has("output")) {
            key.outputs.add(request.text("output"));
        }
        evicted.ifPresent(key.evicted::remove);
        if (current.isEmpty()) {
            return notCurrent();
        }

        Entry entry = current.get();
        boolean succeeded = request.text("outcome").equals(Outcome.SUCCEEDED.wireName());
        if (succeeded && entry.request().isPeriodic()) {
            boolean isLatest = key.lastSuccess == null
                    || key.lastSuccess.request().periodEnd().isBefore(entry.request().periodEnd());
            if (isLatest) {
                key.lastSuccess = entry;
                key.succeededAt = Instant.now();
            }
        }
        end(key, entry, Deadline.max(entry.minimumEnd().left(), request.time("cooldown")));
        return released(true);
    }

    private JsonObject cancel(Key key, Request request) {
        cancelledClaims.add(request.text("claim"));
        Optional<Entry> current = find(key.holders, "claim", request);
        current.ifPresent(entry -> end(key, entry, Duration.ZERO));
        if (find(key.evicted, "claim", request).filter(entry -> !entry.minimumEnd().passed()).isPresent()) {
            key.coolsUntil = Deadline.now();
            changed(key);
        }
        return released(current.isPresent());
    }

    private JsonObject holders(Key key, Request request) throws InterruptedException {
        Deadline waitEnd = Deadline.after(request.time("wait"));
        while (request.text("version").equals(Long.toString(key.version)) && !waitEnd.passed()) {
            TimeUnit.NANOSECONDS.timedWait(this, waitEnd.left().toNanos());
        }
        JsonArray list = new JsonArray();
        for (Entry entry : key.holders) {
            JsonObject holder = new JsonObject();
            holder.addProperty("token", entry.token());
            holder.addProperty("name", entry.request().text("name"));
            holder.addProperty("note", entry.request().text("note"));
            holder.addProperty("slots", entry.request().slots());
            list.add(holder);
        }
        JsonObject body = new JsonObject();
        body.addProperty("version", Long.toString(key.version));
        body.addProperty("count", list.size());
        body.add("holders", list);
        return body;
    }

    private void end(Key key, Entry entry, Duration cooldown) {
        key.holders.remove(entry);
        key.coolsUntil = Deadline.after(cooldown);
        changed(key);
    }

    private void changed(Key key) {
        key.version++;
        notifyAll();
    }

    /** Finds the entry that a request names by its "token" or its "claim". */
    private static Optional<Entry> find(List<Entry> entries, String field, Request request) {
        String wanted = request.text(field);
        return entries.stream()
                .filter(entry -> wanted.equals(field.equals("token") ? entry.token() : entry.request().text(field)))
                .findFirst();
    }

    private static JsonObject released(boolean released) {
        JsonObject body = new JsonObject();
        body.addProperty("released", released);
        return body;
    }

    private static JsonObject notCurrent() {
        return error("not_current", "the token doesn't hold this lock");
    }

    private static JsonObject error(String code, String message) {
        JsonObject body = new JsonObject();
        body.addProperty("code", code);
        body.addProperty("message", message);
        return body;
    }

    @Override
    public String toString() {
        return "fake";
    }
}
