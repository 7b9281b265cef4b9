package io.ticketing;

/** Something that answers requests of the HTTP API. Its {@code toString} names it in messages. */
interface Endpoint {
    /** Sends a request and waits for the answer, until the thread is interrupted. The trace context may be null. */
    Answer exchange(String operation, String json, TraceContext trace) throws InterruptedException;

    /** Makes later requests use new connections, unless that has happened since a failed request was sent. */
    default void dropConnections(Deadline failedSince) {
    }
}
