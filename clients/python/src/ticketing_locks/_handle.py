"""A lock that is acquired and released in separate calls."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager

from . import _kept
from ._errors import LockLost
from ._lock import Lock
from ._outcome import SUCCEEDED
from ._tenure import Tenure


class Handle(Lock):
    """A lock that the library renews until you release it, as `Locks.acquire` returns it.

    Any thread or task may use and release it. Garbage collection never releases it. If the lock is lost, the library
    logs an error, but doesn't interrupt your work, so call `check` regularly, or use `on_lost` or `cancel_on_end`.

    In a `with` or `async with` statement, the end of the block releases the handle.

    Only the process that acquired a handle renews it, so become a daemon first. In a forked child, the handle counts as
    lost and logs a warning on its first use. There, `release` does nothing, and the parent's callbacks aren't called.
    """

    def __init__(self, tenure: Tenure, lock: Lock) -> None:
        super().__init__(lock._work, lock.key)
        self._tenure = tenure
        self._released = threading.Lock()
        self._mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked

    def __enter__(self) -> "Handle":
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with _keeping(error):
            self.release()

    async def __aenter__(self) -> "Handle":
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if isinstance(error, GeneratorExit):  # a coroutine that is being closed can't wait
            self._end_work()
            self._tenure.end_unless_postponed()
            return
        with _keeping(error):
            await self.release_async()

    def release(self) -> None:
        """Release the lock, and raise `LockLost` if it was lost in the meantime. Further calls do nothing.

        During an outage, the call returns after 5 seconds, and the library keeps trying in the background. Inside a
        transaction of Django, an exclusive lock stays held as it does after the block of a `hold`.
        """
        is_first = self._end_work(may_keep=True)
        if is_first:
            self._tenure.finish()
            self._tenure.check_result()

    async def release_async(self) -> None:
        """Like `release`, but for asyncio. Once it has started, the release completes even if the task is cancelled."""
        is_first = self._end_work()
        if is_first:
            await self._tenure.finish_async()
            self._tenure.check_result()

    def _end_work(self, may_keep: bool = False) -> bool:
        """Report whether the caller must now release the lock."""
        self._lease.warn_if_inherited(self.key)
        if self._lease.inherited():  # the fork may have left the mutex locked
            return False
        with self._mutex:
            try:
                if may_keep and not self._tenure.has_ended:
                    _kept.keep(self._tenure, SUCCEEDED)
            finally:  # so that the release follows even if a signal interrupts the rest
                if not self._tenure.is_postponed:
                    self._tenure.end_work(SUCCEEDED)
        is_first = self._released.acquire(blocking=False) and not self._tenure.is_postponed
        if is_first and self._lease.is_lost_handle():
            self._lease.log_handle_loss(self._lease.lost_key, self._lease.loss())
            self._tenure.start_late_releases()
        return is_first


@contextmanager
def _keeping(error: BaseException | None) -> Iterator[None]:
    """Let a loss replace a block's exception, unless the block is interrupted or already knows of a loss."""
    try:
        yield
    except LockLost:
        is_replaceable = isinstance(error, Exception) and not isinstance(error, LockLost)
        if error is None or is_replaceable:
            raise


def acquire_handle(tenure: Tenure) -> Handle:
    try:
        _kept.take_back(tenure, in_task=False)
        lock = tenure.lock or tenure.acquire()
        tenure.prepare_fork()
        return Handle(tenure, lock)
    except BaseException:
        tenure.finish()
        raise


async def acquire_handle_async(tenure: Tenure) -> Handle:
    try:
        _kept.take_back(tenure, in_task=True)
        return Handle(tenure, tenure.lock or await tenure.acquire_async())
    except GeneratorExit:  # a coroutine that is being closed can't wait
        tenure.end()
        raise
    except BaseException:
        await tenure.finish_async()
        raise
