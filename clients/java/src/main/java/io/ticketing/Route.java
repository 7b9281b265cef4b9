package io.ticketing;

import java.util.List;

/**
 * The addresses that may get a request. If there are none, the code and the message say why.
 *
 * @param isDetour the followed identity serves nowhere, but another one does
 */
record Route(List<String> addresses, String code, String message, boolean isDetour) {
    static Route to(List<String> addresses, boolean isDetour) {
        return new Route(addresses, "", "", isDetour);
    }

    static Route refused(String code, String message) {
        return new Route(List.of(), code, message, false);
    }

    boolean isRefused() {
        return addresses.isEmpty();
    }
}
