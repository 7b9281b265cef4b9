package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The line of the user's code that acquired a lock. Only a renewal pays for finding it. */
final class Source {
    private static final int MAX_LENGTH = 96;
    private static final List<String> FRAMEWORKS = List.of("io.ticketing.", "java.", "jdk.", "sun.", "kotlin.",
            "net.javacrumbs.shedlock.", "org.springframework.", "io.micrometer.", "io.opentelemetry.");
    /** These classes acquire the lock of a method with {@code @SchedulerLock}, before that is on the stack. */
    private static final String INTERCEPTORS = "net.javacrumbs.shedlock.spring.aop.";

    private final Throwable origin;
    private final Thread thread = Thread.currentThread();
    private volatile String header = "";

    Source(Throwable origin) {
        this.origin = origin;
    }

    /** Returns the percent-encoded file name and line, or an empty string if they are unknown. */
    String header() {
        if (header.isEmpty()) {
            try {
                header = find().map(Source::encode).orElse("");
            } catch (SecurityException e) { // a policy that hides other threads' stacks must not stop the renewals
                return "";
            }
        }
        return header;
    }

    private Optional<StackTraceElement> find() {
        StackTraceElement[] frames = origin.getStackTrace();
        for (StackTraceElement frame : frames) {
            if (isInterceptor(frame)) {
                return findAnnotatedMethod(Arrays.stream(frames).filter(Source::isInterceptor).count());
            }
            if (isUsers(frame)) {
                return Optional.of(frame);
            }
        }
        return Optional.empty();
    }

    /** Returns the current line of the method that the thread has called through this many interceptors' frames. */
    private Optional<StackTraceElement> findAnnotatedMethod(long interceptors) {
        StackTraceElement[] frames = thread.getStackTrace();
        long passed = 0;
        for (int i = frames.length - 1; i >= 0; i--) {
            if (isInterceptor(frames[i])) {
                passed++;
            } else if (passed >= interceptors && isUsers(frames[i])) {
                return Optional.of(frames[i]);
            }
        }
        return Optional.empty();
    }

    private static boolean isInterceptor(StackTraceElement frame) {
        return hasLine(frame) && frame.getClassName().startsWith(INTERCEPTORS);
    }

    private static boolean isUsers(StackTraceElement frame) {
        return hasLine(frame) && FRAMEWORKS.stream().noneMatch(frame.getClassName()::startsWith);
    }

    /** Generated proxies and lambda classes have none. */
    private static boolean hasLine(StackTraceElement frame) {
        return frame.getFileName() != null && frame.getLineNumber() > 0;
    }

    private static String encode(StackTraceElement frame) {
        String text = frame.getFileName() + ":" + frame.getLineNumber();
        int nameStart = Math.max(text.lastIndexOf('/'), text.lastIndexOf('\\')) + 1;
        String end = text.substring(Math.max(nameStart, text.length() - MAX_LENGTH));
        return URLEncoder.encode(end, UTF_8).replace("+", "%20");
    }
}
