package io.ticketing;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.WeakHashMap;
import java.util.function.Consumer;

/**
 * Grants that wait for a request of the {@link Renewer}. The lease that ends first goes first, except for grants that
 * were added last. A grant drops out when it ends, or when another request renews it. Its user adds each grant only
 * once, and provides the mutual exclusion.
 */
final class Backlog {
    private final Queue<Waiting> queue = new PriorityQueue<>();
    /** The latest place of each grant that was added with a limit. It must not keep an ended grant in memory. */
    private final Map<Grant, Place> restricted = new WeakHashMap<>();
    private final Consumer<Grant> onRenewed;
    private long lastRank;

    /** The rank is zero unless the grant was put behind the others. Its request may have up to mostEntries. */
    private record Waiting(long rank, Deadline leaseEnd, int mostEntries, Grant grant) implements Comparable<Waiting> {
        @Override
        public int compareTo(Waiting other) {
            return Long.signum(rank == other.rank ? leaseEnd.nanos() - other.leaseEnd.nanos() : rank - other.rank);
        }
    }

    /** A grant's rank and limit. They apply while its lease has this end, so a renewal cancels them. */
    private record Place(long rank, Deadline leaseEnd, int mostEntries) {
    }

    /** The consumer gets the grants that drop out because they were renewed. */
    Backlog(Consumer<Grant> onRenewed) {
        this.onRenewed = onRenewed;
    }

    /** Adds a grant. It keeps an earlier rank and limit, unless it has been renewed since. */
    void add(Grant grant) {
        Place place = placeOf(grant);
        queue.add(new Waiting(place.rank(), place.leaseEnd(), place.mostEntries(), grant));
    }

    /** Adds a grant for a request of at most this size. */
    void add(Grant grant, int mostEntries) {
        restricted.put(grant, new Place(0, grant.lease.end(), mostEntries));
        add(grant);
    }

    /** Adds a grant for a request of its own, behind all others, however urgent it is. */
    void addLast(Grant grant) {
        lastRank++;
        restricted.put(grant, new Place(lastRank, grant.lease.end(), 1));
        add(grant);
    }

    /** Reports whether a grant was added behind all others, and hasn't been renewed since. */
    boolean wasAddedLast(Grant grant) {
        return placeOf(grant).rank() > 0;
    }

    private Place placeOf(Grant grant) {
        Deadline leaseEnd = grant.lease.end();
        Place place = restricted.get(grant);
        boolean applies = place != null && place.leaseEnd().nanos() == leaseEnd.nanos();
        return applies ? place : new Place(0, leaseEnd, Batch.MAX_ENTRIES);
    }

    /** Reports whether no grant needs a request. */
    boolean isEmpty() {
        while (!queue.isEmpty()) {
            Waiting first = queue.element();
            boolean hasEnded = first.grant().timeLeft().isZero();
            boolean isRenewed = first.grant().lease.end().nanos() != first.leaseEnd().nanos();
            if (!hasEnded && !isRenewed) {
                return false;
            }
            queue.remove();
            if (!hasEnded) {
                onRenewed.accept(first.grant());
            }
        }
        return true;
    }

    /** Removes the most urgent grants, and returns them. */
    List<Grant> take(int limit) {
        List<Grant> grants = new ArrayList<>();
        int size = limit;
        while (!isEmpty()) {
            size = Math.min(size, queue.element().mostEntries());
            if (grants.size() >= size) {
                break;
            }
            grants.add(queue.remove().grant());
        }
        return grants;
    }
}
