package io.ticketing;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;

/** The idle connections to one address. Its monitor guards all state, and is never held during I/O. */
final class Pool {
    static final int MAX_IDLE = 256;
    /** Below the timeouts of the server and of common load balancers. */
    static final Duration IDLE_TIME = Duration.ofSeconds(30);

    /** A connection that has worked this recently is used without a check, which costs five system calls. */
    private static final Duration FRESH = Duration.ofMillis(5);
    private static final int MAX_LATE_HANDSHAKES = 16;
    private static final Duration LATE_HANDSHAKE_TIME = Duration.ofSeconds(10);

    private final Duration idleTime;
    private final Semaphore lateHandshakes = new Semaphore(MAX_LATE_HANDSHAKES);
    /** The newest is first, so that the connections which a burst has left over expire. */
    private final Deque<Idle> idle = new ArrayDeque<>();
    /** Connections that were established before this moment are not used again. */
    private Deadline lastDrop = Deadline.now();
    private boolean isSweepDue;

    /** A connection after its handshake. The context is null without TLS. */
    record Member(Connection connection, SSLContext tls, Deadline established) {
    }

    private record Idle(Member member, Deadline since) {
    }

    Pool(Duration idleTime) {
        this.idleTime = idleTime;
    }

    /** Returns an open connection that was made with a context, or null. */
    Member take(SSLContext tls) {
        for (Idle next = newest(); next != null; next = newest()) {
            Member member = next.member();
            boolean isUsable = member.tls() == tls && isAlive(next);
            if (isUsable) {
                return member;
            }
            member.connection().close();
        }
        return null;
    }

    /** Keeps a connection that owes no answer, or closes it. */
    void put(Member member) {
        boolean isKept = keep(new Idle(member, Deadline.now()));
        if (!isKept) {
            member.connection().close();
        }
    }

    /**
     * Finishes a handshake that its caller has given up, or closes the connection. Otherwise, a starved process would
     * throw its handshakes away again and again.
     */
    void adopt(Connection connection, SSLContext tls) {
        boolean hasRoom = lateHandshakes.tryAcquire();
        if (hasRoom) {
            Transport.THREADS.execute(() -> finishHandshake(connection, tls));
        } else {
            connection.close();
        }
    }

    /** See {@link Endpoint#dropConnections}. Returns false if there was nothing new to drop. */
    boolean drop(Deadline failedSince) {
        synchronized (this) {
            if (!lastDrop.isBefore(failedSince)) {
                return false;
            }
            lastDrop = Deadline.now();
        }
        closeIf(each -> isDropped(each.member()));
        return true;
    }

    /** Closes the idle connections, but keeps those that are in use and come back. */
    void clear() {
        closeIf(each -> true);
    }

    /** Passes the idle connections on to another pool. */
    void moveTo(Pool other) {
        for (Idle next = newest(); next != null; next = newest()) {
            boolean isKept = other.keep(next);
            if (!isKept) {
                next.member().connection().close();
            }
        }
    }

    private synchronized Idle newest() {
        return idle.pollFirst();
    }

    private boolean isAlive(Idle next) {
        boolean isFresh = next.since().elapsed().compareTo(FRESH) < 0;
        return isFresh || !isExpired(next) && next.member().connection().isQuiet();
    }

    /** The wall clock counts too, because the peer may have forgotten the connection while this machine slept. */
    private boolean isExpired(Idle each) {
        return each.since().plus(idleTime).leaseLeft().isZero();
    }

    private boolean isDropped(Member member) {
        return member.established().isBefore(lastDrop);
    }

    private synchronized boolean keep(Idle next) {
        if (isDropped(next.member()) || idle.size() == MAX_IDLE) {
            return false;
        }
        planSweep();
        idle.addFirst(next);
        return true;
    }

    private void finishHandshake(Connection connection, SSLContext tls) {
        try {
            connection.establish(Deadline.after(LATE_HANDSHAKE_TIME));
            put(new Member(connection, tls, Deadline.now()));
        } catch (IOException | RuntimeException e) {
            connection.close();
            Transport.LOG.log(Level.TRACE, "late handshake failed", e);
        } finally {
            lateHandshakes.release();
        }
    }

    private void planSweep() {
        if (!isSweepDue) {
            Timer.afterTick(this::sweep);
            isSweepDue = true;
        }
    }

    private void sweep() {
        closeIf(this::isExpired);
        synchronized (this) {
            isSweepDue = false;
            if (!idle.isEmpty()) {
                planSweep();
            }
        }
    }

    private void closeIf(Predicate<Idle> test) {
        List<Idle> unwanted = new ArrayList<>();
        synchronized (this) {
            idle.stream().filter(test).forEach(unwanted::add);
            idle.removeAll(unwanted);
        }
        unwanted.forEach(each -> each.member().connection().close());
    }
}
