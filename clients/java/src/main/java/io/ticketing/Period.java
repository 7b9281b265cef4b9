package io.ticketing;

import com.google.gson.JsonObject;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneRules;

/** The period or tick to which one run belongs. docs/internals/CLIENT.md has the rules. */
final class Period {
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration WEEK = Duration.ofDays(7);
    private static final long HOUR_SECONDS = 3600;
    /** The last Monday before the Unix epoch, in seconds. */
    private static final long MONDAY = -3 * DAY.toSeconds();
    /** A call with less of its period left is a late one. It tries once, and has some time to reach a server. */
    private static final Duration SHORTEST_WAIT = Duration.ofMillis(250);
    private static final Duration LATE_CALL_TIME = Duration.ofSeconds(30);
    private static final Duration MAX_EARLY = Duration.ofMinutes(1);
    /** A scheduler may call this much before a tick. */
    private static final Duration EARLY_CALL = Duration.ofSeconds(6);
    /** A scheduler's call stops waiting this long before the next tick, so that it has returned by then. */
    private static final Duration RETURN_TIME = Duration.ofSeconds(1);

    private final Instant called = Instant.now();
    private final Instant start;
    /** Null with a schedule. */
    private final Duration length;
    private final boolean again;
    /** Null until a server has named the next tick. */
    private Instant end;
    /** A scheduler makes the call, and will make another one when the period ends. */
    private boolean yields;
    /** Stands in for the end while that is unknown. It may be null. */
    private Instant earliestEnd;

    Period(Duration length, Instant start, ZoneId zone, boolean again) {
        this.length = length;
        this.start = start;
        this.again = again;
        end = length == null ? null : end(length, start, zone);
    }

    static boolean isValid(Duration length) {
        boolean wholeSeconds = length.getNano() == 0 && length.toSeconds() > 0;
        return length.equals(WEEK) || wholeSeconds && DAY.toSeconds() % length.toSeconds() == 0;
    }

    /** Returns the zone that CRON_TZ names, or the JVM's if that is null. */
    static ZoneId defaultZone(String cronZone) {
        try {
            return cronZone == null ? ZoneId.systemDefault() : ZoneId.of(cronZone);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "unknown zone " + Text.quote(cronZone) + " in CRON_TZ: use a name such as Europe/Berlin", e);
        }
    }

    /** Returns the name by which a server knows a zone. Java has names of its own for fixed offsets. */
    static String nameOf(ZoneId zone) {
        if (zone.normalized() instanceof ZoneOffset offset && offset.getTotalSeconds() % HOUR_SECONDS == 0) {
            long hours = offset.getTotalSeconds() / HOUR_SECONDS;
            return hours == 0 ? "UTC" : "Etc/GMT" + (hours > 0 ? "-" : "+") + Math.abs(hours);
        }
        return zone.getId();
    }

    static String format(Instant time) {
        return time.truncatedTo(ChronoUnit.MILLIS).toString();
    }

    /** Returns the end of the period that contains a time. Periods count from local midnight, and weeks from Monday. */
    static Instant end(Duration length, Instant time, ZoneId zone) {
        ZoneRules rules = zone.getRules();
        long now = time.getEpochSecond();
        long step = length.toSeconds();
        long offset = offsetAt(now, rules);
        long wall = now + offset;

        // When the clock is set back, periods of up to an hour repeat with it. A longer one ends only once.
        boolean repeats = step <= HOUR_SECONDS;
        long dayBefore = now - DAY.toSeconds();
        if (!repeats && offsetAt(dayBefore, rules) > offset) {
            wall = Math.max(wall, changeAfter(dayBefore, rules) - 1 + offsetAt(dayBefore, rules));
        }

        long end = wall - Math.floorMod(wall - MONDAY, step) + step - offset;
        long shift = offsetAt(end, rules) - offset;
        if (!repeats && shift != 0) {
            end = Math.max(end - shift, changeAfter(now, rules));
        } else if (shift % step != 0) {
            end = changeAfter(now, rules);
        }
        return Instant.ofEpochSecond(end);
    }

    private static long offsetAt(long second, ZoneRules rules) {
        return rules.getOffset(Instant.ofEpochSecond(second)).getTotalSeconds();
    }

    private static long changeAfter(long second, ZoneRules rules) {
        return rules.nextTransition(Instant.ofEpochSecond(second)).toEpochSecond();
    }

    /** Adds this machine's time to an attempt. The server ends the wait by it. */
    void addClock(JsonObject attempt) {
        attempt.addProperty("clock", format(Instant.now()));
    }

    /** Takes the next tick from an answer. */
    void learn(Answer answer) {
        if (end == null) {
            end = answer.time("period_end").orElse(null);
        }
    }

    /** Ends the wait in time for a scheduler's next call. */
    void yieldToNextCall() {
        yields = !again;
    }

    /** Assumes the earliest next tick that a schedule can have, until a server names the real one. */
    void assumeEnd(String schedule) {
        earliestEnd = called.plus(EARLY_CALL).truncatedTo(ChronoUnit.MINUTES).plus(Crontab.shortestGap(schedule));
    }

    /** Returns how long the call may wait before it must return to its scheduler. */
    Duration untilYield() {
        Instant nextCall = end != null ? end : earliestEnd;
        if (!yields || nextCall == null) {
            return Deadline.FOREVER;
        }
        return Deadline.max(Duration.between(Instant.now(), nextCall.minus(RETURN_TIME)), Duration.ZERO);
    }

    /** Throws if it is too late for the work to start. The reason says what has delayed it. */
    void check(String key, String reason, Throwable cause) {
        if (again || end == null) {
            return;
        }
        boolean isLateCall = end.isBefore(called.plus(SHORTEST_WAIT));
        Instant limit = isLateCall ? called.plus(LATE_CALL_TIME) : end;
        if (!Instant.now().isBefore(limit)) {
            throw new TicketingException("acquire", key, "period_over",
                    "the period ended at " + end + " before the work could start: " + reason, cause);
        }
    }

    /** Reports whether the answer "done" is certainly meant for this run. */
    boolean expects(Answer done) {
        boolean namesSuccess = done.body().has("success");
        boolean samePeriod = done.time("period_end").filter(time -> time.equals(end)).isPresent();
        boolean expected = namesSuccess ? done.flag("success", "expected") : samePeriod;
        if (length == null) {
            return expected;
        }
        Duration early = Deadline.min(MAX_EARLY, length.dividedBy(10));
        boolean mayBeForNextPeriod = Duration.between(start, end).compareTo(early) <= 0;
        return expected && !mayBeForNextPeriod;
    }
}
