package io.ticketing;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks, parses and prints durations as the commands do. */
final class Durations {
    private static final Pattern PART = Pattern.compile("\\G(\\d{1,9}(?:\\.\\d{0,9})?|\\.\\d{1,9})\\s*([a-zA-Z]+)\\s*");
    private static final String ADVICE = "use a number with a unit, such as 500ms, 30s or 1min";

    private Durations() {
    }

    /** Returns the time if it is in range. */
    static Duration check(String what, Duration time, Duration least, Duration most) {
        if (time.compareTo(least) < 0 || time.compareTo(most) > 0) {
            String range = most.equals(Deadline.FOREVER) ? " or more" : " to " + show(most);
            throw new IllegalArgumentException("invalid " + what + ": " + show(time) + "; use " + show(least) + range);
        }
        return time;
    }

    static Duration checkNotNegative(String what, Duration time) {
        return check(what, Deadline.min(time, Deadline.FOREVER), Duration.ZERO, Deadline.FOREVER);
    }

    static Duration checkPositive(String what, Duration time) {
        return check(what, Deadline.min(time, Deadline.FOREVER), Duration.ofMillis(1), Deadline.FOREVER);
    }

    /** Formats a duration for a request, rounded up to milliseconds. */
    static String millis(Duration time) {
        return time.plusNanos(999_999).toMillis() + "ms";
    }

    /** Formats a duration for people, such as "27d" or "1m30s". */
    static String show(Duration time) {
        boolean wholeDays = time.toDays() > 0 && time.equals(Duration.ofDays(time.toDays()));
        return wholeDays ? time.toDays() + "d" : time.toString().substring("PT".length()).toLowerCase(Locale.ROOT);
    }

    /** Parses a duration such as "10s", "1m30s" or "2 seconds". */
    static Duration parse(String what, String text) {
        Matcher part = PART.matcher(text);
        Duration sum = Duration.ZERO;
        int end = 0;
        while (part.find() && unitMillis(part.group(2)) != 0) {
            BigDecimal millis = new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unitMillis(part.group(2))));
            sum = sum.plusMillis(millis.longValue());
            end = part.end();
        }
        if (end == 0 || end < text.length()) {
            throw new IllegalArgumentException("invalid " + what + " " + Text.quote(text) + ": " + ADVICE);
        }
        return sum;
    }

    /** Returns 0 for an unknown unit. "M" is one, because it means months to systemd. */
    private static long unitMillis(String unit) {
        return switch (unit.equals("m") ? "min" : unit.toLowerCase(Locale.ROOT)) {
            case "ms", "msec", "millisecond", "milliseconds" -> 1;
            case "s", "sec", "secs", "second", "seconds" -> 1000;
            case "min", "mins", "minute", "minutes" -> 60_000;
            case "h", "hr", "hrs", "hour", "hours" -> 3_600_000;
            case "d", "day", "days" -> 86_400_000;
            default -> 0;
        };
    }
}
