package io.ticketing;

/**
 * The values of the W3C headers for a span.
 *
 * @param parent the traceparent
 * @param state the tracestate; empty if there is none
 */
record TraceContext(String parent, String state) {
}
