package io.ticketing;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Reads client tokens. No error repeats a part of a token. */
final class Credentials {
    private static final int MAX_TOKEN_BYTES = 4 << 10;
    private static final Pattern PRINTABLE = Pattern.compile("[ -~]+");
    /** Equals signs at the end are the padding of base64. */
    private static final Pattern ASSIGNMENT = Pattern.compile("[^=]+=.*[^=].*");

    private Credentials() {
    }

    static String checkToken(String text) {
        String token = Text.trim(text);
        if (!PRINTABLE.matcher(token).matches()) {
            throw new IllegalArgumentException(
                    "invalid client token: it must be one line of printable ASCII" + hint(token));
        }
        return token;
    }

    static String readToken(Path file) {
        try {
            return checkToken(Text.read(file, MAX_TOKEN_BYTES));
        } catch (IOException | IllegalArgumentException e) {
            throw unreadable("the client token", file, e);
        }
    }

    static IllegalArgumentException unreadable(String what, Path file, Exception cause) {
        boolean ownText = cause.getClass() == IOException.class || cause instanceof IllegalArgumentException;
        String reason = ownText ? cause.getMessage() : cause.toString();
        return new IllegalArgumentException("read " + what + " from " + file + ": " + reason, cause);
    }

    /**
     * Returns a suffix that names what looks like a mistake in a token, or "". Quotes, spaces and equals signs are
     * valid in a token, so they can't be removed.
     */
    static String hint(String token) {
        if (token.isEmpty()) {
            return "; it is empty";
        }
        if (token.contains("\n") || token.contains("\r")) {
            return "; it has several lines: use only the token";
        }
        if (token.matches(Text.QUOTE + ".*" + Text.QUOTE)) {
            return "; the quotes around it count as part of the token: remove them";
        }
        if (ASSIGNMENT.matcher(token).matches()) {
            return "; it looks like name=TOKEN, and all of that counts as the token: "
                    + "remove the name and the equals sign";
        }
        if (token.matches(".*" + Text.INVISIBLE + ".*")) {
            return "; it contains white space: use only the token, without a name or a comment";
        }
        return token.matches(".*\\p{Cc}.*") ? "; it contains control characters: save it as plain text in UTF-8" : "";
    }
}
