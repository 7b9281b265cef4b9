package io.ticketing;

/** Something that answers requests of the HTTP API. Its {@code toString} names it in messages. */
interface Endpoint {
    /** The operation that asks a node whether it serves. It has no body, and needs no token. */
    String READY = "ready";

    /**
     * Prepares a request. The diagnosis may be null. The server rejects the request unless it has the required
     * identity, or a later life of it.
     */
    Exchange exchange(String operation, String json, Diagnosis diagnosis, Identity required);

    /** Makes later requests use new connections, unless that has happened since a failed request was sent. */
    default void dropConnections(Deadline failedSince) {
    }

    /** Reports whether new connections would only add to the load after a failure, as in a burst or a long outage. */
    default boolean keepsConnections(Answer failure, Deadline sent) {
        return false;
    }
}
