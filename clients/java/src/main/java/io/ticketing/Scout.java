package io.ticketing;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Asks the addresses for their identities, and lets all threads of a client share one {@link Choice}. Its monitor
 * guards all changes, and is never held during a request. While all is well, requests don't take it, because in a
 * burst with little CPU time, a renewal can wait seconds for a busy monitor.
 */
final class Scout {
    /** The bounds of the time for which a round goes on after its first serving answer. */
    private static final Duration MIN_STRAGGLE = Duration.ofMillis(50);
    static final Duration MAX_STRAGGLE = Duration.ofMillis(250);
    /** The time of a round without a serving answer. */
    private static final Duration MAX_ROUND = Duration.ofSeconds(2);
    /** The time for a probe's answer. Its connection has the time that the {@link Dialer} allows. */
    private static final Duration PROBE_TIME = Duration.ofSeconds(5);
    /** A new connection lets a load balancer choose another node. It costs a handshake, so it is kept this long. */
    private static final Duration KEEP_CONNECTIONS = Duration.ofSeconds(2);
    /** The time between two searches for a leader that didn't serve during the last round. */
    static final Duration REFRESH = Duration.ofMinutes(1);

    final Outage outage = new Outage(this::findFollowed);

    private final Supplier<List<Endpoint>> source;
    /** Also has those that a client file has dropped, for requests that are under way. */
    private final Map<String, Endpoint> endpoints = new ConcurrentHashMap<>();
    private final LongSupplier clock;
    private final Choice choice = new Choice(List.of());
    /** The probes that are under way, so at most one for each address. */
    private final Map<String, Probe> probes = new HashMap<>();
    /** The addresses whose last probe served, but too late for its round. */
    private final Set<String> slow = new HashSet<>();
    /** What the source returned last, and the names of these endpoints. */
    private volatile List<Endpoint> listed = List.of();
    private volatile List<String> addresses = List.of();
    private boolean isList;
    private boolean needsRound;
    private long lastRefresh;
    /** The time for an outage's probe of a single URL, where only a new connection gets around a frozen node. */
    private Duration balancerTime = Attempts.FIRST_SILENCE;
    /** Null unless only the followed identity serves. Each change of the choice clears it first. */
    private volatile Steady steady;

    /** The route of all operations for a list of endpoints. */
    private record Steady(List<Endpoint> listed, Identity followed, Route route) {
    }

    /** One GET /v1/ready. No caller owns it, so an interrupt ends only the wait for it. */
    private static final class Probe {
        private final String address;
        private final Deadline began = Deadline.now();
        private boolean isDone;
        /** A round has ended without it. */
        private boolean isLate;
        /** When it showed that the address serves, or null. */
        private Deadline served;

        Probe(String address) {
            this.address = address;
        }
    }

    /** The clock is that of the {@link Choice}. */
    Scout(Supplier<List<Endpoint>> source, LongSupplier clock) {
        this.source = source;
        this.clock = clock;
        lastRefresh = clock.getAsLong();
        update();
    }

    /** Reports whether only the followed cluster may get an operation. */
    static boolean isExclusive(String operation) {
        return Batch.single(operation).equals("acquire") || operation.equals("holders");
    }

    Identity followed() {
        return choice.followed();
    }

    /** Returns where a request may go. If the addresses must be asked first, that takes at most the limit. */
    Route route(String operation, Duration limit) throws InterruptedException {
        Steady known = steady;
        boolean isCurrent = known != null && known.listed().equals(source.get());
        return isCurrent ? known.route() : findRoute(operation, limit);
    }

    private synchronized Route findRoute(String operation, Duration limit) throws InterruptedException {
        update();
        boolean isDue = needsRound && isExclusive(operation);
        if (!isDue) {
            Route route = currentRoute(operation);
            if (!route.isRefused() && !route.isDetour()) {
                return route;
            }
        }
        List<Probe> round = awaitRound(Deadline.min(limit, MAX_ROUND));
        endRound(round);
        update();
        return currentRoute(operation);
    }

    /** Takes note of the identity of an answer, and reports whether the answer counts. */
    boolean admits(String operation, String address, Answer answer, Route route) {
        Steady known = steady;
        if (known != null && known.followed().equals(answer.identity())) {
            // The time is noted first, so a change that begins after the check below can't switch clusters too early.
            choice.noteFollowedSeen(clock.getAsLong());
            if (steady == known && known.route().addresses().contains(address)) {
                return true;
            }
        }
        return examine(operation, address, answer, route);
    }

    private synchronized boolean examine(String operation, String address, Answer answer, Route route) {
        steady = null;
        Identity identity = answer.identity();
        if (!identity.equals(choice.followed())) {
            needsRound = isList;
        }
        // With several addresses, an age counts only in a round, because the followed identity may serve elsewhere.
        choice.see(address, identity, isList ? Duration.ZERO : answer.age(), clock.getAsLong());
        settle();
        if (identity.equals(choice.followed())) {
            steady = !needsRound && choice.isSteady() ? new Steady(listed, identity, choice.forHolder()) : null;
            return true;
        }
        if (isExclusive(operation)) {
            return false;
        }
        if (choice.followed().isNone()) {
            return true;
        }

        // A stranger can end a lock if the followed cluster serves nowhere, but it can never prolong one.
        boolean isLastResort = route.isDetour() || !isList;
        boolean prolongs = Endpoint.isRenewal(operation) && answer.is(Answer.OK);
        return choice.isStranger(identity) && isLastResort && !prolongs;
    }

    /** Takes note that a request to an address has failed. */
    synchronized void lose(String address) {
        steady = null;
        choice.forget(address);
        needsRound = isList;
    }

    /** Asks all addresses in the background, unless it has done so recently. A node that was down may now lead. */
    synchronized void refresh() {
        long now = clock.getAsLong();
        boolean isDue = isList && now - lastRefresh >= REFRESH.toNanos();
        if (isDue) {
            lastRefresh = now;
            addresses.forEach(this::ask);
        }
    }

    /** Asks all addresses, and returns those at which the followed identity serves. */
    synchronized List<String> findFollowed() throws InterruptedException {
        update();
        endRound(awaitRound(MAX_ROUND));
        return choice.own();
    }

    /** Returns the addresses in the order of the settings. */
    List<String> addresses() {
        boolean hasChanged = !source.get().equals(listed);
        if (hasChanged) {
            update();
        }
        return addresses;
    }

    Endpoint endpoint(String address) {
        return endpoints.get(address);
    }

    /** Takes over the URLs that a replaced client file has added or dropped. */
    private synchronized void update() {
        List<Endpoint> current = source.get();
        if (!current.equals(listed)) {
            steady = null;
            current.forEach(endpoint -> endpoints.put(endpoint.toString(), endpoint));
            addresses = current.stream().map(Endpoint::toString).toList();
            listed = current; // last, because other threads read these without the monitor
            isList = addresses.size() > 1;
            needsRound = isList;
        }
        choice.setAddresses(addresses); // each time, because a dropped URL can still answer
    }

    private Route currentRoute(String operation) {
        return isExclusive(operation) ? choice.forAcquire(clock.getAsLong()) : choice.forHolder();
    }

    /**
     * Asks all addresses, and waits for those that answer about as fast as the first one that serves. Until one does,
     * it repeats the failed probes, because an election may end.
     */
    private List<Probe> awaitRound(Duration limit) throws InterruptedException {
        Deadline began = Deadline.now();
        Deadline again = began.plus(outage.pause());
        List<Probe> round = new ArrayList<>(addresses.stream().map(this::ask).toList());
        while (round.stream().anyMatch(probe -> !probe.isDone)) {
            Optional<Duration> first = round.stream().filter(probe -> probe.served != null)
                    .map(probe -> Duration.ofNanos(probe.served.nanos() - began.nanos()))
                    .min(Duration::compareTo);
            Duration length = first.map(Scout::withStragglers).orElse(limit);
            Deadline end = began.plus(Deadline.min(length, limit));
            if (end.passed()) {
                break;
            }
            if (first.isEmpty() && again.passed()) {
                round.replaceAll(probe -> probe.isDone ? ask(probe.address) : probe);
                again = Deadline.after(outage.pause());
            }
            Deadline wakeUp = first.isEmpty() ? Deadline.earlier(end, again) : end;
            TimeUnit.NANOSECONDS.timedWait(this, wakeUp.left().toNanos());
        }
        return round;
    }

    private static Duration withStragglers(Duration first) {
        return first.plus(Deadline.min(Deadline.max(first, MIN_STRAGGLE), MAX_STRAGGLE));
    }

    /** A silent address doesn't count. One that is known to be slow counts until its probe fails. */
    private void endRound(List<Probe> round) {
        steady = null;
        for (Probe probe : round) {
            probe.isLate = !probe.isDone;
            if (probe.isLate && !slow.contains(probe.address)) {
                choice.forget(probe.address);
            }
        }
        settle();
        needsRound = false;
    }

    /** Returns the probe of an address that is under way, or starts one. */
    private Probe ask(String address) {
        Probe probe = probes.get(address);
        if (probe != null) {
            return probe;
        }
        Probe started = new Probe(address);
        Transport.THREADS.execute(() -> run(started));
        probes.put(address, started);
        return started;
    }

    private void run(Probe probe) {
        Endpoint endpoint = endpoint(probe.address);
        Answer answer = Answer.unknown("interrupted");
        try {
            answer = askReady(endpoint);
            boolean isOther = answer.is(Answer.OK) && !followed().isNone() && !answer.identity().equals(followed());
            if (isOther || answer.kind() == Answer.Kind.SILENCE) {
                endpoint.dropConnections(Deadline.after(KEEP_CONNECTIONS.negated()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            finish(probe, answer);
        }
    }

    private Answer askReady(Endpoint endpoint) throws InterruptedException {
        Optional<Duration> shortTime = timeAtBalancer();
        Duration writeTime = shortTime.orElse(Dialer.LONGEST_CONNECT_TIME);
        Duration answerTime = shortTime.orElse(PROBE_TIME);
        try (Exchange exchange = endpoint.exchange(Endpoint.READY, "", null, Identity.NONE)) {
            return Exchanges.awaitFromWrite(exchange, writeTime, answerTime)
                    .orElseGet(() -> Exchanges.silence(answerTime));
        }
    }

    private synchronized Optional<Duration> timeAtBalancer() {
        return !isList && outage.isOn() ? Optional.of(balancerTime) : Optional.empty();
    }

    private synchronized void finish(Probe probe, Answer answer) {
        steady = null;
        slow.remove(probe.address);
        if (answer.is(Answer.OK)) {
            choice.see(probe.address, answer.identity(), answer.age(), clock.getAsLong());
            probe.served = Deadline.now();
            if (probe.isLate) {
                slow.add(probe.address);
            }
        } else {
            choice.forget(probe.address);
        }
        boolean isInconclusive = answer.is(Answer.UNKNOWN) && answer.kind() != Answer.Kind.SILENCE;
        if (answer.isNodeFailure() && !isInconclusive) {
            Answer named = answer.withMessage(probe.address + ": " + answer.message());
            outage.noteFailure(addresses, probe.address, named, probe.began);
        } else { // the calls must see a refusal for themselves, and a proxy may fail to route only probes
            outage.noteAnswer();
            balancerTime = Attempts.FIRST_SILENCE;
        }
        if (answer.kind() == Answer.Kind.SILENCE) {
            balancerTime = Attempts.doubled(balancerTime);
        }
        probe.isDone = true;
        probes.remove(probe.address);
        notifyAll();
        logWarnings();
    }

    private void settle() {
        choice.settle(clock.getAsLong());
        logWarnings();
    }

    private void logWarnings() {
        choice.takeWarnings().forEach(Transport::warnLater);
    }
}
