package io.ticketing;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import com.google.gson.annotations.SerializedName;
import java.time.Duration;
import java.util.Set;

/** The result of one request, with the token of a grant and the end of a granted or renewed lease. */
record Answer(String code, String message, String stamp, long token, Deadline leaseEnd) {
    static final String OK = "ok";
    /** The request was certainly not sent. */
    static final String UNREACHABLE = "unreachable";
    /** The request may have taken effect. */
    static final String UNKNOWN = "unknown";

    private static final Set<String> TEMPORARY = Set.of(UNREACHABLE, UNKNOWN, "no_leader", "busy", "superseded");
    private static final Gson JSON = new Gson();

    private static final class Body {
        private String code;
        private String message;
        private String stamp;
        private String token;
        private Boolean released;
        @SerializedName("valid_ms")
        private Long validMillis;
    }

    static Answer failure(String code, String message) {
        return new Answer(code, message, null, 0, null);
    }

    /** Reads a response. Anything that is not of the API, such as the page of a proxy, is an unknown result. */
    static Answer parse(String operation, int status, String text, Deadline sent) {
        Answer foreign = failure(UNKNOWN, "status " + status + " without an answer of Ticketing; check the address");
        try {
            Body body = JSON.fromJson(text, Body.class);
            if (body == null) {
                return foreign;
            }
            if (status != 200) {
                // Gateways send JSON with a code of their own.
                boolean error = body.code != null && (status < 500 ? !body.code.equals(OK)
                        : body.code.equals("no_leader") || body.code.equals(UNKNOWN));
                return error ? new Answer(body.code, body.message, body.stamp, 0, null) : foreign;
            }
            if (operation.equals("release") || operation.equals("cancel")) {
                return body.released == null ? foreign : new Answer(OK, "", null, 0, null);
            }
            if (body.validMillis == null || body.validMillis < 0) {
                return foreign;
            }
            long token = operation.equals("acquire") ? Long.parseUnsignedLong(body.token) : 0;
            return new Answer(OK, "", null, token, sent.plus(Duration.ofMillis(body.validMillis)));
        } catch (JsonParseException | NumberFormatException e) {
            return foreign;
        }
    }

    boolean is(String other) {
        return code.equals(other);
    }

    boolean isTemporary() {
        return TEMPORARY.contains(code);
    }

    TicketingException exception(String operation, String key) {
        return new TicketingException(operation, key, code, message);
    }

    @Override
    public String toString() {
        return code + ": " + message;
    }
}
