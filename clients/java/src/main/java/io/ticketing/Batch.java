package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;

/** The body of one request that has an entry for each of several locks, and the results of these entries. */
final class Batch {
    /** The server's limits for a batch. */
    static final int MAX_ENTRIES = 1000;
    static final int MAX_BYTES = 512 << 10;

    private static final String SUFFIX = "_batch";

    /** The name under which an {@link Endpoint} knows this request. */
    final String operation;

    private final StringJoiner body;
    private int entries;
    private int bytes;

    /** The name is the client's. Acquires are always ordered. */
    Batch(String operation, String name) {
        this.operation = operation;
        String order = operation.equals(Endpoint.ACQUIRE_BATCH) ? ",\"ordered\":true" : "";
        body = new StringJoiner(",", "{\"name\":" + Text.quote(name) + order + ",\"locks\":[", "]}");
        bytes = json().getBytes(UTF_8).length;
    }

    static boolean isBatch(String operation) {
        return operation.endsWith(SUFFIX);
    }

    /** Returns the operation of a batch's entries, or else the operation itself. */
    static String single(String operation) {
        return isBatch(operation) ? operation.substring(0, operation.length() - SUFFIX.length()) : operation;
    }

    /** Returns the entries of a request's body, or the body itself unless it is a batch. */
    static List<JsonObject> entries(String json) {
        JsonObject request = JsonParser.parseString(json).getAsJsonObject();
        if (!request.has("locks")) {
            return List.of(request);
        }
        return request.getAsJsonArray("locks").asList().stream().map(JsonObject.class::cast).toList();
    }

    /** Adds the body and the diagnosis of a single request as an entry. Returns false if the batch is full. */
    boolean add(JsonObject request, Diagnosis diagnosis) {
        JsonObject entry = request.deepCopy();
        entry.remove("name");
        diagnosis.addTo(entry);
        String json = entry.toString();
        int total = bytes + json.getBytes(UTF_8).length + ",".length();
        if (entries == MAX_ENTRIES || total > MAX_BYTES) {
            return false;
        }
        body.add(json);
        entries++;
        bytes = total;
        return true;
    }

    int size() {
        return entries;
    }

    String json() {
        return body.toString();
    }

    /** Returns the answer to this batch, or an unknown result if it decides something, but not entry by entry. */
    Answer check(Answer answer) {
        boolean isAboutOneLock = answer.isDecision() && !answer.is(Answer.OTHER_CLUSTER);
        boolean isMismatch =
                answer.hasResults() ? answer.body().getAsJsonArray("results").size() != entries : isAboutOneLock;
        return isMismatch ? Answer.foreign(answer.status()) : answer;
    }

    /** Returns what single requests would have got, given the result of {@link #check}. */
    List<Answer> results(Answer answer) {
        return answer.hasResults() ? answer.results(single(operation)) : Collections.nCopies(entries, answer);
    }
}
