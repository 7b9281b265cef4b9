package io.ticketing;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of client.json. A missing field is empty. The parser passes the cases in
 * internal/clientlib/clientfile/testdata/cases.json. No error repeats a value, because each may be a secret.
 */
record ClientFile(String name, List<String> addresses, List<String> urls, boolean tls, String serverName, String ca,
        String token, String cert, String key) {
    static final String VARIABLE = "TICKETING_CLIENT_FILE";

    private static final int FORMAT = 1;
    private static final int MAX_BYTES = 1 << 20;
    private static final String ADVICE = ": use the client.json that \"ticketing generate\" wrote";
    private static final Pattern DAMAGED = Pattern.compile("[\\p{Cc}\\p{Cs}\\x{fffd}]");
    private static final Pattern LINE = Pattern.compile(" at line (\\d+) ");

    static ClientFile read(Path file) {
        try {
            return parse(Text.read(file, MAX_BYTES));
        } catch (IOException | IllegalArgumentException e) {
            throw Credentials.unreadable("the client's settings", file, e);
        }
    }

    boolean usesTls() {
        return tls || !ca.isEmpty();
    }

    private static ClientFile parse(String text) {
        JsonObject members = decodeObject(text);
        checkFormat(members.get("format"));

        var content = new ClientFile(text(members, "name"), texts(members, "addresses"), texts(members, "urls"),
                flag(members, "tls"), Text.trim(text(members, "server_name")), text(members, "ca"),
                Text.trim(text(members, "token")), text(members, "cert"), text(members, "key"));
        boolean needsTls = !content.cert.isEmpty() || !content.serverName.isEmpty();
        require(!DAMAGED.matcher(content.token).find(), "\"token\" must be one line of plain text in UTF-8");
        require(content.cert.isEmpty() == content.key.isEmpty(), "\"cert\" and \"key\" must be set together");
        require(!needsTls || content.usesTls(), "\"cert\" and \"server_name\" need \"ca\" or \"tls\"");
        return content;
    }

    private static JsonObject decodeObject(String text) {
        var reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        JsonElement document;
        try {
            reader.peek(); // the parser would take an empty document for null
            document = JsonParser.parseReader(reader);
            require(reader.peek() == JsonToken.END_DOCUMENT, "invalid JSON" + ADVICE);
        } catch (IOException | JsonParseException e) { // it can quote the file, so it is not kept as the cause
            Matcher line = LINE.matcher(reader.toString());
            String place = line.find() ? " in line " + line.group(1) : "";
            throw new IllegalArgumentException("invalid JSON" + place + ADVICE);
        }
        require(document.isJsonObject(), "not a JSON object" + ADVICE);
        return document.getAsJsonObject();
    }

    private static void checkFormat(JsonElement value) {
        require(String.valueOf(value).matches("[1-9]\\d{0,8}"),
                "\"format\" must be a whole number from 1: check that this is a client.json");
        require(value.getAsInt() <= FORMAT,
                "format " + value + " is too new: upgrade this client, which reads format " + FORMAT);
    }

    private static JsonElement member(JsonObject members, String name, JsonElement missing) {
        JsonElement value = members.get(name);
        return value == null || value.isJsonNull() ? missing : value;
    }

    private static boolean flag(JsonObject members, String name) {
        JsonElement value = member(members, name, new JsonPrimitive(false));
        require(value instanceof JsonPrimitive flag && flag.isBoolean(), Text.quote(name) + " must be true or false");
        return value.getAsBoolean();
    }

    private static String text(JsonObject members, String name) {
        JsonElement value = member(members, name, new JsonPrimitive(""));
        require(isText(value), Text.quote(name) + " must be a string");
        return value.getAsString();
    }

    private static List<String> texts(JsonObject members, String name) {
        JsonElement value = member(members, name, new JsonArray());
        boolean valid = value instanceof JsonArray list && list.asList().stream().allMatch(ClientFile::isText);
        require(valid, Text.quote(name) + " must be a list of strings");
        return value.getAsJsonArray().asList().stream().map(entry -> Text.trim(entry.getAsString())).toList();
    }

    private static boolean isText(JsonElement value) {
        return value instanceof JsonPrimitive text && text.isString();
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }

    @Override
    public String toString() {
        return "ClientFile" + urls;
    }
}
