package io.ticketing.fence;

/** A key with its fencing token, which is unsigned. */
record Ticket(String key, long token) {
    String digits() {
        return Long.toUnsignedString(token);
    }

    @Override
    public String toString() {
        return "key \"" + key + "\", token " + digits();
    }
}
