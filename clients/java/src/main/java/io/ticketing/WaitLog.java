package io.ticketing;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Logs why an acquire is still waiting, at growing intervals. One waiter of a client reports for each key. */
final class WaitLog implements AutoCloseable {
    private static final Duration LONGEST_INTERVAL = Duration.ofMinutes(10);
    private static final int MAX_LOOKUPS = 4;
    private static final int MAX_QUEUED_LOOKUPS = 256;
    private static final String HOW_TO_LIMIT_A_TRY = "; a try keeps looking for a server during an outage: "
            + "to fail sooner, pass a short wait such as Duration.ofMillis(200), or set a shorter retryTime";

    private final Locks locks;
    private final String key;
    private final Acquisition.Limits limits;
    private final Deadline began = Deadline.now();
    private Duration interval;
    private Deadline next;
    private boolean isReporter;

    WaitLog(Locks locks, String key, Acquisition.Limits limits) {
        this.locks = locks;
        this.key = key;
        this.limits = limits;
        interval = locks.firstWarning;
        next = Deadline.after(interval);
    }

    /** Returns the threads in which a client looks up holders for the log. They drop the surplus of a burst. */
    static Executor newLookups() {
        var threads = new ThreadPoolExecutor(MAX_LOOKUPS, MAX_LOOKUPS, 1, TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_QUEUED_LOOKUPS), Transport::newThread,
                new ThreadPoolExecutor.DiscardPolicy());
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    Duration untilNext() {
        return next.left();
    }

    /** Logs the reason for the latest answer, if that is due. */
    void report(Answer answer) {
        if (!next.passed()) {
            return;
        }
        interval = Deadline.min(interval.multipliedBy(2), LONGEST_INTERVAL);
        next = Deadline.after(interval);
        isReporter = isReporter || locks.reportedKeys.add(key);
        if (!isReporter) {
            return;
        }
        Optional<Pause> pause = Pause.of(answer);
        if (pause.isPresent()) {
            log("still waiting", pause.get().describe());
        } else if (answer.is("waiting")) {
            locks.holderLookups.execute(this::reportHolders); // the next poll must follow at once
        } else {
            log("still retrying", answer + (limits.isRetryingTry() ? HOW_TO_LIMIT_A_TRY : ""));
        }
    }

    private void reportHolders() {
        try {
            Holders holders = locks.holders(key);
            log("still waiting", holders + (holders.isEmpty() ? "; the key may be cooling down" : ""));
        } catch (TicketingException e) {
            log("still waiting", "the holder is unknown: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void log(String what, String reason) {
        String waited = Durations.show(began.elapsed().truncatedTo(ChronoUnit.SECONDS));
        Transport.LOG.log(Level.WARNING, "acquire \"{0}\": {1} after {2}: {3}", key, what, waited, reason);
    }

    @Override
    public void close() {
        if (isReporter) {
            locks.reportedKeys.remove(key);
        }
    }
}
