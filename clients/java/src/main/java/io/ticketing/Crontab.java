package io.ticketing;

import java.time.Duration;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the minutes of a schedule. Only a server understands all its fields. */
final class Crontab {
    private static final int MINUTES = 60;
    private static final Pattern ITEM =
            Pattern.compile("(?:[*?]|(?<low>\\d{1,2})(?:-(?<high>\\d{1,2}))?)(?:/(?<step>\\d{1,9}))?");

    private Crontab() {
    }

    /** Returns a time that always lies between two ticks: 1 to 60 minutes, and 1 for a text that it can't read. */
    static Duration shortestGap(String schedule) {
        TreeSet<Integer> minutes = new TreeSet<>();
        for (String part : schedule.split(";", -1)) {
            String field = part.strip().split("\\s+")[0];
            for (String item : field.startsWith("@") ? new String[] {"0"} : field.split(",", -1)) {
                TreeSet<Integer> named = minutesOf(item);
                if (named.isEmpty()) {
                    return Duration.ofMinutes(1);
                }
                minutes.addAll(named);
            }
        }

        int gap = MINUTES;
        int previous = minutes.last() - MINUTES;
        for (int minute : minutes) {
            gap = Math.min(gap, minute - previous);
            previous = minute;
        }
        return Duration.ofMinutes(gap);
    }

    /** Returns the minutes of an item such as "7-59/15", or none if it is invalid. */
    private static TreeSet<Integer> minutesOf(String item) {
        TreeSet<Integer> minutes = new TreeSet<>();
        Matcher parts = ITEM.matcher(item);
        if (!parts.matches()) {
            return minutes;
        }
        boolean isOneNumber = parts.group("low") != null && parts.group("step") == null;
        int low = number(parts, "low", 0);
        int high = number(parts, "high", isOneNumber ? low : MINUTES - 1);
        int step = number(parts, "step", 1);
        if (high >= MINUTES || step < 1) {
            return minutes;
        }
        for (int minute = low; minute <= high; minute += step) {
            minutes.add(minute);
        }
        return minutes;
    }

    private static int number(Matcher parts, String name, int otherwise) {
        String digits = parts.group(name);
        return digits == null ? otherwise : Integer.parseInt(digits);
    }
}
