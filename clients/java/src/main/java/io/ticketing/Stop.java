package io.ticketing;

/**
 * An operator's request to stop the work under a lock. The lock stays held until it is closed.
 *
 * @param key the key that the operator has named
 * @param by the operator
 * @param reason the operator's text
 */
public record Stop(String key, String by, String reason) {
    String describe() {
        return Text.quote(by) + " has asked the work to stop: " + Text.quote(reason);
    }

    TicketingException exception(Throwable cause) {
        return new TicketingException("hold", key, "stopped", describe(), cause);
    }
}
