package io.ticketing;

import java.lang.System.Logger.Level;
import java.lang.reflect.Method;

/** Reads the caller's OpenTelemetry context. It uses reflection, so that the library doesn't depend on that API. */
final class Tracing {
    private static final String PACKAGE = "io.opentelemetry.api.trace.";
    private static final Tracing API = find();

    private final Method current;
    private final Method spanContext;
    private final Method isValid;
    private final Method traceId;
    private final Method spanId;
    private final Method isSampled;

    private Tracing() throws ReflectiveOperationException {
        Class<?> span = Class.forName(PACKAGE + "Span");
        Class<?> context = Class.forName(PACKAGE + "SpanContext");
        current = span.getMethod("current");
        spanContext = span.getMethod("getSpanContext");
        isValid = context.getMethod("isValid");
        traceId = context.getMethod("getTraceId");
        spanId = context.getMethod("getSpanId");
        isSampled = context.getMethod("isSampled");
    }

    private static Tracing find() {
        try {
            return new Tracing();
        } catch (ReflectiveOperationException | LinkageError e) {
            return null;
        }
    }

    /** Returns the W3C header for the span of this thread, or null. */
    static String traceparent() {
        try {
            return API == null ? null : API.header();
        } catch (ReflectiveOperationException e) {
            Transport.LOG.log(Level.DEBUG, "can't read the trace context", e);
            return null;
        }
    }

    private String header() throws ReflectiveOperationException {
        Object context = spanContext.invoke(current.invoke(null));
        if (!(Boolean) isValid.invoke(context)) {
            return null;
        }
        String flags = (Boolean) isSampled.invoke(context) ? "01" : "00";
        return String.join("-", "00", (String) traceId.invoke(context), (String) spanId.invoke(context), flags);
    }
}
