package io.ticketing;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Who held a key at one moment. It can be outdated when it arrives, so never use it instead of a lock.
 *
 * @param count the number of holders
 * @param list the oldest 64 of them
 */
public record Holders(long count, List<Holder> list) {
    private static final int MAX_SHOWN = 3;
    private static final long UNLIMITED_SLOTS = 0xffff_ffffL;

    /**
     * One holder. That client chose its name and its note, so escape them before you display them.
     *
     * @param token the fencing token, which is unsigned
     * @param name the name of the client
     * @param note the {@link LockRequest#note}, or ""
     * @param slots how many holders it allows: 1 if it is exclusive, and 4294967295 if it is shared
     */
    public record Holder(long token, String name, String note, long slots) {
        /** Reports whether it allows any number of holders. */
        public boolean isShared() {
            return slots == UNLIMITED_SLOTS;
        }

        @Override
        public String toString() {
            String details = "token " + Long.toUnsignedString(token) + (note.isEmpty() ? "" : ", " + Text.quote(note));
            return Text.quote(name) + " (" + details + ")";
        }
    }

    /** Copies the list. */
    public Holders {
        list = List.copyOf(list);
    }

    static Holders of(Answer answer) {
        List<Holder> list = new ArrayList<>();
        for (JsonElement element : answer.body().getAsJsonArray("holders")) {
            JsonObject holder = element.getAsJsonObject();
            list.add(new Holder(Long.parseUnsignedLong(holder.get("token").getAsString()),
                    holder.get("name").getAsString(), holder.get("note").getAsString(),
                    holder.get("slots").getAsLong()));
        }
        return new Holders(answer.body().get("count").getAsLong(), list);
    }

    /** Reports whether nobody holds the key. It can still be cooling down. */
    public boolean isEmpty() {
        return count == 0;
    }

    @Override
    public String toString() {
        String shown = list.stream().limit(MAX_SHOWN).map(Holder::toString).collect(Collectors.joining(", "));
        String rest = count > MAX_SHOWN ? " and " + (count - MAX_SHOWN) + " more" : "";
        return isEmpty() ? "no holder" : "held by " + shown + rest;
    }
}
