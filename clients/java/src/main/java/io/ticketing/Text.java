package io.ticketing;

import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads files and values as people save and type them. */
final class Text {
    static final String INVISIBLE = "[\\p{IsWhite_Space}\\x{feff}\\x{200b}]";
    static final String QUOTE = "[\"'`\\x{201c}\\x{201d}\\x{2018}\\x{2019}]";

    private static final Pattern MARGINS = Pattern.compile("\\A" + INVISIBLE + "+|" + INVISIBLE + "+\\z");
    /** The characters that can reverse a line or steer a terminal. JSON escapes only some of them. */
    private static final Pattern HIDDEN = Pattern.compile("[\\p{Cc}\\p{Cf}]");

    private Text() {
    }

    /** Removes white space, zero-width spaces and byte order marks around a value. */
    static String trim(String value) {
        return MARGINS.matcher(value).replaceAll("");
    }

    /** Reports whether a text has one or more ASCII digits, up to a limit, and nothing else. */
    static boolean isDigits(String text, int limit) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < '0' || text.charAt(i) > '9') {
                return false;
            }
        }
        return !text.isEmpty() && text.length() <= limit;
    }

    /** Quotes a text of another client, so that it can't forge a line of the log. */
    static String quote(String text) {
        String json = new JsonPrimitive(text).toString();
        return HIDDEN.matcher(json).replaceAll(match -> Matcher.quoteReplacement(escape(match.group())));
    }

    private static String escape(String text) {
        return text.chars().mapToObj(unit -> String.format("\\u%04x", unit)).collect(Collectors.joining());
    }

    /** Reads a file in UTF-8. Invalid bytes become U+FFFD, because comments in PEM may be Latin-1. */
    static String read(Path file, int limit) throws IOException {
        byte[] data;
        try (InputStream in = Files.newInputStream(file)) {
            data = in.readNBytes(limit + 1);
        } catch (NoSuchFileException e) {
            throw new IOException("no such file" + pathHint(file.toString()), e);
        }
        if (data.length > limit) {
            throw new IOException("file too large: the limit is " + limit + " bytes");
        }
        String text = new String(data, StandardCharsets.UTF_8);
        if (text.contains("\0")) {
            throw new IOException("the text is not in UTF-8; save it as UTF-8");
        }
        return text;
    }

    /** Names what a shell would have replaced in a path. */
    private static String pathHint(String name) {
        String path = "/" + name.replace('\\', '/');
        if (!trim(name).equals(name)) {
            return "; the white space around it counts as part of the path: remove it";
        }
        if (path.matches("(?s).*" + QUOTE)) {
            return "; the quotes count as part of the path: remove them";
        }
        if (path.contains("/~")) {
            return "; ~ is not expanded to a home directory: use the full path";
        }
        return path.contains("/$") ? "; variables are not expanded: use the full path" : "";
    }
}
