package io.ticketing;

import com.google.gson.JsonObject;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;

/** The options of a {@link LockRequest} that decide to which period a run belongs. Each is null until it is set. */
final class PeriodOptions {
    Duration oncePer;
    ZoneId zone;
    Instant scheduledAt;
    Instant startedAt;

    /** Adds the zone and the start to the fields of a periodic job, and returns its period. Other requests get null. */
    Period choose(List<String> keys, JsonObject fields, Duration overdue, String cronZone) {
        boolean hasSchedule = fields.has("schedule");
        Terms.require(keys, hasSchedule || !fields.has("late_after"), "lateAfter needs a schedule");
        if (!hasSchedule && oncePer == null) {
            Terms.require(keys, zone == null && scheduledAt == null && startedAt == null && !fields.has("again"),
                    "zone, scheduledAt, startedAt and again need oncePer or a schedule");
            return null;
        }
        Terms.require(keys, !hasSchedule || oncePer == null, "oncePer and schedule exclude each other");
        Terms.require(keys, keys.size() == 1, "a period or a schedule needs exactly one key");
        if (oncePer != null && !overdue.isZero() && overdue.compareTo(oncePer) <= 0) {
            Transport.LOG.log(Level.WARNING, "job \"{0}\": overdue is not longer than the period, "
                    + "so the job can be reported although no run is missing", keys.get(0));
        }

        ZoneId calendar = zone != null ? zone : Period.defaultZone(hasSchedule ? cronZone : null);
        Instant start = scheduledAt != null ? scheduledAt : Objects.requireNonNullElseGet(startedAt, Instant::now);
        // Only a schedule tells the two apart.
        boolean mayBeEarly = hasSchedule && scheduledAt == null;
        fields.addProperty("zone", Period.nameOf(calendar));
        fields.addProperty(mayBeEarly ? "started_at" : "scheduled_at", Period.format(start));
        return new Period(oncePer, start, calendar, fields.has("again"));
    }
}
