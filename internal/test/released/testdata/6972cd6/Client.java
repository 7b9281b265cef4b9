import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/** Uses each option that commit 6972cd6 added to the Java library and that reaches the server. Never edit it. */
final class Client {
    public static void main(String[] args) throws InterruptedException {
        Locks locks = Locks.fromEnvironment();
        Duration hour = Duration.ofHours(1);
        ZoneId zone = ZoneId.of("Europe/Berlin");
        Instant now = Instant.now();

        LockRequest nightly = locks.request("java/nightly").schedule("0 2 * * *").zone(zone).lateAfter(hour).scheduledAt(now);
        require(nightly.run(lock -> require(lock.tick().isPresent(), "the tick")), "the first run");
        require(!nightly.run(lock -> {}), "the second run");
        require(nightly.again().run(lock -> {}), "the repeat");

        Duration day = Duration.ofDays(1);
        LockRequest daily = locks.request("java/daily").oncePer(day).zone(zone).startedAt(now).overdue(day.plus(hour));
        require(daily.run(lock -> {}) && !daily.run(lock -> {}), "the period");

        LockRequest failing = locks.request("java/failing").job().warnAfter(hour).alertAfter(2).keepOutput().stoppable(true);
        try (Lock lock = failing.hold()) {
            require(lock.stopRequest().isEmpty() && lock.extend(Duration.ofMinutes(1)), "the grant");
            require(locks.holders("java/failing").count() == 1, "the holders");
            lock.noteFailure(new IllegalStateException("the output"));
        }
        System.out.println("ok");
    }

    private static void require(boolean condition, String what) {
        if (!condition) {
            throw new IllegalStateException("wrong: " + what);
        }
    }
}
