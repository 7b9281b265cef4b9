package io.ticketing;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The result of one request.
 *
 * @param status that of the HTTP response, or zero if there was none
 * @param body the server's JSON; empty if no server answered
 * @param sent a moment before the request was sent, or null if no server answered
 * @param cause the exception behind a failure, or null
 * @param identity that of the cluster which answered
 * @param age that of its origin; zero if the answer has none
 */
record Answer(Kind kind, String code, String message, int status, JsonObject body, Deadline sent, Throwable cause,
        Identity identity, Duration age) {
    static final String OK = "ok";
    /** The request certainly did not reach a server. */
    static final String UNREACHABLE = "unreachable";
    /** The request may have taken effect. */
    static final String UNKNOWN = "unknown";
    /** Only a cluster that this client doesn't follow was reached. */
    static final String OTHER_CLUSTER = "other_cluster";
    /** The addresses lead to servers that don't share their locks. */
    static final String NOT_CLUSTER = "not_cluster";
    /** A node or a proxy has refused a request because of its size. */
    static final String TOO_LARGE = "too_large";

    /** The flag of an answer that a follower has passed on from the leader. */
    static final String FORWARDED = "forwarded";
    /** The flag of a probe's result that stands in for a request, which was not sent. */
    static final String UNSENT = "unsent";
    /** The flag of a proxy's or another program's response that reports no failure of a server. */
    static final String TURNED_AWAY = "turned_away";

    /** The flag of an answer that stands for a {@link Route#isConflict() conflict}. */
    private static final String IN_CONFLICT = "in_conflict";
    private static final Set<String> TEMPORARY =
            Set.of(UNREACHABLE, UNKNOWN, OTHER_CLUSTER, "no_leader", "busy", "superseded");
    private static final Set<String> DECISIONS =
            Set.of(OK, OTHER_CLUSTER, "waiting", "held", "done", "period_over", "not_current");

    /** Where a result comes from. */
    enum Kind {
        /** A Ticketing server answered. */
        SERVER,
        /** Nothing arrived in time. */
        SILENCE,
        /** The connection or a proxy failed, and can work again. */
        FAILURE,
        /** The address can't work with these settings. */
        MISMATCH
    }

    static Answer failure(Kind kind, String code, String message, Throwable cause) {
        return new Answer(kind, code, message, 0, new JsonObject(), null, cause, Identity.NONE, Duration.ZERO);
    }

    /** Returns the result of a request that has no address to go to. */
    static Answer refusal(Route route) {
        Answer refusal = failure(Kind.FAILURE, route.code(), route.message(), null);
        return route.isConflict() ? refusal.withFlag(IN_CONFLICT) : refusal;
    }

    /** Adds advice to a server's message. The library sends no field that a supported server doesn't know. */
    private static String explain(String message) {
        boolean isTooOld = message.contains("unknown field");
        return isTooOld ? message + "; the server is too old for this client; upgrade it" : message;
    }

    static Answer unknown(String message) {
        return failure(Kind.FAILURE, UNKNOWN, message, null);
    }

    static Answer unknown(Throwable cause) {
        return failure(Kind.FAILURE, UNKNOWN, cause.toString(), cause);
    }

    /**
     * Reads a response. Anything that is not of the API, such as the page of a proxy, is an unknown result. A batch has
     * the code of its best result, so that it steers the client as a single request would.
     */
    static Answer parse(String operation, int status, String text, Deadline sent) {
        Answer answer = parseBody(operation, status, text, sent);
        if (!Batch.isBatch(operation)) {
            return answer;
        }
        if (status == 413) {
            return failure(Kind.FAILURE, TOO_LARGE, "status 413", null).withStatus(status);
        }
        return answer.is(OK) ? answer.withCodeOfBestResult(Batch.single(operation)) : answer;
    }

    private static Answer parseBody(String operation, int status, String text, Deadline sent) {
        try {
            if (!(JsonParser.parseString(text) instanceof JsonObject body)) {
                return foreign(status);
            }
            Answer success = new Answer(Kind.SERVER, OK, "", status, body, sent, null, Identity.NONE, Duration.ZERO);
            if (status == 200) {
                return success.isComplete(operation) ? success : foreign(status);
            }
            // Gateways send JSON with a code of their own.
            String code = success.text("code").orElse(OK);
            boolean isError = status < 500 ? code.matches("[a-z_]+") && !code.equals(OK)
                    : code.equals("no_leader") || code.equals(UNKNOWN) || code.equals(OTHER_CLUSTER);
            String message = success.text("message").map(Answer::explain).orElse("status " + status);
            return isError ? success.withCode(code, message) : foreign(status);
        } catch (JsonParseException e) {
            return foreign(status);
        }
    }

    /** Returns the result of a response that isn't one of the API. */
    static Answer foreign(int status) {
        return unknown("status " + status + " without an answer of Ticketing; check the address").withStatus(status);
    }

    private boolean isComplete(String operation) {
        if (Batch.isBatch(operation)) {
            return hasResults();
        }
        return switch (operation) {
            case "acquire" -> millis("valid_ms").isPresent() && Text.isDigits(text("token").orElse(""), 20);
            case "renew" -> millis("valid_ms").isPresent();
            case "holders" -> text("version").isPresent() && body.has("holders") && body.get("holders").isJsonArray();
            case Endpoint.READY -> flag("ready");
            default -> text("released").isPresent();
        };
    }

    /** Reports whether the body has the results of a batch. */
    boolean hasResults() {
        return status == 200 && body.get("results") instanceof JsonArray results && !results.isEmpty();
    }

    /** Returns the results of a batch as the answers that single requests for an operation would have got. */
    List<Answer> results(String operation) {
        List<Answer> results = new ArrayList<>();
        for (JsonElement element : body.getAsJsonArray("results")) {
            Answer result = element instanceof JsonObject fields ? result(operation, fields) : foreign(200);
            results.add(isLost() ? result.withFlag("lost") : result);
        }
        return results;
    }

    private Answer result(String operation, JsonObject fields) {
        Answer success = new Answer(kind, OK, "", status, fields, sent, null, identity, age);
        String error = success.text("code").orElse(OK);
        if (error.equals(OK)) {
            return success.isComplete(operation) ? success : foreign(200);
        }
        return success.withCode(error, success.text("message").orElse(error));
    }

    private Answer withCodeOfBestResult(String operation) {
        Answer best = null;
        for (Answer result : results(operation)) {
            if (result.is(OK)) {
                return this;
            }
            if (best == null || result.isDecision() && !best.isDecision()) {
                best = result;
            }
        }
        return withCode(best.code, best.message);
    }

    /** Returns a string, number or boolean of the body as text. A second name selects a field of an object. */
    Optional<String> text(String... path) {
        JsonElement value = body;
        for (String name : path) {
            value = value instanceof JsonObject object ? object.get(name) : null;
        }
        return Optional.ofNullable(value).filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsString);
    }

    boolean flag(String... path) {
        return text(path).orElse("").equals("true");
    }

    Optional<Instant> time(String... path) {
        return text(path).map(Instant::parse);
    }

    Optional<Duration> millis(String name) {
        return text(name).filter(number -> Text.isDigits(number, 18)).map(Long::parseLong).map(Duration::ofMillis);
    }

    long token() {
        return Long.parseUnsignedLong(text("token").orElseThrow());
    }

    /** Returns the end of a granted or renewed lease. */
    Deadline leaseEnd() {
        return sent.plus(millis("valid_ms").orElseThrow());
    }

    boolean is(String other) {
        return code.equals(other);
    }

    boolean isTemporary() {
        return TEMPORARY.contains(code);
    }

    /** Reports whether the request has found no node that serves: silence, no connection, or no leader. */
    boolean isNodeFailure() {
        boolean hasFailed = is(UNKNOWN) || is(UNREACHABLE) || is("no_leader");
        return hasFailed && kind != Kind.MISMATCH && !flag(TURNED_AWAY);
    }

    /** Reports whether only a leader gives this answer. If it has no identity, the server has none. */
    boolean isDecision() {
        return kind == Kind.SERVER && DECISIONS.contains(code);
    }

    /** Reports whether the server doesn't know a grant because it lacks the data, not because the grant has ended. */
    boolean isLost() {
        return flag("lost");
    }

    /** Reports whether two clusters have served only briefly. */
    boolean isConflict() {
        return flag(IN_CONFLICT);
    }

    /** Returns this answer as the result of a call that can't wait any longer. A conflict is then a rejection. */
    Answer asFinal() {
        return isConflict() ? failure(kind, NOT_CLUSTER, message, cause) : this;
    }

    Answer withMessage(String text) {
        return withCode(code, text);
    }

    private Answer withCode(String other, String text) {
        return new Answer(kind, other, text, status, body, sent, cause, identity, age);
    }

    Answer withStatus(int received) {
        return new Answer(kind, code, message, received, body, sent, cause, identity, age);
    }

    Answer withIdentity(Identity announced, Duration announcedAge) {
        return new Answer(kind, code, message, status, body, sent, cause, announced, announcedAge);
    }

    Answer withFlag(String name) {
        JsonObject flagged = body.deepCopy();
        flagged.addProperty(name, true);
        return new Answer(kind, code, message, status, flagged, sent, cause, identity, age);
    }

    TicketingException exception(String operation, String key) {
        return new TicketingException(operation, key, code, message, cause, Blocker.of(key, this).orElse(null));
    }

    @Override
    public String toString() {
        return code + ": " + message;
    }
}
