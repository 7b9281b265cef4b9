package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The forms in which servers and proxies answer. */
class ResponseTest {
    private static final String OK = "HTTP/1.1 200 OK\r\n";
    /** The two bytes of "é". */
    private static final String BODY = "\u00c3\u00a9";
    private static final String PLAIN = OK + "Content-Length: 2\r\n\r\n" + BODY;

    static List<String> forms() {
        return List.of(PLAIN, "HTTP/1.1 100 Continue\r\n\r\n" + PLAIN, "HTTP/1.1 200\ncontent-length:2\n\n" + BODY,
                OK + "Transfer-Encoding: Chunked\r\n\r\n1;a=b\r\n\u00c3\r\n01\r\n\u00a9\r\n0\r\nTrailer: x\r\n\r\n");
    }

    @ParameterizedTest
    @MethodSource("forms")
    void onlyAWholeResponseCounts(String bytes) throws IOException {
        for (int length = 0; length < bytes.length(); length++) {
            String start = bytes.substring(0, length);
            assertThat(Response.parse(start, false)).as(start).isEmpty();
            assertThrows(EOFException.class, () -> Response.parse(start, true), start);
        }
        assertThat(Response.parse(bytes, false).orElseThrow())
                .extracting(Response::status, Response::body, Response::keepsAlive).containsExactly(200, "é", true);
    }

    @Test
    void bodyWithoutALengthEndsWithTheConnection() throws IOException {
        assertThat(Response.parse(OK + "\r\n{}", false)).isEmpty();
        assertThat(Response.parse(OK + "\r\n{}", true).orElseThrow())
                .extracting(Response::body, Response::keepsAlive).containsExactly("{}", false);
    }

    @ParameterizedTest
    @ValueSource(strings = {PLAIN + "H", OK + "Connection: a, Close\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"})
    void doubtfulConnectionIsNotKept(String bytes) throws IOException {
        assertThat(Response.parse(bytes, false).orElseThrow().keepsAlive()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: -1\r\n\r\n", "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        "Transfer-Encoding: chunked\r\n\r\nx\r\n", "Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n"})
    void unclearLengthIsAnError(String rest) {
        assertThrows(IOException.class, () -> Response.parse(OK + rest, false));
    }

    @Test
    void otherProtocolAndEndlessAnswerFailAtOnce() {
        assertThrows(ProtocolException.class, () -> Response.parse("S", false));
        assertThrows(ProtocolException.class, () -> Response.parse(OK + "x".repeat(Response.MAX_BYTES), false));
    }

    @ParameterizedTest
    @MethodSource("forms")
    void fuzzedBytesCauseOnlyIoExceptions(String bytes) {
        String alphabet = "\r\n:; -+019afH\u00ff";
        Random random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            StringBuilder damaged = new StringBuilder(bytes);
            for (int edit = random.nextInt(4); edit >= 0; edit--) {
                int at = random.nextInt(damaged.length());
                String noise = String.valueOf(alphabet.charAt(random.nextInt(alphabet.length())));
                damaged.replace(at, at + random.nextInt(3), noise.repeat(random.nextInt(10)));
            }
            int length = tryParse(damaged.toString(), random.nextBoolean()).map(all -> all.body().length()).orElse(0);
            assertThat(length).isLessThan(damaged.length());
        }
    }

    private static Optional<Response> tryParse(String bytes, boolean hasEnded) {
        try {
            return Response.parse(bytes, hasEnded);
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
