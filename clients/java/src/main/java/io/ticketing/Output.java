package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/** Turns an exception into the output of a run. */
final class Output {
    private static final int MAX_BYTES = 4096;
    /** The whole stack of a framework would push the message and the job's own frames out of the last bytes. */
    private static final int MAX_FRAMES = 12;

    private Output() {
    }

    /** Returns the end of the stack trace, with the top frames of the exception and of each cause. */
    static String of(Throwable failure) {
        StringBuilder text = new StringBuilder();
        for (Throwable each : Causes.of(failure).distinct().toList()) {
            text.append(each == failure ? "" : "Caused by: ").append(each).append('\n');
            StackTraceElement[] frames = each.getStackTrace();
            Arrays.stream(frames).limit(MAX_FRAMES).forEach(frame -> text.append("\tat ").append(frame).append('\n'));
            if (frames.length > MAX_FRAMES) {
                text.append("\t... ").append(frames.length - MAX_FRAMES).append(" more\n");
            }
        }
        return tail(text.toString());
    }

    private static String tail(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        int start = Math.max(0, bytes.length - MAX_BYTES);
        while ((bytes[start] & 0xc0) == 0x80) { // inside a character
            start++;
        }
        return new String(bytes, start, bytes.length - start, UTF_8);
    }
}
