package io.ticketing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A response of HTTP/1.0 or HTTP/1.1.
 *
 * @param headers by their names in lower case; the values of a repeated header are separated by commas
 * @param keepsAlive whether the connection may carry another request
 */
record Response(int status, Map<String, String> headers, String body, boolean keepsAlive) {
    /** Has room for a full batch of renewals that are all asked to stop, and for the headers of proxies. */
    static final int MAX_BYTES = 1 << 20;

    /**
     * Parses all that has arrived since a request, with one character for each byte. Returns nothing if more must come.
     *
     * @throws ProtocolException if the peer speaks another protocol, or sends more than any server of Ticketing
     * @throws IOException if the response is damaged or cut off
     */
    static Optional<Response> parse(String bytes, boolean hasEnded) throws IOException {
        if (bytes.length() > MAX_BYTES) {
            throw new ProtocolException("the answer exceeds the limit of " + MAX_BYTES + " bytes");
        }
        try {
            return Optional.of(new Parser(bytes, hasEnded).response());
        } catch (Incomplete e) {
            if (hasEnded) {
                throw new EOFException("closed " + (bytes.isEmpty() ? "without an answer" : "during the answer"));
            }
            return Optional.empty();
        }
    }

    /** Returns the value of a header, or "". */
    String header(String name) {
        return headers.getOrDefault(name.toLowerCase(Locale.ROOT), "");
    }

    private static final class Incomplete extends Exception {
        private static final long serialVersionUID = 1;

        Incomplete() {
            super(null, null, false, false);
        }
    }

    private static final class Parser {
        private static final String PROTOCOL = "HTTP/1.";
        private static final int STATUS_START = "HTTP/1.1 ".length();
        private static final int STATUS_END = "HTTP/1.1 200".length();

        private final String bytes;
        private final boolean hasEnded;
        private int position;

        Parser(String bytes, boolean hasEnded) {
            this.bytes = bytes;
            this.hasEnded = hasEnded;
        }

        Response response() throws IOException, Incomplete {
            String first;
            int status;
            Map<String, String> headers;
            do { // skips interim responses
                first = statusLine();
                status = number(first.substring(STATUS_START, STATUS_END), 10);
                headers = headers();
            } while (status < 200);

            boolean hasBody = status != 204 && status != 304;
            String body = hasBody ? body(headers) : "";

            // Further bytes would pass for the answer to the next request.
            boolean isClean = position == bytes.length() && !hasEnded;
            boolean willClose = first.startsWith("HTTP/1.0") || mentions(headers, "connection", "close");
            return new Response(status, headers, new String(body.getBytes(ISO_8859_1), UTF_8), isClean && !willClose);
        }

        /** Fails at the first wrong byte, because another protocol may never send a line break. */
        private String statusLine() throws ProtocolException, Incomplete {
            int known = Math.min(PROTOCOL.length(), bytes.length() - position);
            boolean mayBeHttp = bytes.regionMatches(position, PROTOCOL, 0, known);
            String line = mayBeHttp ? line() : "";
            if (line.length() < STATUS_END) {
                throw new ProtocolException("invalid status line");
            }
            return line;
        }

        private Map<String, String> headers() throws IOException, Incomplete {
            Map<String, String> headers = new HashMap<>();
            for (String line = line(); !line.isEmpty(); line = line()) {
                int colon = line.indexOf(':');
                if (colon > 0) {
                    String name = line.substring(0, colon).toLowerCase(Locale.ROOT);
                    headers.merge(name, line.substring(colon + 1).trim(), (first, next) -> first + "," + next);
                }
            }
            return headers;
        }

        private String body(Map<String, String> headers) throws IOException, Incomplete {
            if (mentions(headers, "transfer-encoding", "chunked")) {
                return chunks();
            }
            String length = headers.get("content-length");
            if (length != null) {
                return take(number(length, 10));
            }
            if (!hasEnded) {
                throw new Incomplete();
            }
            return take(bytes.length() - position);
        }

        private String chunks() throws IOException, Incomplete {
            StringBuilder body = new StringBuilder();
            for (int size = chunkSize(); size > 0; size = chunkSize()) {
                body.append(take(size));
                String rest = line();
                if (!rest.isEmpty()) {
                    throw new IOException("a chunk of the answer exceeds its size");
                }
            }
            headers(); // the trailer
            return body.toString();
        }

        private int chunkSize() throws IOException, Incomplete {
            return number(line().split(";", 2)[0].trim(), 16);
        }

        private String line() throws Incomplete {
            int end = bytes.indexOf('\n', position);
            if (end < 0) {
                throw new Incomplete();
            }
            boolean hasReturn = end > position && bytes.charAt(end - 1) == '\r';
            String line = bytes.substring(position, hasReturn ? end - 1 : end);
            position = end + 1;
            return line;
        }

        private String take(int count) throws Incomplete {
            if (count > bytes.length() - position) {
                throw new Incomplete();
            }
            position += count;
            return bytes.substring(position - count, position);
        }

        private static boolean mentions(Map<String, String> headers, String name, String word) {
            return headers.getOrDefault(name, "").toLowerCase(Locale.ROOT).contains(word);
        }

        private static int number(String digits, int radix) throws IOException {
            try {
                return (int) Math.min(Integer.toUnsignedLong(Integer.parseUnsignedInt(digits, radix)), MAX_BYTES);
            } catch (NumberFormatException e) {
                throw new IOException("invalid status or length in the answer");
            }
        }
    }
}
