package io.ticketing;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/** A connection with TLS. An SSLSocket would restart its timeout with each byte, and so could miss a deadline. */
final class TlsConnection extends Connection {
    private final SSLEngine engine;
    /** The decrypted bytes that are not consumed yet end at its position. */
    private ByteBuffer plain;
    private ByteBuffer outgoing;
    /** The engine's work in another thread, or null. A trust manager can block, such as for a revocation list. */
    private Future<?> task;
    private boolean hasEnded;

    /** The engine must have begun its handshake. */
    TlsConnection(SocketChannel channel, SSLEngine engine) {
        super(channel);
        this.engine = engine;
        plain = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize());
        outgoing = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    }

    @Override
    void establish(Deadline end) throws IOException {
        try {
            while (!hasEnded && isHandshaking()) {
                advance(end);
            }
        } catch (SSLException e) {
            sendAlert(e);
            throw e;
        }
        if (hasEnded) {
            throw new SSLHandshakeException("the server has closed the connection");
        }
    }

    @Override
    void write(ByteBuffer bytes) throws IOException {
        do {
            outgoing.clear();
            SSLEngineResult result = engine.wrap(bytes, outgoing);
            boolean isStuck = result.bytesProduced() == 0 && bytes.hasRemaining();
            if (result.getStatus() == Status.BUFFER_OVERFLOW) {
                outgoing = enlarged(outgoing, engine.getSession().getPacketBufferSize());
            } else if (isStuck) {
                throw new SSLException("the connection accepts no more data");
            } else {
                hasEnded |= result.getStatus() == Status.CLOSED;
                super.write(outgoing.flip());
            }
        } while (bytes.hasRemaining());
    }

    @Override
    boolean read(ByteArrayOutputStream target, Deadline end) throws IOException {
        while (!hasEnded && plain.position() == 0) {
            advance(end);
        }
        drain(plain, target);
        return !hasEnded;
    }

    /** A session ticket can arrive at any time, and does no harm. */
    @Override
    boolean isDrained() {
        try {
            boolean hadRecord = true;
            while (hadRecord && arrived.position() > 0) {
                hadRecord = decrypt();
            }
        } catch (SSLException e) {
            return false;
        }
        return !hasEnded && arrived.position() == 0 && plain.position() == 0 && !isHandshaking();
    }

    private boolean isHandshaking() {
        return task != null || engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING;
    }

    /** Does the step that the engine needs next. The engine is locked while its task runs. */
    private void advance(Deadline end) throws IOException {
        HandshakeStatus need = task == null ? engine.getHandshakeStatus() : HandshakeStatus.NEED_TASK;
        switch (need) {
            case NEED_TASK -> awaitTask(end);
            case NEED_WRAP -> write(ByteBuffer.allocate(0));
            default -> consume(end);
        }
    }

    /** Decrypts a record, or receives more of it. */
    private void consume(Deadline end) throws IOException {
        if (arrived.position() > 0) {
            boolean hadRecord = decrypt();
            if (hadRecord || hasEnded) {
                return;
            }
        }
        if (!arrived.hasRemaining()) {
            arrived = enlarged(arrived, engine.getSession().getPacketBufferSize());
        }
        hasEnded = !receive(end);
    }

    /** Returns false if no whole record has arrived, or if the peer has closed. */
    private boolean decrypt() throws SSLException {
        SSLEngineResult result = engine.unwrap(arrived.flip(), plain);
        arrived.compact();
        if (result.getStatus() == Status.BUFFER_OVERFLOW) {
            plain = enlarged(plain, engine.getSession().getApplicationBufferSize());
            return true;
        }
        hasEnded |= result.getStatus() == Status.CLOSED;
        return result.getStatus() == Status.OK && result.bytesConsumed() > 0;
    }

    private static ByteBuffer enlarged(ByteBuffer full, int size) throws SSLException {
        if (size <= full.capacity()) {
            throw new SSLException("a record exceeds the limit of " + size + " bytes");
        }
        return ByteBuffer.allocate(size).put(full.flip());
    }

    private void awaitTask(Deadline end) throws IOException {
        if (task == null) {
            task = Transport.THREADS.submit(engine.getDelegatedTask());
        }
        try {
            task.get(end.left().toNanos(), TimeUnit.NANOSECONDS);
            task = null;
        } catch (TimeoutException e) {
            throw new SocketTimeoutException();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } catch (ExecutionException e) {
            throw new SSLException(e.getCause());
        }
    }

    /** Lets the server log why this client has ended the handshake. */
    private void sendAlert(SSLException reason) {
        try {
            write(ByteBuffer.allocate(0));
        } catch (IOException e) {
            reason.addSuppressed(new IOException("the alert was not sent", e));
        }
    }
}
