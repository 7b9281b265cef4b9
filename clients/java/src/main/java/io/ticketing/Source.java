package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The lines of the user's code that acquired a lock. Only a renewal pays for finding them. */
final class Source {
    private static final int MAX_LENGTH = 96;
    /** The first file is often the application's own wrapper. */
    private static final int MAX_FILES = 3;
    private static final List<String> FRAMEWORKS = List.of("io.ticketing.", "java.", "jdk.", "sun.", "kotlin.",
            "net.javacrumbs.shedlock.", "org.springframework.", "io.micrometer.", "io.opentelemetry.");
    /** These classes acquire the lock of a method with {@code @SchedulerLock}, before that is on the stack. */
    private static final String INTERCEPTORS = "net.javacrumbs.shedlock.spring.aop.";

    private final Throwable origin;
    private final Thread thread = Thread.currentThread();
    private volatile String text = "";

    Source(Throwable origin) {
        this.origin = origin;
    }

    /** Returns a text such as "Locking.java:4 from Orders.java:42", or an empty string. */
    String text() {
        if (text.isEmpty()) {
            try {
                text = find();
            } catch (SecurityException e) { // a policy that hides other threads' stacks must not stop the renewals
                return "";
            }
        }
        return text;
    }

    /** Returns the text with percent-encoding. */
    String header() {
        return URLEncoder.encode(text(), UTF_8).replace("+", "%20");
    }

    private String find() {
        StackTraceElement[] frames = origin.getStackTrace();
        for (StackTraceElement frame : frames) {
            if (isInterceptor(frame)) {
                long interceptors = Arrays.stream(frames).filter(Source::isInterceptor).count();
                return findAnnotatedMethod(interceptors).map(Source::location).orElse("");
            }
            if (isUsers(frame)) {
                return describe(Arrays.stream(frames).filter(Source::isUsers).toList());
            }
        }
        return "";
    }

    /** Lists the first frame of each file, without the outer ones that don't fit. */
    private static String describe(List<StackTraceElement> frames) {
        String text = location(frames.get(0));
        Set<String> files = new HashSet<>(Set.of(fileOf(frames.get(0))));
        for (StackTraceElement frame : frames) {
            boolean isNewFile = files.add(fileOf(frame));
            if (!isNewFile) {
                continue;
            }
            String longer = text + " from " + location(frame);
            boolean fits = files.size() <= MAX_FILES && longer.getBytes(UTF_8).length <= MAX_LENGTH;
            if (!fits) {
                break;
            }
            text = longer;
        }
        return text;
    }

    /** Returns a frame's package and file name. */
    private static String fileOf(StackTraceElement frame) {
        String className = frame.getClassName();
        return className.substring(0, className.lastIndexOf('.') + 1) + frame.getFileName();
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

    private static String location(StackTraceElement frame) {
        String text = frame.getFileName() + ":" + frame.getLineNumber();
        int nameStart = Math.max(text.lastIndexOf('/'), text.lastIndexOf('\\')) + 1;
        return text.substring(Math.max(nameStart, text.length() - MAX_LENGTH));
    }
}
