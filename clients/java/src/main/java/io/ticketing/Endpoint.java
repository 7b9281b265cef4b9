package io.ticketing;

/** Something that answers requests of the HTTP API. Its {@code toString} names it in messages. */
interface Endpoint {
    /** The operation that asks a node whether it serves. It has no body, and needs no token. */
    String READY = "ready";
    /** The operations of a {@link Batch}. Each has the path of its single form. */
    String ACQUIRE_BATCH = "acquire_batch";
    String RENEW_BATCH = "renew_batch";
    String RELEASE_BATCH = "release_batch";

    static boolean isRenewal(String operation) {
        return Batch.single(operation).equals("renew");
    }

    /**
     * Prepares a request. The diagnosis may be null. The server rejects the request unless it has the required
     * identity, or a later life of it.
     */
    Exchange exchange(String operation, String json, Diagnosis diagnosis, Identity required);

    /**
     * Makes later requests use new connections, unless that has happened since a failed request was sent. It spares the
     * renewals' connections.
     */
    default void dropConnections(Deadline failedSince) {
    }

    /** Closes the idle connections that are reserved for renewals. */
    default void dropRenewalConnections() {
    }

    /** Ends the reservation of those connections. */
    default void shareRenewalConnections() {
    }

    /** Reports whether a request has had to wait for a connection since a moment, as in a burst. */
    default boolean hadShortage(Deadline since) {
        return false;
    }
}
