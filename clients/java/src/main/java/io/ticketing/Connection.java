package io.ticketing;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * A TCP connection that works in the thread of its user. An interrupt closes it, also on a virtual thread. At a
 * deadline, its methods throw a {@link SocketTimeoutException}, and can be called again.
 */
sealed class Connection implements AutoCloseable permits TlsConnection {
    private static final int BUFFER_BYTES = 4 << 10;

    /** The bytes that have arrived and are not consumed yet end at its position. */
    ByteBuffer arrived = ByteBuffer.allocate(BUFFER_BYTES);

    private final SocketChannel channel;
    /** Only this view of the channel has timeouts. */
    private final Socket socket;

    Connection(SocketChannel channel) {
        this.channel = channel;
        socket = channel.socket();
    }

    /** Connects without any proxy. */
    static SocketChannel dial(InetSocketAddress target, Deadline end) throws IOException {
        SocketChannel channel = SocketChannel.open();
        try {
            channel.socket().setTcpNoDelay(true);
            channel.socket().connect(target, timeoutMillis(end));
            return channel;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    final InetAddress peer() {
        return socket.getInetAddress();
    }

    /** Completes the handshake, if the connection has one. */
    void establish(Deadline end) throws IOException {
    }

    /** Has no deadline: it blocks if the bytes don't fit into the socket's buffer. A failure shows in the next read. */
    void write(ByteBuffer bytes) throws IOException {
        try {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        } catch (IOException e) { // the peer may have said why it closed, such as for a missing certificate
            Transport.logLater(Level.TRACE, "write failed", e);
        }
    }

    /** Appends the next bytes. Returns false at the end of the stream. */
    boolean read(ByteArrayOutputStream target, Deadline end) throws IOException {
        boolean isOpen = receive(end);
        drain(arrived, target);
        return isOpen;
    }

    /** Reports whether an idle connection is still open, and has received nothing. It doesn't wait. */
    final boolean isQuiet() {
        try {
            channel.configureBlocking(false);
            int count = channel.read(arrived);
            channel.configureBlocking(true);
            return count >= 0 && isDrained();
        } catch (IOException e) {
            return false;
        }
    }

    /** Reports whether nothing that has arrived is left for a reader. */
    boolean isDrained() {
        return arrived.position() == 0;
    }

    /** Adds bytes to {@link #arrived}, which must have room. Returns false at the end of the stream. */
    final boolean receive(Deadline end) throws IOException {
        socket.setSoTimeout(timeoutMillis(end));
        int count = socket.getInputStream().read(arrived.array(), arrived.position(), arrived.remaining());
        arrived.position(arrived.position() + Math.max(count, 0));
        return count >= 0;
    }

    static void drain(ByteBuffer source, ByteArrayOutputStream target) {
        target.write(source.array(), 0, source.position());
        source.clear();
    }

    /** Rounds up, because zero would mean no timeout. */
    private static int timeoutMillis(Deadline end) throws SocketTimeoutException {
        if (end.passed()) {
            throw new SocketTimeoutException();
        }
        return (int) Math.min(end.left().toMillis() + 1, Integer.MAX_VALUE);
    }

    /** Never blocks, and so sends no farewell of TLS. */
    @Override
    public final void close() {
        try {
            channel.close();
        } catch (IOException e) {
            Transport.logLater(Level.TRACE, "close failed", e);
        }
    }
}
