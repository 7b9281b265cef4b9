package io.ticketing;

/**
 * What a client knows about the servers that it uses. It passes the cases in clients/testdata/newcomers.json.
 *
 * @param identity the followed one
 * @param serves the followed identity serves now
 */
record InUse(Identity identity, boolean isCluster, boolean serves) {
    /**
     * What a URL in a replaced client file has shown.
     *
     * @param isListed the client uses this URL already
     * @param sameCa the file has a CA, and it is the one in use
     */
    record Newcomer(Identity identity, boolean isSingle, boolean isListed, boolean sameCa) {
    }

    /** Returns why the client must not take a URL from a replaced file, or "" if it may. */
    String objection(Newcomer shown) {
        if (identity.isNone()) {
            return objectionWithoutIdentity(shown);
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

    private String objectionWithoutIdentity(Newcomer shown) {
        if (shown.isListed()) {
            return "";
        }
        if (!shown.identity().isNone()) {
            return "it has the identity " + shown.identity() + ", but this client has seen none";
        }
        if (!shown.sameCa()) {
            return "without an identity, only an unchanged CA shows that it is the same cluster";
        }
        return shown.isSingle() || !isCluster ? "a single server shares its locks with no other server" : "";
    }
}
