package io.ticketing;

/**
 * What a client knows about the servers that it uses. It passes the cases in clients/testdata/newcomers.json.
 *
 * @param identity the followed one
 * @param serves the followed identity serves now
 */
record InUse(Identity identity, boolean serves) {
    /**
     * What a URL in a replaced client file has shown.
     *
     * @param isListed the client uses this URL already
     */
    record Newcomer(Identity identity, boolean isSingle, boolean isListed) {
    }

    /** Returns why the client must not take a URL from a replaced file, or "" if it may. */
    String objection(Newcomer shown) {
        if (identity.isNone()) {
            return shown.isListed() ? "" : "this client has seen no identity to compare it with";
        }

        boolean isSame = shown.identity().equals(identity) || shown.identity().movedFrom(identity);
        boolean isAnotherSingle = shown.isSingle() && !shown.isListed();
        if (isSame && !isAnotherSingle) {
            return "";
        }
        if (!isSame && !shown.identity().succeeds(identity)) {
            return "it has the identity " + shown.identity() + ", but this client follows " + identity;
        }
        if (!shown.isListed()) {
            // A client can't tell an outage from a move, so the original may still grant the same locks.
            return "it has a copy of the data; restart this program if the copy has replaced the original";
        }
        // A backup that was restored for a test has the same origin.
        return serves ? "it has a copy of the data, and the cluster in use still serves" : "";
    }
}
