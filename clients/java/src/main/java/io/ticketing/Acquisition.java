package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** One call that waits for the keys of a request. */
final class Acquisition {
    /** All libraries acquire in this order, so two callers can't deadlock. */
    private static final Comparator<String> BYTE_ORDER =
            Comparator.comparing(key -> key.getBytes(UTF_8), Arrays::compareUnsigned);
    /** How long a caller that gives up waits for its cancel. A minimum would block the key for longer. */
    private static final Duration CANCEL_WAIT = Duration.ofSeconds(1);
    private static final Duration CANCEL_WAIT_WITH_MINIMUM = Duration.ofSeconds(5);
    /** What the last attempt and the cancel may each add to a wait that yields to a scheduler's next call. */
    private static final Duration YIELD_OVERRUN = Duration.ofMillis(300);
    /** A working server may need longer than this for an answer. */
    private static final Duration SHORT_ATTEMPT = Duration.ofSeconds(1);
    /** A punctual call returns at most this long after its wait. All libraries have the same. */
    private static final Duration GRACE = Duration.ofSeconds(3);
    /** The part of the grace that is left for late timers and for the return. */
    private static final Duration GRACE_MARGIN = Duration.ofMillis(200);
    /** The wait of a late attempt, which the server would otherwise take for a try. */
    private static final Duration MIN_WAIT = Duration.ofMillis(1);
    private static final Duration RENEWAL_CHECK = Duration.ofMillis(50);

    private final Locks locks;
    private final Terms terms;
    private final Owner owner = new Owner();
    private final Source source;
    private final Limits limits;
    private final boolean isTry;
    private final Consumer<Duration> onCooldown;
    private final Consumer<Blocker> onHeld;
    /** The tokens of the locks that can't end before this call does. */
    private final List<Long> holding = new ArrayList<>();
    /** Own tokens whose key or server is unknown here. Only the list of holders shows whether they are in the way. */
    private final List<Long> suspects = new ArrayList<>();
    /** A call stays inside the throttle from one key to the next, or a burst's calls would each get only one key. */
    private boolean isInsideThrottle;

    /**
     * When a call gives up.
     *
     * @param waitEnd the end of the wait for a locked key
     * @param retryEnd the end of the retries while no server decides
     * @param graceEnd the same after a silent attempt, which has used up time through no fault of the key
     * @param end ends everything that a punctual call does, but without the code of startBy
     * @param startBy ends everything; null if there is none
     */
    record Limits(Duration waitTime, Deadline waitEnd, Deadline retryEnd, Deadline graceEnd, Deadline end,
            Instant startBy) {
        /** The retry time is null unless the program has set one. */
        static Limits of(Duration wait, Duration retryTime, Locks locks, Instant startBy) {
            if (retryTime != null) {
                return patient(wait, retryTime, startBy);
            }
            return wait.isZero() ? patient(wait, locks.retryTimeOrDefault(), startBy) : punctual(wait, startBy);
        }

        /** Returns the limits of a try, or of a call with a retry time. They outlast the longest silence. */
        static Limits patient(Duration wait, Duration retryTime, Instant startBy) {
            Deadline now = Deadline.now();
            Duration retry = wait.isZero() ? retryTime : wait;
            Deadline graceEnd = now.plus(Deadline.max(retry, wait.plus(Attempts.LONGEST_SILENCE)));
            return new Limits(wait, now.plus(wait), now.plus(retry), graceEnd, now.plus(Deadline.FOREVER), startBy);
        }

        /** Returns the limits of a call that ends within the grace after its wait. */
        static Limits punctual(Duration wait, Instant startBy) {
            Deadline waitEnd = Deadline.after(wait);
            Deadline end = waitEnd.plus(GRACE.minus(GRACE_MARGIN));
            return new Limits(wait, waitEnd, waitEnd, end, end, startBy);
        }

        /** Returns the time until the call must return. */
        Duration left() {
            return Deadline.min(end.left(), untilStartBy());
        }

        /** Returns the limit of an attempt. The first silent one leaves time for another node. */
        Duration forAttempt(boolean hadSilence) {
            Duration left = end.left();
            boolean leavesTime = !hadSilence && left.compareTo(SHORT_ATTEMPT.multipliedBy(2)) > 0;
            Duration share = leavesTime ? left.minus(SHORT_ATTEMPT) : left;
            return Deadline.min(Deadline.min(share, graceEnd.left().plusSeconds(1)), untilStartBy());
        }

        /** Returns how long a call may wait to be sent. A later attempt would only cost a connection and a cancel. */
        Duration forThrottle() {
            Duration useful = Deadline.max(end.left().minus(SHORT_ATTEMPT), Duration.ZERO);
            return Deadline.min(Deadline.min(useful, graceEnd.left()), untilStartBy());
        }

        /** Returns the end of the retries. A node that falls silent often shows only as the election that follows. */
        Deadline endOfRetries(Answer last, boolean hadSilence) {
            boolean mayBeElecting = last.is("no_leader") || last.is(Answer.UNKNOWN);
            boolean isPunctual = graceEnd.equals(end);
            boolean getsGrace = hadSilence || mayBeElecting && isPunctual;
            return getsGrace ? graceEnd : retryEnd;
        }

        /** Reports whether the call is a try that has time left to look for a server. */
        boolean isRetryingTry() {
            return waitTime.isZero() && !retryEnd.passed();
        }

        boolean isEndless() {
            return waitTime.equals(Deadline.FOREVER);
        }

        Duration untilStartBy() {
            return startBy == null ? Deadline.FOREVER
                    : Deadline.max(Duration.between(Instant.now(), startBy), Duration.ZERO);
        }
    }

    /** The last attempt before a deadline gets little time. If it was cut short, it must not hide an earlier cause. */
    private record Attempt(Answer answer, boolean wasCutShort) {
    }

    /** The origin has the stack of the user's code. It is null if that code is on the current stack. */
    Acquisition(Locks locks, Terms terms, Limits limits, Consumer<Duration> onCooldown, Consumer<Blocker> onHeld,
            Throwable origin) {
        this.locks = locks;
        this.terms = terms;
        this.limits = limits;
        isTry = limits.waitTime().isZero() || untilYield().isZero();
        this.onCooldown = onCooldown;
        this.onHeld = onHeld;
        source = new Source(origin == null ? owner : origin);
    }

    /**
     * Returns the lock, or nothing if a key stayed locked.
     *
     * @throws AlreadyDoneException if the period has its success
     * @throws PausedException if the key is unavailable because of a pause
     */
    Optional<Lock> acquire() throws InterruptedException {
        Optional<Lock> kept = regain();
        if (kept.isPresent()) {
            return kept;
        }
        findOwnLocks();
        KeptLock.releaseBefore(terms.keys().get(0));
        while (true) {
            Hold hold = new Hold(locks, terms, owner, source);
            Claims claims = new Claims(locks, terms);
            boolean accepted = false;
            try {
                if (!acquireKeys(hold, claims)) {
                    return Optional.empty();
                }
                accepted = hold.begin();
                if (accepted) {
                    return Optional.of(new Lock(hold, hold.grant(terms.keys().get(0))));
                }
                if (limits.retryEnd().passed()) {
                    throw new TicketingException("acquire", hold.grants().get(0).key(), Answer.UNKNOWN,
                            "a key was lost before the work could start; use a longer lease");
                }
            } finally {
                leaveThrottle();
                if (!accepted) {
                    hold.abandon();
                    Duration wait = terms.minimum().isZero() ? CANCEL_WAIT : CANCEL_WAIT_WITH_MINIMUM;
                    Duration left = Deadline.min(limits.left(), untilYield().plus(YIELD_OVERRUN));
                    claims.cancelAll(Deadline.min(wait, left));
                }
            }
        }
    }

    /** Returns the lock if this thread's transaction still has it from an identical request. */
    private Optional<Lock> regain() {
        Hold hold = new Hold(locks, terms, owner, source);
        boolean isReturned = !limits.untilStartBy().isZero() && KeptLock.tryReturn(hold);
        if (!isReturned) {
            return Optional.empty();
        }
        hold.begin(); // if the lock has just been lost, the work learns that as usual
        return Optional.of(new Lock(hold, hold.grant(terms.keys().get(0))));
    }

    private void findOwnLocks() {
        holding.addAll(locks.inheritedTokens);
        suspects.addAll(locks.inheritedTokens);
        for (Hold outer : Hold.all()) {
            if (!outer.owner.encloses(owner) || !outer.isHeld()) {
                continue;
            }
            for (Grant grant : outer.grants()) {
                boolean sameKey = terms.keys().contains(grant.key());
                // A try for a further slot can succeed, and never waits for its own caller.
                boolean triesFurtherSlot = limits.waitTime().isZero() && terms.isShared() && outer.terms.isShared();
                if (outer.locks == locks && sameKey && !triesFurtherSlot) {
                    throw new TicketingException("acquire", grant.key(), "nested", "this thread holds it, and locks "
                            + "are not reentrant; if another thread will close it, call handOff()", outer.owner);
                }
                if (outer.locks == locks) {
                    holding.add(grant.token());
                } else if (sameKey && limits.isEndless()) { // tests use a second client for a limited wait
                    suspects.add(grant.token());
                }
            }
        }
    }

    /** Returns false if a key stayed locked. It stops early if an earlier key is lost. */
    private boolean acquireKeys(Hold hold, Claims claims) throws InterruptedException {
        List<Long> tokens = new ArrayList<>(holding);
        List<String> keys = terms.keys().stream().sorted(BYTE_ORDER).toList();
        for (int acquired = 0; acquired < keys.size(); acquired++) {
            String key = keys.get(acquired);
            checkInTime(key, "no request was sent", null);
            if (limits.end().passed()) {
                throw waitTooShort(key, Answer.UNREACHABLE, acquired);
            }
            boolean hasLittleTime = acquired > 0 && limits.end().left().compareTo(SHORT_ATTEMPT) < 0;
            Claim claim = claims.next(key, tokens);
            if (!claim.wasInBatch()) {
                tryInOrder(claims, claim, claims.batchable(keys.subList(acquired, keys.size())), tokens);
            }
            Answer answer = settle(claims, claim, hold);
            // The earlier keys have used up the time, so this silence says nothing about the server.
            if (hasLittleTime && answer.kind() == Answer.Kind.SILENCE) {
                throw waitTooShort(key, answer.code(), acquired);
            }
            answer.text("warning").ifPresent(text -> warn("job \"" + key + "\": " + text));
            switch (answer.code()) {
                case Answer.OK -> {
                    checkInTime(key, "the grant came too late", null);
                    hold.add(claim, answer);
                    if (!claims.isNextGranted()) { // otherwise, that grant would not be renewed meanwhile
                        awaitFreshLeases(hold, key);
                    }
                    tokens.add(answer.token());
                }
                case "held" -> {
                    checkNotPaused(key, answer);
                    answer.millis("cooldown_ms").ifPresent(onCooldown);
                    Blocker.of(key, answer).ifPresent(onHeld);
                    return false;
                }
                case "done" -> throw skip(key, answer);
                case "waiting" -> {
                    return true;
                }
                default -> throw answer.exception("acquire", key);
            }
        }
        return true;
    }

    /** Makes the first attempts for several keys in one request. The claim is for the first of them. */
    private void tryInOrder(Claims claims, Claim first, List<String> keys, List<Long> tokens)
            throws InterruptedException {
        if (keys.size() < 2) {
            return;
        }
        boolean maySend = enterThrottle(first, limits.forThrottle());
        if (maySend) {
            claims.tryInOrder(first, keys.subList(1, keys.size()), tokens, waitToSend(), limits.forAttempt(false));
        }
    }

    /** Returns the final answer for a claim, from its batch or from single attempts. */
    private Answer settle(Claims claims, Claim claim, Hold hold) throws InterruptedException {
        Optional<Answer> decision = claim.batchDecision();
        if (decision.isPresent()) {
            if (decision.get().is("held") && !suspects.isEmpty()) {
                isHeldByOthers(claim.key);
            }
            return decision.get();
        }
        if (claim.isQueued() || claims.hasOpenCancel()) {
            leaveThrottle();
        }
        if (claim.wasInBatch()) { // the later keys must be free while this call waits
            claims.awaitCancels(Deadline.min(CANCEL_WAIT, Deadline.min(waitLeft(), limits.forThrottle())));
        }
        boolean isEarlierClaimGone = claims.awaitCancel(claim.key, Deadline.min(terms.lease(), limits.forThrottle()));
        Answer answer = decide(claim, hold);
        boolean mayBeOwnGrant = answer.is("held") && !isEarlierClaimGone;
        return mayBeOwnGrant ? Answer.unknown("the key may still be held by an earlier attempt of this call") : answer;
    }

    /** Waits for the renewals of grants that arrived late, so that the work doesn't begin just before a loss. */
    private void awaitFreshLeases(Hold hold, String key) throws InterruptedException {
        Deadline end = Deadline.after(Deadline.min(limits.left(), untilYield()).dividedBy(2));
        while (hold.isStale() && hold.mayWork() && !end.passed()) {
            leaveThrottle();
            hold.awaitEnd(Deadline.min(end.left(), RENEWAL_CHECK));
            checkInTime(key, "the grant came too late", null);
        }
    }

    private TicketingException waitTooShort(String key, String code, int acquired) {
        return new TicketingException("acquire", key, code, "the wait was too short: it ended after " + acquired
                + " of " + terms.keys().size() + " keys, which are acquired one after another; use a longer wait");
    }

    /** Repeats a claim until it has a final answer. That is "waiting" only if the hold is lost or stopped. */
    private Answer decide(Claim claim, Hold hold) throws InterruptedException {
        boolean mayBeOwn = !suspects.isEmpty();
        boolean triesOnce = untilYield().isZero();
        Answer obstacle = null; // why the earlier attempts have not decided
        try (WaitLog log = new WaitLog(locks, claim.key, limits); Turns.Place place = locks.turns.join(claim.key)) {
            if (!claim.isQueued()) { // a batch has already given it a place at the server
                awaitTurn(place, claim.key, hold);
            }
            while (true) {
                Duration poll = Deadline.min(locks.poll, log.untilNext());
                Deadline yieldEnd = Deadline.after(triesOnce ? Deadline.FOREVER : untilYield().plus(YIELD_OVERRUN));
                Attempt attempt = claim.isQueued() ? send(claim, poll, yieldEnd) : sendThrottled(claim, poll, yieldEnd);
                Answer answer = attempt.answer();
                if (terms.period() != null) {
                    terms.period().learn(answer);
                }
                boolean isWaiting = answer.is("waiting");
                if (mayBeOwn && (isWaiting || answer.is("held"))) {
                    mayBeOwn = !isHeldByOthers(claim.key);
                }

                boolean goesOn = isWaiting ? hold.mayWork() : claim.attempts.canRetry(answer);
                if (!goesOn) {
                    return answer;
                }
                // The next attempt asks all addresses, and may find that the cluster was rebuilt long ago.
                boolean mayFollow = obstacle == null && answer.is(Answer.OTHER_CLUSTER);
                if (obstacle == null || !attempt.wasCutShort()) {
                    obstacle = answer;
                }
                checkInTime(claim.key, obstacle);
                Deadline retryEnd = limits.endOfRetries(answer, claim.attempts.hadSilence());
                if (!isWaiting && !mayFollow && retryEnd.passed()) {
                    return undecided(obstacle);
                }
                log.report(answer);
                if (!isWaiting) {
                    Duration left = Deadline.min(limits.untilStartBy(), untilYield());
                    claim.attempts.pause(Deadline.min(retryEnd.left(), left));
                    checkInTime(claim.key, obstacle);
                }
                if (limits.end().passed()) {
                    return undecided(obstacle);
                }
                if (untilYield().isZero()) {
                    checkNoConflict(claim.key, obstacle);
                    throw new TicketingException("acquire", claim.key, "period_over",
                            "the scheduler's next call may be due, and the work has not started: " + obstacle,
                            obstacle.cause());
                }
            }
        }
    }

    /** Waits for the call's turn. A call that can't wait any longer goes ahead, since only the server can refuse it. */
    private void awaitTurn(Turns.Place place, String key, Hold hold) throws InterruptedException {
        boolean hasTurnAtOnce = place.await(Duration.ZERO);
        if (hasTurnAtOnce) {
            return;
        }
        while (hold.mayWork() && !waitLeft().isZero()) {
            leaveThrottle();
            Duration left = Deadline.min(waitLeft(), limits.untilStartBy());
            boolean hasTurn = place.await(Deadline.min(left, locks.poll));
            if (hasTurn) {
                return;
            }
            checkInTime(key, "earlier calls of this client were still waiting for the key", null);
        }
    }

    private Attempt sendThrottled(Claim claim, Duration poll, Deadline yieldEnd) throws InterruptedException {
        boolean maySend = enterThrottle(claim, Deadline.min(limits.forThrottle(), yieldEnd.left()));
        if (!maySend) {
            return new Attempt(locks.throttle.notSent(), true);
        }
        Attempt attempt = send(claim, locks.throttle.limitPoll(poll), yieldEnd);
        if (!attempt.answer().is(Answer.OK)) {
            leaveThrottle();
        }
        return attempt;
    }

    /** Returns false if the time has ended first. */
    private boolean enterThrottle(Claim claim, Duration time) throws InterruptedException {
        if (!isInsideThrottle) {
            Deadline end = Deadline.after(time);
            // Inside the throttle, this wait would keep the other calls from learning of the outage.
            claim.attempts.awaitProbe(time);
            isInsideThrottle = locks.throttle.enter(end.left());
        }
        return isInsideThrottle;
    }

    private void leaveThrottle() {
        if (isInsideThrottle) {
            isInsideThrottle = false;
            locks.throttle.leave();
        }
    }

    private Attempt send(Claim claim, Duration poll, Deadline yieldEnd) throws InterruptedException {
        Duration limit = Deadline.min(limits.forAttempt(claim.attempts.hadSilence()), yieldEnd.left());
        Answer answer = claim.attempt(waitToSend(), poll, limit);
        boolean wasCutShort = answer.kind() == Answer.Kind.SILENCE && limit.compareTo(SHORT_ATTEMPT) < 0;
        return new Attempt(answer, wasCutShort);
    }

    private Duration waitToSend() {
        return isTry ? Duration.ZERO : Deadline.max(waitLeft(), MIN_WAIT);
    }

    private Duration waitLeft() {
        return Deadline.min(limits.waitEnd().left(), untilYield());
    }

    /** Returns the result of a call whose time is over. It never claims that the key is held. */
    private static Answer undecided(Answer obstacle) {
        return obstacle.is("waiting") ? Answer.unknown("no server decided by the end of the wait") : obstacle.asFinal();
    }

    private Duration untilYield() {
        return terms.period() == null ? Deadline.FOREVER : terms.period().untilYield();
    }

    /** Throws if the caller is in its own way. Returns false if no server says who holds the key. */
    private boolean isHeldByOthers(String key) throws InterruptedException {
        Answer answer = new KeyObserver(locks, key).poll(Attempts.NORMAL, Deadline.after(limits.left().dividedBy(2)));
        if (!answer.is(Answer.OK)) {
            return false;
        }
        for (Holders.Holder holder : Holders.of(answer).list()) {
            if (suspects.contains(holder.token())) {
                String who = locks.inheritedTokens.contains(holder.token())
                        ? "the enclosing \"ticketing run\" holds it" : "this thread holds it through another client";
                throw new TicketingException("acquire", key, "nested", who + ", and locks are not reentrant");
            }
        }
        return true;
    }

    /** Throws if it is too late for another attempt. The wait for another cluster becomes the cause. */
    private void checkInTime(String key, Answer obstacle) {
        if (limits.untilStartBy().isZero()) {
            checkNoConflict(key, obstacle);
        }
        Throwable cause = obstacle.is(Answer.OTHER_CLUSTER) ? obstacle.exception("acquire", key) : obstacle.cause();
        checkInTime(key, obstacle.toString(), cause);
    }

    /** Throws if it is too late for the work to start. */
    private void checkInTime(String key, String reason, Throwable cause) {
        if (limits.untilStartBy().isZero()) {
            throw new TicketingException("acquire", key, "too_late",
                    "the work had to start by " + limits.startBy() + ": " + reason, cause);
        }
        if (terms.period() != null) {
            terms.period().check(key, reason, cause);
        }
    }

    /** Throws if a call that has no time left was waiting for the end of a conflict between two clusters. */
    private static void checkNoConflict(String key, Answer obstacle) {
        if (obstacle.isConflict()) {
            throw obstacle.asFinal().exception("acquire", key);
        }
    }

    private static void checkNotPaused(String key, Answer held) {
        Optional<Pause> pause = Pause.of(held);
        if (pause.isPresent()) {
            var paused = new PausedException(key, pause.get());
            warn(paused.getMessage());
            throw paused;
        }
    }

    private AlreadyDoneException skip(String key, Answer answer) {
        boolean expected = terms.period() != null && terms.period().expects(answer);
        var done = new AlreadyDoneException(key, answer, expected);
        Transport.LOG.log(expected ? Level.DEBUG : Level.WARNING, done.getMessage());
        return done;
    }

    private static void warn(String message) {
        Transport.LOG.log(Level.WARNING, message);
    }
}
