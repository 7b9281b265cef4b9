"""A lock that is acquired and released in separate calls."""

import threading

from ._lock import Lock
from ._outcome import SUCCEEDED
from ._tenure import Tenure


class Handle(Lock):
    """A lock that the library renews until you release it, as `Locks.acquire` returns it.

    Any thread or task may use and release it. Garbage collection never releases it. If the lock is lost, the library
    logs an error, but doesn't interrupt your work, so call `check` regularly, or use `on_lost` or `cancel_on_end`.
    """

    def __init__(self, tenure: Tenure, lock: Lock) -> None:
        super().__init__(lock._work, lock.key)
        self._tenure = tenure
        self._released = threading.Lock()

    def release(self) -> None:
        """Release the lock, and raise `LockLost` if it was lost in the meantime. Further calls do nothing.

        During an outage, the call returns after 5 seconds, and the library keeps trying in the background.
        """
        is_first = self._end_work()
        if is_first:
            self._tenure.finish()
            self._tenure.check_result()

    async def release_async(self) -> None:
        """Like `release`, but for asyncio. Once it has started, the release completes even if the task is cancelled."""
        is_first = self._end_work()
        if is_first:
            await self._tenure.finish_async()
            self._tenure.check_result()

    def _end_work(self) -> bool:
        """Report whether this is the first release."""
        self._tenure.end_work(SUCCEEDED)  # first, so that the release follows even if a signal interrupts the rest
        is_first = self._released.acquire(blocking=False)
        if is_first and self._lease.is_lost_handle():
            self._lease.log_handle_loss(self._lease.lost_key, self._lease.loss())
            self._tenure.start_late_releases()
        return is_first


def acquire_handle(tenure: Tenure) -> Handle:
    try:
        return Handle(tenure, tenure.acquire())
    except BaseException:
        tenure.finish()
        raise


async def acquire_handle_async(tenure: Tenure) -> Handle:
    try:
        return Handle(tenure, await tenure.acquire_async())
    except GeneratorExit:  # a coroutine that is being closed can't wait
        tenure.end()
        raise
    except BaseException:
        await tenure.finish_async()
        raise
