package io.ticketing.shedlock;

import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;

/** ShedLock's executor inside an {@link Invocation}. Its other methods call this one. */
final class ReportingExecutor extends DefaultLockingTaskExecutor {
    ReportingExecutor(LockProvider provider) {
        super(provider);
    }

    @Override
    public <T> TaskResult<T> executeWithLock(TaskWithResult<T> task, LockConfiguration configuration) throws Throwable {
        return Invocation.around(() -> super.executeWithLock(task, configuration));
    }
}
