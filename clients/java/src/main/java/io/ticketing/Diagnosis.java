package io.ticketing;

import java.util.function.BiConsumer;

/**
 * What a request says only for admins. It travels in headers, because a server rejects fields that it doesn't know.
 *
 * @param trace the caller's trace context, or null
 * @param source the result of {@link Source#header} in a renewal, and otherwise empty
 * @param ending how the work ended in a release, and otherwise null
 */
record Diagnosis(TraceContext trace, String source, Ending ending) {
    Diagnosis(TraceContext trace) {
        this(trace, "", null);
    }

    void forEachHeader(BiConsumer<String, String> add) {
        if (trace != null) {
            add.accept("traceparent", trace.parent());
        }
        if (trace != null && !trace.state().isEmpty()) {
            add.accept("tracestate", trace.state());
        }
        if (!source.isEmpty()) {
            add.accept("Ticketing-Source", source);
        }
        if (ending != null) {
            ending.forEachHeader(add);
        }
    }
}
