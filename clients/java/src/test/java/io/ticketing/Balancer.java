package io.ticketing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP load balancer in front of the real server, whose connections can fall silent. */
final class Balancer implements AutoCloseable {
    /** This many new connections lead to a frozen node. */
    final AtomicInteger frozen = new AtomicInteger();
    final AtomicInteger accepted = new AtomicInteger();

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
    private final URI server = URI.create(Server.url());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private volatile int generation;

    Balancer() throws IOException {
        Transport.THREADS.submit(this::accept);
    }

    String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /** Leaves all present connections open, and drops what they send. */
    void failOver() {
        generation++;
    }

    private Void accept() throws IOException {
        while (true) {
            Socket client = listener.accept();
            sockets.add(client);
            accepted.incrementAndGet();
            if (frozen.getAndDecrement() <= 0) {
                Socket node = new Socket(server.getHost(), server.getPort());
                sockets.add(node);
                int born = generation;
                Transport.THREADS.submit(() -> copy(client, node, born));
                Transport.THREADS.submit(() -> copy(node, client, born));
            }
        }
    }

    private Void copy(Socket from, Socket to, int born) throws IOException {
        byte[] buffer = new byte[8192];
        try (to) {
            for (int n = from.getInputStream().read(buffer); n >= 0; n = from.getInputStream().read(buffer)) {
                if (born == generation) {
                    to.getOutputStream().write(buffer, 0, n);
                }
            }
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
