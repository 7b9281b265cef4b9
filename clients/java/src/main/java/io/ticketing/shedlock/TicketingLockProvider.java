package io.ticketing.shedlock;

import io.ticketing.Keys;
import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import io.ticketing.TicketingException;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * Keeps ShedLock's locks in Ticketing. It renews a short lease until {@code lockAtMostFor}, so the lock of a dead
 * process is soon free.
 *
 * <p>A run is skipped only if a server answers that the lock is held. Other failures are a {@link LockException}.
 * If a lock is lost before {@code lockAtMostFor}, the thread that acquired it is interrupted, and unlocking throws.
 */
public final class TicketingLockProvider implements ExtensibleLockProvider {
    private static final Duration DEFAULT_LEASE = Duration.ofSeconds(60);

    private final Locks locks;
    private final String prefix;
    private final Duration lease;

    /** Uses the names of the locks as keys, and a lease of 60 s. */
    public TicketingLockProvider(Locks locks) {
        this(locks, "");
    }

    /** Puts a prefix before each name, such as that of a namespace. */
    public TicketingLockProvider(Locks locks, String prefix) {
        this(locks, prefix, DEFAULT_LEASE);
    }

    /** Also sets the lease, 1 to 250 s. A job survives an outage of about two thirds of it. */
    public TicketingLockProvider(Locks locks, String prefix, Duration lease) {
        locks.request(prefix + "name").lease(lease); // so a mistake shows at the start, not at the first run
        this.locks = locks;
        this.prefix = prefix;
        this.lease = lease;
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        try {
            Optional<Lock> granted = request(configuration).tryHold();
            granted.ifPresent(TicketingLockProvider::interruptOnLoss);
            return granted.map(lock -> new Run(configuration, lock, Duration.ZERO));
        } catch (TicketingException e) {
            if (e.code().equals("nested")) {
                return Optional.empty();
            }
            throw new LockException(e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockException("acquire \"" + configuration.getName() + "\": interrupted", e);
        }
    }

    private LockRequest request(LockConfiguration configuration) {
        return locks.request(Keys.fromName(prefix + configuration.getName()))
                .lease(lease)
                .minimum(configuration.getLockAtLeastFor())
                .maximum(configuration.getLockAtMostFor())
                .job();
    }

    /** After lockAtMostFor, a job goes on, as with every other provider. */
    private static void interruptOnLoss(Lock lock) {
        Thread job = Thread.currentThread();
        lock.onLost(() -> {
            if (!lock.isTimedOut()) {
                job.interrupt();
            }
        });
    }

    private final class Run extends AbstractSimpleLock {
        private final long began = System.nanoTime();
        private final Lock lock;
        /** The lockAtLeastFor of an extension. The server knows only that of the acquire. */
        private final Duration atLeast;

        Run(LockConfiguration configuration, Lock lock, Duration atLeast) {
            super(configuration);
            this.lock = lock;
            this.atLeast = atLeast;
        }

        @Override
        protected void doUnlock() {
            Duration rest = atLeast.minusNanos(System.nanoTime() - began);
            try {
                lock.closeWithCooldown(rest.isNegative() ? Duration.ZERO : rest);
            } catch (TicketingException e) {
                if (!lock.isTimedOut()) {
                    throw new LockException(e.getMessage(), e);
                }
            }
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration configuration) {
            request(configuration); // rejects a lockAtLeastFor that the release could not send
            if (!lock.extend(configuration.getLockAtMostFor())) {
                return Optional.empty();
            }
            return Optional.of(new Run(configuration, lock, configuration.getLockAtLeastFor()));
        }
    }
}
