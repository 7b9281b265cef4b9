package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The choice among a host's IP addresses. Only Linux has several on its loopback interface. */
@EnabledOnOs(OS.LINUX)
class DialerTest {
    private static InetAddress reach(Dialer dialer, InetAddress... ips) throws IOException {
        try (Connection connection = dialer.openAny(List.of(ips), null, Deadline.after(Server.TIMEOUT))) {
            return connection.peer();
        }
    }

    @Test
    void dialerStaysWithAnAddressUntilItFails() throws IOException {
        try (var first = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.4"));
                var second = new ServerSocket(first.getLocalPort(), 0, InetAddress.getByName("127.0.0.5"))) {
            InetAddress a = first.getInetAddress();
            InetAddress b = second.getInetAddress();
            Dialer dialer = new Dialer(Address.parse("locks.test:" + first.getLocalPort(), false));
            assertThat(reach(dialer, a, b)).isEqualTo(a);
            assertThat(reach(dialer, a, b)).isEqualTo(a);
            dialer.moveOn();
            assertThat(reach(dialer, a, b)).isEqualTo(b);
            assertThat(reach(dialer, b, a)).as("the name server has rotated them").isEqualTo(b);
            dialer.moveOn();
            assertThat(reach(dialer, b, a)).isEqualTo(a);
        }
    }
}
