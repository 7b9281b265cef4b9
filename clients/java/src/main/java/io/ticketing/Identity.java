package io.ticketing;

import java.math.BigInteger;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names a cluster. A restore, recovery or move keeps the origin, and has a new life and a higher generation. */
record Identity(String origin, String life, BigInteger generation) {
    static final String HEADER = "Ticketing-Identity";
    static final String AGE_HEADER = "Ticketing-Age-Ms";
    /** That of a server in memory. */
    static final Identity NONE = new Identity("", "", BigInteger.ZERO);

    private static final Pattern FORMAT = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})-([0-9]{1,20})");
    private static final int MAX_AGE_DIGITS = 12;
    /** A move to new addresses keeps this many hexadecimal digits at the end of the life. */
    private static final int KEPT_DIGITS = 8;

    static Identity parse(String header) {
        Matcher parts = FORMAT.matcher(header);
        return parts.matches() ? new Identity(parts.group(1), parts.group(2), new BigInteger(parts.group(3))) : NONE;
    }

    /** Returns the age of an origin, or zero if the header has none. */
    static Duration parseAge(String header) {
        return Text.isDigits(header, MAX_AGE_DIGITS) ? Duration.ofMillis(Long.parseLong(header)) : Duration.ZERO;
    }

    boolean isNone() {
        return equals(NONE);
    }

    boolean succeeds(Identity other) {
        return origin.equals(other.origin) && generation.compareTo(other.generation) > 0;
    }

    /** Reports whether only moves to new addresses have led from the other identity to this one. */
    boolean movedFrom(Identity other) {
        int start = life.length() - KEPT_DIGITS;
        return succeeds(other) && life.regionMatches(start, other.life, start, KEPT_DIGITS);
    }

    /** Reports whether these are two clusters, of which neither replaces the other. */
    boolean rivals(Identity other) {
        if (isNone() || other.isNone() || equals(other)) {
            return false;
        }
        return !origin.equals(other.origin) || generation.equals(other.generation);
    }

    @Override
    public String toString() {
        return isNone() ? "none" : origin + "-" + life + "-" + generation;
    }
}
