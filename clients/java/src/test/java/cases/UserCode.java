package cases;

import io.ticketing.LockRequest;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

/** An application for SourceTest. It must be outside the library's package. */
public class UserCode {
    public static Runnable job(LockRequest request, Runnable work) {
        return request.asRunnable(lock -> work.run());
    }

    @SchedulerLock(name = "annotated-user-code")
    public void annotated(Runnable work) {
        work.run();
    }

    @EnableSchedulerLock(defaultLockAtMostFor = "10m")
    public static class Locking {
    }
}
