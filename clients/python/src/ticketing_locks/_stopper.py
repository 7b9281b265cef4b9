"""Stops an `async with` block when its lock is lost, or an operator asks for that."""

import asyncio
import sys
from types import FrameType
from typing import Any, ClassVar

from . import _generators
from ._lease import Lease
from ._lock import Lock

FIRST_LOOK = 0.1  # seconds; every usable grant lasts longer


class _Batch:
    """The blocks that began at about the same time. They share their first timer, which most don't live to see."""

    latest: ClassVar["_Batch | None"] = None

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.loop: asyncio.AbstractEventLoop | None = loop  # None after the timer
        self.stoppers: set[Stopper] = set()
        loop.call_later(FIRST_LOOK, self._look)

    def _look(self) -> None:
        self.loop = None
        for stopper in self.stoppers.copy():
            stopper.look()


class Stopper:
    """It reads the clock with timers of the loop, so a stuck thread can't hide a loss."""

    def __init__(self, lease: Lease, lock: Lock, generator: FrameType | None) -> None:
        self._lease, self._lock, self._generator = lease, lock, generator
        self._loop = loop = asyncio.get_running_loop()
        task = asyncio.current_task(loop)
        assert task
        self._task, self._earlier_cancels = task, cancels(task)
        self._has_stopped = self._cancelled = False
        self._timer: asyncio.TimerHandle | None = None

        batch = _Batch.latest
        if not batch or batch.loop is not loop:
            batch = _Batch.latest = _Batch(loop)
        self._batch = batch
        batch.stoppers.add(self)
        lease.listeners.append(self._wake)
        if lease.stop or lease.lost_key:  # another thread was faster
            self._wake()

    def _wake(self) -> None:
        if not self._lease.ended:
            self._loop.call_soon_threadsafe(self.look)

    def look(self) -> None:
        if self._has_stopped or self._lease.ended:
            return
        if self._timer:
            self._timer.cancel()
        if self._lease.must_stop():
            self._stop()
        else:
            self._timer = self._loop.call_later(self._lease.pause(), self.look)

    def _stop(self) -> None:
        self._has_stopped = True
        if self._generator:
            inside = _generators.task_inside(self._generator)
            if not inside:
                _generators.raise_on_resume(self._generator, self._lock.check)
                return
            self._task, self._earlier_cancels = inside, cancels(inside)
        self._lease.see_stop()
        self._cancelled = self._task.cancel()

    def told_to_stop(self) -> bool:
        """Report whether somebody has cancelled the block's task."""
        return not self._generator and cancels(self._task) > self._earlier_cancels

    def close(self, error: BaseException | None) -> BaseException | None:
        """Return the block's exception, or None if that is only the cancellation after a loss or a stop."""
        self._has_stopped = True  # the lock can outlast its block
        if self._generator:
            _generators.forget(self._generator)
            self._generator = None
        self._batch.stoppers.discard(self)
        if self._wake in self._lease.listeners:
            self._lease.listeners.remove(self._wake)
        if isinstance(error, GeneratorExit):  # the event loop may be closed
            return error
        if self._timer:
            self._timer.cancel()
        if not self._cancelled:
            return error
        only_ours = sys.version_info < (3, 11) or self._task.uncancel() <= self._earlier_cancels
        return None if only_ours and isinstance(error, asyncio.CancelledError) else error


if sys.version_info >= (3, 11):

    def cancels(task: "asyncio.Task[Any]") -> int:
        return task.cancelling()

else:

    def cancels(task: "asyncio.Task[Any]") -> int:
        return 0
