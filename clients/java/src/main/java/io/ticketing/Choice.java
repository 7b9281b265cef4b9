package io.ticketing;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Decides which cluster a client follows, given what it has seen and when (docs/internals/CLIENT.md). It does no I/O.
 * Its user provides the mutual exclusion, and the time in nanoseconds of a monotonic clock.
 */
final class Choice {
    /** The longest lease, so no holder of the followed cluster still relies on its lock. */
    static final Duration SWITCH_AFTER = Duration.ofSeconds(250);
    /** How long calls wait for a conflict to end, because a frozen node causes one during a restore. */
    static final Duration CONFLICT_TIME = Duration.ofSeconds(20);

    private static final Comparator<Identity> ORDER =
            Comparator.comparing(Identity::origin).thenComparing(Identity::generation);

    private final Map<String, Identity> serving = new TreeMap<>();
    /** When the origin at a serving address began, if it has announced an age. */
    private final Map<String, Long> born = new TreeMap<>();
    private final List<String> warnings = new ArrayList<>();
    private List<String> addresses;
    /** Any thread may read it. */
    private volatile Identity followed = Identity.NONE;
    /** When the followed identity last served. */
    private final AtomicLong followedSeen = new AtomicLong();
    /** The only identity that has served since candidateSince, or null. */
    private Identity candidate;
    private long candidateSince;
    /** The last candidate with a warning, or null. */
    private Identity announced;
    /** Since when two clusters have served, or null. */
    private Long conflictSince;

    Choice(List<String> addresses) {
        this.addresses = addresses;
    }

    Identity followed() {
        return followed;
    }

    /** Replaces the addresses, and forgets what others have shown. */
    void setAddresses(List<String> current) {
        addresses = current;
        serving.keySet().retainAll(current);
        born.keySet().retainAll(current);
    }

    /** Returns the addresses at which the followed identity serves. */
    List<String> own() {
        return where(followed::equals);
    }

    /** Takes note that an address serves. The age is that of its origin, or zero if it announces none. */
    void see(String address, Identity identity, Duration age, long now) {
        serving.put(address, identity);
        if (age.isZero()) {
            born.remove(address);
        } else {
            born.put(address, now - age.toNanos());
        }
        if (identity.equals(followed)) {
            noteFollowedSeen(now);
        }
        if (!identity.equals(candidate)) {
            candidate = null;
        }
        if (identity.movedFrom(followed)) {
            follow(identity, "the cluster has moved to new addresses", now);
        } else if (identity.succeeds(followed)) {
            follow(identity, "the cluster was restored or recovered", now);
        }
    }

    /** Takes note that the followed identity serves. Any thread may call it. */
    void noteFollowedSeen(long now) {
        long seen = followedSeen.get();
        while (now - seen > 0 && !followedSeen.compareAndSet(seen, now)) {
            seen = followedSeen.get();
        }
    }

    /** Reports whether only the followed identity serves, so that its further answers change nothing but that time. */
    boolean isSteady() {
        boolean isAlone = !serving.isEmpty() && own().size() == serving.size();
        return isAlone && addresses.containsAll(serving.keySet()) && candidate == null && conflictSince == null;
    }

    /** Takes note that an address doesn't serve. */
    void forget(String address) {
        serving.remove(address);
        born.remove(address);
    }

    /** Follows another identity if the rules allow it. Call it only when all addresses have had time to answer. */
    void settle(long now) {
        if (rivals().isEmpty()) {
            conflictSince = null;
        } else if (conflictSince == null) {
            conflictSince = now;
        }
        if (serving.isEmpty()) {
            return;
        }
        Identity newest = serving.get(newest());
        if (followed.isNone()) {
            followed = rivals().isEmpty() ? newest : followed;
            followedSeen.set(now);
            return;
        }
        if (Set.copyOf(serving.values()).size() > 1 || newest.equals(followed)) {
            candidate = null;
            return;
        }

        if (candidate == null) {
            candidate = newest;
            candidateSince = now;
        }
        if (waited(now) >= SWITCH_AFTER.toNanos()) {
            follow(newest, "nothing else has served for " + SWITCH_AFTER.toSeconds() + " s", now);
        } else if (!newest.equals(announced)) {
            announced = newest;
            warnings.add(whyNot(now));
        }
    }

    /** Returns the route of an acquire or observation. */
    Route forAcquire(long now) {
        Optional<String> rivals = rivals();
        if (rivals.isPresent()) {
            String message = rivals.get() + " are different clusters, and both would grant the same lock: "
                    + "list only the nodes of one cluster";
            long lasted = conflictSince == null ? 0 : now - conflictSince;
            boolean isLasting = followed.isNone() || lasted >= CONFLICT_TIME.toNanos();
            return isLasting ? Route.refused(Answer.NOT_CLUSTER, message) : Route.inConflict(message);
        }
        if (serving.isEmpty()) {
            return Route.to(addresses, false); // the request itself shows what is wrong
        }
        List<String> own = own();
        return own.isEmpty() ? Route.refused(Answer.OTHER_CLUSTER, whyNot(now)) : Route.to(own, false);
    }

    /** Returns the route of a renewal, release or cancel. */
    Route forHolder() {
        List<String> own = own();
        if (!own.isEmpty()) {
            return Route.to(own, false);
        }
        List<String> strangers = where(this::isStranger);
        if (!strangers.isEmpty()) {
            return Route.to(strangers, true);
        }
        List<String> unknown = addresses.stream().filter(address -> !serving.containsKey(address)).toList();
        if (!unknown.isEmpty()) {
            return Route.to(unknown, !serving.isEmpty());
        }
        return Route.refused(Answer.OTHER_CLUSTER, "only another life of the cluster " + followed + " serves");
    }

    /** Reports whether an identity is no life of the followed cluster, and so can tell a holder of its loss. */
    boolean isStranger(Identity identity) {
        return !identity.origin().equals(followed.origin());
    }

    List<String> takeWarnings() {
        List<String> taken = List.copyOf(warnings);
        warnings.clear();
        return taken;
    }

    private void follow(Identity identity, String reason, long now) {
        warnings.add("following the identity " + identity + " instead of " + followed + ": " + reason);
        followed = identity;
        followedSeen.set(now);
        candidate = null;
        announced = null;
        conflictSince = null;
    }

    /**
     * Returns how much of the wait for the candidate is over.
     *
     * <p>The age of another origin counts, as far as the followed identity was not seen meanwhile. That absence alone
     * proves nothing, because other clients may have renewed their locks while this one was idle.
     * Most addresses must lead there, or one wrong address would win whenever the others are slow or electing.
     */
    private long waited(long now) {
        if (candidate == null) {
            return 0;
        }
        boolean isOtherOrigin = !candidate.isNone() && isStranger(candidate);
        Set<String> listed = Set.copyOf(addresses);
        boolean hasMajority = 2 * listed.stream().filter(serving::containsKey).count() > listed.size();
        boolean ageCounts = isOtherOrigin && hasMajority;
        long age = ageCounts ? born.values().stream().mapToLong(time -> now - time).max().orElse(0) : 0;
        return Math.max(now - candidateSince, Math.min(age, now - followedSeen.get()));
    }

    private List<String> where(Predicate<Identity> test) {
        return serving.keySet().stream().filter(address -> test.test(serving.get(address))).toList();
    }

    private String newest() {
        return Collections.max(serving.keySet(), Comparator.comparing(serving::get, ORDER));
    }

    /** Names an address of each of two clusters, if two serve. */
    private Optional<String> rivals() {
        for (var first : serving.entrySet()) {
            for (var second : serving.entrySet()) {
                if (first.getValue().rivals(second.getValue())) {
                    return Optional.of(describe(first.getKey()) + " and " + describe(second.getKey()));
                }
            }
        }
        return Optional.empty();
    }

    private String describe(String address) {
        return address + " (identity " + serving.get(address) + ")";
    }

    private String whyNot(long now) {
        String address = newest();
        Duration left = SWITCH_AFTER.minusNanos(waited(now));
        return address + " has the identity " + serving.get(address) + ", but this client follows " + followed
                + ": the server has lost its data or is another cluster, so earlier holders may still work; "
                + "this client uses it in " + left.plusSeconds(1).minusNanos(1).toSeconds()
                + " s if nothing else serves";
    }
}
