package cases;

import io.ticketing.LockRequest;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

/** An application for SourceTest. It must be outside the library's package. */
public class UserCode {
    /** Wraps the work for a scheduler. */
    public static Runnable job(LockRequest request, Runnable work) {
        return request.everyCall().asRunnable(lock -> work.run());
    }

    /** Runs the work under the lock that Spring acquires. */
    @SchedulerLock(name = "annotated-user-code")
    public void annotated(Runnable work) {
        work.run();
    }

    /** Turns ShedLock on. */
    @EnableSchedulerLock(defaultLockAtMostFor = "10m")
    public static class Locking {
    }
}
