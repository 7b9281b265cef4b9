package io.ticketing;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Which requests get a connection while many are being opened. The server never answers. */
@Timeout(120)
class HandshakesTest {
    private static final Deadline NEVER = Deadline.after(Deadline.FOREVER);

    private final ServerSocket listener = new ServerSocket(0, 1024, InetAddress.getByName("127.0.0.1"));
    private final Dialer dialer = new Dialer(Address.parse("127.0.0.1:" + listener.getLocalPort(), false));
    private final Pool pool = new Pool(Deadline.FOREVER);
    private final HttpCall acquire = new HttpCall(dialer, pool, null, host -> new byte[1]);
    private final HttpCall renewal = new HttpCall(dialer, pool, null, host -> new byte[1]);

    HandshakesTest() throws IOException {
        acquire.giveWay();
    }

    @AfterEach
    void stop() throws IOException {
        acquire.close();
        renewal.close();
        listener.close();
    }

    private static void fill(Handshakes.Lane lane) {
        for (int i = 0; i < Handshakes.MAX; i++) {
            assertThat(lane.begin(NEVER)).isTrue();
        }
    }

    private static void assertWaits(HttpCall call) throws Exception {
        call.await(Deadline.after(ofMillis(100)));
        assertThat(call.sent()).isNull();
    }

    private static void send(HttpCall call) throws Exception {
        for (int millis = 1; call.sent() == null; millis *= 2) {
            call.await(Deadline.after(ofMillis(millis)));
        }
    }

    @Test
    void renewalConnectsWhileAnAcquireWaits() throws Exception {
        fill(dialer.handshakes.patient);
        assertWaits(acquire);
        send(renewal);
        dialer.handshakes.patient.end(NEVER);
        send(acquire);
    }

    @Test
    void renewalGetsPastHandshakesWithAFrozenNode() throws Exception {
        SSLContext tls = SSLContext.getDefault();
        List<HttpCall> frozen = Stream.generate(() -> new HttpCall(dialer, pool, tls, host -> new byte[1]))
                .limit(Handshakes.MAX).toList();
        try {
            for (HttpCall call : frozen) {
                // It throws if the machine stalls, and stays open all the same.
                catchThrowable(() -> call.await(Deadline.after(ofMillis(10))));
            }
            send(renewal);
        } finally {
            frozen.forEach(HttpCall::close);
        }
    }

    @Test
    void acquireGivesWayToARenewalThatLacksAConnection() throws Exception {
        fill(dialer.handshakes.urgent);
        Future<?> renewing = Transport.THREADS.submit(() -> renewal.await(Deadline.after(Server.TIMEOUT)));
        Server.await(dialer.handshakes.patient::mustGiveWay);
        assertWaits(acquire);
        renewing.cancel(true);
        send(acquire);
    }
}
