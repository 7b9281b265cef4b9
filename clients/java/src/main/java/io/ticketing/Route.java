package io.ticketing;

import java.util.List;

/**
 * The addresses that may get a request. If there are none, the code and the message say why.
 *
 * @param isDetour the followed identity serves nowhere, but another one does
 * @param isConflict two clusters have served only briefly, so a call waits while it has time
 */
record Route(List<String> addresses, String code, String message, boolean isDetour, boolean isConflict) {
    static Route to(List<String> addresses, boolean isDetour) {
        return new Route(addresses, "", "", isDetour, false);
    }

    static Route refused(String code, String message) {
        return new Route(List.of(), code, message, false, false);
    }

    static Route inConflict(String message) {
        return new Route(List.of(), Answer.OTHER_CLUSTER, message, false, true);
    }

    boolean isRefused() {
        return addresses.isEmpty();
    }
}
