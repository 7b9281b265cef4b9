package io.ticketing;

import io.ticketing.FollowedFile.Version;
import io.ticketing.InUse.Newcomer;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Takes new URLs from a replaced client file (docs/internals/CLIENT.md, "A replaced file"). A URL gets requests only
 * after its check, and the {@link Scout} doesn't know it until then. So another cluster neither gets a call nor blocks
 * one.
 *
 * <p>Its monitor guards all state, and is never held during a request.
 */
final class Vetting {
    private static final Duration CHECK_TIME = Duration.ofSeconds(3);
    /** The pause before a URL that didn't answer is checked again. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
    /** The same while requests fail. They also wait this long for a check. */
    private static final Duration URGENT_INTERVAL = Duration.ofMillis(250);
    private static final int MAX_CHECKS = 32;

    private final FollowedFile file;
    private final Scout scout;
    private Progress progress = new Progress(null);
    /** The number of checks that are under way. */
    private int running;

    /** The checks of one version of the file. */
    private static final class Progress {
        private final Version version;
        /** With the identity that was followed then. */
        private final Map<Address, Identity> refused = new HashMap<>();
        /** Why the last check of a URL has not passed. */
        private final Map<Address, String> problems = new HashMap<>();
        /** Repeated checks share their connections. */
        private final Map<Address, Endpoint> endpoints = new HashMap<>();
        /** When the last checks ended, or null. */
        private Deadline ended;
        private boolean hasWarned;

        Progress(Version version) {
            this.version = version;
        }
    }

    Vetting(FollowedFile file, Scout scout) {
        this.file = file;
        this.scout = scout;
    }

    /** Follows the file. An urgent caller waits a moment for the checks of new URLs, but no longer than the limit. */
    void advance(boolean isUrgent, Duration limit) throws InterruptedException {
        file.refresh();
        if (!file.isSettled()) {
            startChecks(isUrgent, limit);
        }
    }

    private synchronized void startChecks(boolean isUrgent, Duration limit) throws InterruptedException {
        if (running == 0) {
            start(isUrgent ? URGENT_INTERVAL : CHECK_INTERVAL);
        }
        if (isUrgent && running > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, Deadline.min(limit, URGENT_INTERVAL).toNanos());
        }
    }

    private void start(Duration interval) {
        Version version = file.newest();
        if (version != progress.version) {
            progress = new Progress(version);
        }
        if (progress.ended != null && !progress.ended.plus(interval).passed()) {
            return;
        }

        Progress current = progress;
        List<Address> urls = file.unchecked(version).stream()
                .filter(url -> !scout.followed().equals(current.refused.get(url))).limit(MAX_CHECKS).toList();
        for (Address url : urls) {
            Transport.THREADS.execute(() -> run(current, url));
            running++;
        }
    }

    private void run(Progress current, Address url) {
        String problem = "interrupted";
        try {
            problem = check(current, url);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            finish(current, url, problem).ifPresent(warning -> Transport.LOG.log(Level.WARNING, warning));
        }
    }

    /** Starts to use a URL if it belongs to the cluster in use. Otherwise, it returns why not. */
    private String check(Progress current, Address url) throws InterruptedException {
        Endpoint endpoint = endpointOf(current, url);
        Answer ready = ask(endpoint, Endpoint.READY);
        if (!ready.is(Answer.OK)) {
            return "it is not ready: " + ready.message();
        }

        // The token is sent only to a server that can pass.
        Identity followed = scout.followed();
        boolean isRelated = !followed.isNone() && ready.identity().origin().equals(followed.origin());
        boolean isSingle = false;
        if (isRelated) {
            Answer kind = askKind(endpoint);
            isSingle = kind.is(Answer.NOT_CLUSTER);
            if (!isSingle && !kind.is("invalid")) {
                return kind.code() + ": " + kind.message();
            }
        }
        Newcomer shown = new Newcomer(ready.identity(), isSingle, file.isListed(url));

        // The servers in use may be silent, so they are asked only if their answer matters.
        InUse assumed = new InUse(followed, true);
        InUse inUse = assumed.objection(shown).isEmpty() ? assumed : askOwn();
        String objection = inUse.objection(shown);
        if (objection.isEmpty()) {
            file.admit(current.version, url);
        } else {
            refuse(current, url, inUse.identity());
        }
        return objection;
    }

    private InUse askOwn() throws InterruptedException {
        List<String> serving = scout.findFollowed();
        return new InUse(scout.followed(), !serving.isEmpty());
    }

    /** Sends a request without a key, which a single server rejects for its header, and a cluster for its body. */
    private static Answer askKind(Endpoint endpoint) throws InterruptedException {
        return ask(endpoint, "holders");
    }

    private static Answer ask(Endpoint endpoint, String operation) throws InterruptedException {
        return Exchanges.once(endpoint.exchange(operation, "{}", null, Identity.NONE), CHECK_TIME);
    }

    private synchronized Endpoint endpointOf(Progress current, Address url) {
        Access access = current.version.urls().get(url);
        return current.endpoints.computeIfAbsent(url, key -> HttpEndpoint.toCheck(key, access));
    }

    private synchronized void refuse(Progress current, Address url, Identity followed) {
        current.refused.put(url, followed);
    }

    /** Returns the one warning for this version, if it is due after the last of the checks. */
    private synchronized Optional<String> finish(Progress current, Address url, String problem) {
        current.problems.put(url, problem);
        current.ended = Deadline.now();
        running--;
        notifyAll();
        if (running > 0 || current.hasWarned) {
            return Optional.empty();
        }

        // A new node that doesn't run yet needs no warning, if another URL shows that the file is the right one.
        boolean isIgnored = !file.uses(current.version);
        Optional<Address> worrying = current.problems.keySet().stream()
                .filter(each -> !current.problems.get(each).isEmpty())
                .filter(each -> isIgnored || current.refused.containsKey(each)).findFirst();
        current.hasWarned = worrying.isPresent();
        return worrying.map(each -> "the client file " + file.path + " was replaced, but " + each
                + " is not known to belong to the cluster in use: " + current.problems.get(each)
                + "; this program stays with its cluster: install the right file, or restart the program to change "
                + "clusters");
    }
}
