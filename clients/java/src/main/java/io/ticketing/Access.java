package io.ticketing;

import javax.net.ssl.SSLContext;

/**
 * What one request to an address uses.
 *
 * @param tls null for plain HTTP
 * @param token null without a client token
 * @param hint a suffix for the error if the server rejects the token, or ""
 * @param listed false if the current client file no longer has the address
 */
record Access(SSLContext tls, String token, String hint, boolean listed) {
    /** Rejects an address that the settings would not protect. */
    static void checkSafe(Address address, boolean needsTls, boolean hasToken) {
        if (!address.tls() && needsTls) {
            throw new IllegalArgumentException(
                    "a CA or a certificate is set, but " + address + " has no TLS: use https://");
        }
        if (!address.tls() && hasToken && !address.isLoopback()) {
            throw new IllegalArgumentException(address + " would expose the client token: use https://");
        }
    }

    @Override
    public String toString() {
        return "Access";
    }
}
