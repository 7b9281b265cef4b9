import io.ticketing.Lock;
import io.ticketing.Locks;
import java.time.Duration;

/** Uses each option of the Java library of commit 9031919 that reaches the server. Never edit it. */
final class Client {
    public static void main(String[] args) throws InterruptedException {
        Locks locks = Locks.fromEnvironment();
        Duration hour = Duration.ofHours(1);
        try (Lock pool = locks.request("java/pool").slots(2).note("web-3").lease(Duration.ofSeconds(30)).hold();
                Lock reader = locks.request("java/readers").shared().hold()) {
            require(pool.isHeld() && reader.token() > pool.token(), "the grants");
        }
        locks.request("java/pool").tryHold().orElseThrow().close();

        locks.request("java/cooldown").job().hold().closeWithCooldown(hour);
        require(locks.request("java/cooldown").tryHold().isEmpty(), "the cooldown");
        locks.request("java/minimum").minimum(hour).hold().close();
        require(locks.request("java/minimum").tryHold().isEmpty(), "the minimum");
        System.out.println("ok");
    }

    private static void require(boolean condition, String what) {
        if (!condition) {
            throw new IllegalStateException("wrong: " + what);
        }
    }
}
