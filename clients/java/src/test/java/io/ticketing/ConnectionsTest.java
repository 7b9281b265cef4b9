package io.ticketing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The life of connections. The test plays the server. */
@Timeout(120)
class ConnectionsTest {
    private static final String REQUEST = "?";
    private static final String ANSWER = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
    private final Dialer dialer = new Dialer(Address.parse("127.0.0.1:" + listener.getLocalPort(), false));
    private final List<Socket> peers = new ArrayList<>();
    private Pool pool = new Pool(Deadline.FOREVER);

    ConnectionsTest() throws IOException {
        listener.setSoTimeout((int) Server.TIMEOUT.toMillis());
    }

    @AfterEach
    void stop() throws IOException {
        listener.close();
        for (Socket peer : peers) {
            peer.close();
        }
    }

    private HttpCall send() throws Exception {
        HttpCall call = new HttpCall(dialer, pool, null, host -> REQUEST.getBytes(ISO_8859_1));
        for (int millis = 1; call.sent() == null; millis *= 2) {
            assertThat(call.await(Deadline.after(ofMillis(millis)))).isEmpty();
        }
        return call;
    }

    private Socket accept() throws IOException {
        Socket peer = listener.accept();
        peer.setSoTimeout((int) Server.TIMEOUT.toMillis());
        peers.add(peer);
        return peer;
    }

    private static void answer(Socket peer, String bytes) throws IOException {
        assertThat(peer.getInputStream().read()).isEqualTo(REQUEST.charAt(0));
        peer.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    private static void finish(HttpCall call) throws Exception {
        try (call) {
            assertThat(call.await(Deadline.after(Server.TIMEOUT)).orElseThrow().body()).isEqualTo("ok");
        }
    }

    /** Makes a request that must open a connection, and returns the server's side of that. */
    private Socket useNewConnection() throws Exception {
        HttpCall call = send();
        Socket peer = accept();
        answer(peer, ANSWER);
        finish(call);
        return peer;
    }

    @Test
    void twoHundredSimultaneousRequestsKeepTheirConnections() throws Exception {
        for (int round = 0; round < 2; round++) {
            List<HttpCall> calls = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                calls.add(send());
                if (round == 0) {
                    accept();
                }
            }
            for (Socket peer : peers) {
                answer(peer, ANSWER);
            }
            for (HttpCall call : calls) {
                finish(call);
            }
        }
    }

    @Test
    void idleConnectionIsClosed() throws Exception {
        pool = new Pool(ofMillis(1));
        assertThat(useNewConnection().getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void connectionThatClosedOrSpokeWhileIdleGetsNoRequest() throws Exception {
        useNewConnection().close();
        Thread.sleep(50);
        useNewConnection().getOutputStream().write("HTTP/1.1 408 Timeout\r\n\r\n".getBytes(ISO_8859_1));
        Thread.sleep(50);
        useNewConnection();
    }

    @Test
    void connectionWithOtherTlsSettingsGetsNoRequest() throws Exception {
        Socket peer = useNewConnection();
        assertThat(pool.take(SSLContext.getDefault())).isNull();
        assertThat(peer.getInputStream().read()).isEqualTo(-1);
    }

    /** Java by itself names only hosts with a dot. */
    @ParameterizedTest
    @CsvSource({"lockserver,lockserver,true", "locks.test.,locks.test,true", "127.0.0.1,127.0.0.1,false"})
    void handshakeNamesAHostButNoIpAddress(String host, String name, boolean isNamed) throws Exception {
        Dialer secure = new Dialer(Address.parse(host + ":" + listener.getLocalPort(), true));
        Deadline end = Deadline.after(Server.TIMEOUT);
        try (Connection connection = secure.open(listener.getInetAddress(), SSLContext.getDefault(), end)) {
            assertThrows(SocketTimeoutException.class, () -> connection.establish(Deadline.now()));
        }
        String hello = new String(accept().getInputStream().readAllBytes(), ISO_8859_1);
        assertThat(hello).isNotEmpty();
        assertThat(hello.contains((char) name.length() + name)).isEqualTo(isNamed);
    }

    @Test
    void lateAnswerNeverReachesAnotherRequest() throws Exception {
        send().close();
        assertThat(accept().getInputStream().readAllBytes()).asString().isEqualTo(REQUEST);
        useNewConnection();
    }

    @Test
    void halfAnAnswerSurvivesADeadline() throws Exception {
        HttpCall call = send();
        Socket peer = accept();
        answer(peer, ANSWER.substring(0, 20));
        assertThat(call.await(Deadline.after(ofMillis(20)))).isEmpty();
        peer.getOutputStream().write(ANSWER.substring(20).getBytes(ISO_8859_1));
        finish(call);
    }

    @Test
    void connectionThatWasBusyDuringADropIsNotKept() throws Exception {
        HttpCall call = send();
        Socket peer = accept();
        pool.drop(Deadline.now());
        answer(peer, ANSWER);
        finish(call);
        assertThat(peer.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void interruptEndsTheWaitForAnAnswer() throws Exception {
        HttpCall call = send();
        var waiting = new FutureTask<>(() -> call.await(Deadline.after(Deadline.FOREVER)));
        Thread thread = new Thread(waiting);
        thread.start();
        Thread.sleep(50);
        thread.interrupt();
        assertThat(assertThrows(ExecutionException.class, waiting::get)).hasCauseInstanceOf(InterruptedException.class);
        call.close();
    }
}
