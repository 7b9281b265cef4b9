package io.ticketing;

import com.google.gson.JsonObject;
import java.util.function.BiConsumer;

/**
 * What a request says only for admins. It travels in headers, or in the entry of a batch.
 *
 * @param trace the caller's trace context, or null
 * @param source the code that acquired the lock in a renewal, and otherwise null
 * @param ending how the work ended in a release, and otherwise null
 */
record Diagnosis(TraceContext trace, Source source, Ending ending) {
    Diagnosis(TraceContext trace) {
        this(trace, null, null);
    }

    void forEachHeader(BiConsumer<String, String> add) {
        forEachTraceField(add);
        if (hasSource()) {
            add.accept("Ticketing-Source", source.header());
        }
        if (ending != null) {
            ending.forEachHeader(add);
        }
    }

    /** Adds the fields that stand for the headers in the entry of a batch. */
    void addTo(JsonObject entry) {
        forEachTraceField(entry::addProperty);
        if (hasSource()) {
            entry.addProperty("source", source.text());
        }
        if (ending != null) {
            ending.addTo(entry);
        }
    }

    private boolean hasSource() {
        return source != null && !source.text().isEmpty();
    }

    private void forEachTraceField(BiConsumer<String, String> add) {
        if (trace != null) {
            add.accept("traceparent", trace.parent());
        }
        if (trace != null && !trace.state().isEmpty()) {
            add.accept("tracestate", trace.state());
        }
    }
}
