"""A lock as the work sees it."""

import asyncio
import concurrent.futures
import math
import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any, NoReturn, TypeVar, get_args

from ._errors import LockLost
from ._lease import Lease, Stop, stop_error
from ._options import maximum_seconds
from ._outcome import MAX_EXIT, Ending, Outcome
from ._threads import Thread, is_main_thread
from ._values import Duration, seconds

F = TypeVar("F", bound="asyncio.Future[Any] | concurrent.futures.Future[Any]")


@dataclass(slots=True)
class Grant:
    token: int
    exclusive: bool
    durable: bool
    tick: datetime | None
    period_end: datetime | None
    warning: str


@dataclass(slots=True)
class Work:
    """What the Lock objects of one hold share."""

    lease: Lease
    grants: dict[str, Grant]
    is_job: bool
    reported: Ending | None = None
    ending: Ending | None = None  # set if the work has ended, but a transaction keeps its lock

    def must_stop(self) -> bool:
        return self.ending is not None or self.lease.must_stop()

    def known_end(self) -> str:
        """Return why the work no longer has the lock, or "" (see Lease.known_end)."""
        return "its block has ended, or its handle was released" if self.ending else self.lease.known_end()


class Lock:
    """A lock that your work holds, as `with locks.hold(...) as lock` returns it. Any thread may use it."""

    def __init__(self, work: Work, key: str) -> None:
        self._work, self._lease = work, work.lease
        grant = work.grants[key]
        self.key = key
        """The name of the lock. If you passed several keys to `hold`, this is the first one."""
        self.token = grant.token
        """The fencing token, a number greater than that of every earlier holder. Send it with your writes."""
        self.exclusive = grant.exclusive
        """True if no other client can hold the lock at the same time. Only then can the fencing token protect data."""
        self.durable = grant.durable
        """True if the server stores its locks on disk, so that fencing tokens keep increasing after a restart."""
        self.tick = grant.tick
        """The scheduled time that this run belongs to, such as today at 02:00. It is None without a `schedule`."""
        self.warning = grant.warning
        """The server's warning that the job's schedule or period may be misconfigured, or "". It is also logged."""

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.key!r} token={self.token}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError(
            "cannot pickle or copy a Lock, which only its process renews: "
            "pass lock.key and lock.token, or fence.detach(lock) for a fence"
        )

    @property
    def tokens(self) -> dict[str, int]:
        """The fencing token of each key that you passed to `hold`."""
        return {key: grant.token for key, grant in self._work.grants.items()}

    def of(self, key: str) -> "Lock":
        """Return the lock for another of the keys that you passed to `hold`, with that key's `key` and `token`."""
        return Lock(self._work, key)

    @property
    def remaining(self) -> float:
        """How many seconds the lock will last if it isn't renewed again. It is 0 once the lock is lost or released."""
        self._lease.warn_if_inherited(self.key)
        return 0 if self._work.ending or self._lease.over() else max(0, self._lease.left())

    @property
    def stopped(self) -> Stop | None:
        """An admin's request to stop the work, or None. The lock stays held until the block ends."""
        self._lease.warn_if_inherited(self.key)
        if self._work.ending:
            return self._lease.stop if self._work.ending.stopped else None
        return self._lease.see_stop()

    @property
    def ended(self) -> bool:
        """True if the lock is lost or released, or an admin has asked the work to stop. All work must then end."""
        return bool(self.stopped) or self._work.must_stop()

    @property
    def lost(self) -> bool:
        """True if the lock ended before the block did, or if the block was cut off.

        A block is cut off by an admin's stop, a cancellation, an interrupt or a timeout. Unlike `ended`, this property
        stays false after a block that finishes normally.
        """
        if self._work.ending:
            return self._work.ending.broken_off
        broken_off = self._lease.ending.broken_off if self._lease.ended else bool(self.stopped)
        return broken_off or self._lease.is_left or bool(self._lease.loss())

    def check(self) -> None:
        """Raise `LockLost` if the lock is lost or released, or its subclass `Stopped` if an admin has stopped the work.

        Call it before each write, and regularly in a long `with` block. It doesn't contact the server.
        """
        stop = self.stopped
        if stop and not self._lease.loss():
            raise stop_error(stop)
        if self._lease.over() or self._lease.is_left or self._work.ending:
            raise LockLost(self._lease.lost_key or self.key, f"lost: {self._lease.loss() or self._work.known_end()}")

    def sleep(self, duration: Duration) -> None:
        """Sleep like `time.sleep`, but raise `LockLost` or `Stopped` as soon as the work must end."""
        # Hundreds of polling threads would starve the renewals. Only the main thread polls, for its signal handlers.
        self._lease.wait(self._work.must_stop, seconds("duration", duration, 0, math.inf), is_main_thread)
        self.check()

    def extend(self, maximum: Duration | None) -> bool:
        """Restart the maximum, so that the lock ends this long from now, even if that is sooner than before.

        Call it whenever your work makes progress, and another process can take over if the work hangs. None removes the
        limit. The call never blocks, so asyncio code can use it too. It doesn't change the lease, which the library
        renews by itself.

        Returns:
            True if the lock is still held. A lock that is lost or released, or has reached its maximum, stays ended.
        """
        limit = maximum_seconds(maximum)
        self._lease.warn_if_inherited(self.key)
        has_ended = self._work.ending or self._lease.is_left
        return not has_ended and self._lease.restart_maximum(limit)

    def on_end(self, callback: Callable[[], object]) -> None:
        """Call `callback` in another thread when the lock is lost or released, or an admin stops the work.

        The release of the lock waits up to 1 second for the callback to finish.
        """
        lease, process = self._lease, os.getpid()
        lease.warn_if_inherited(self.key)

        def watch() -> None:
            try:
                lease.wait(self._work.must_stop)
                lease.see_stop()
                is_parents = lease.is_handle and os.getpid() != process  # under gevent, this thread survives a fork
                if not is_parents:
                    callback()
            finally:
                thread.expect_end()
                lease.watchers.remove(watch)
                lease.notify()

        lease.watchers.append(watch)
        thread = Thread(f"watch {self.key}", watch)
        thread.start()

    def on_lost(self, callback: Callable[[], object]) -> None:
        """Call `callback` in another thread when the lock ends, as `on_end` does, but only if `lost` is true."""
        self.on_end(lambda: callback() if self.lost else None)

    def cancel_on_end(self, task: F) -> F:
        """Cancel a task or future when the lock is lost or released, or an admin stops the work. Return the task."""

        def cancel() -> None:
            if isinstance(task, concurrent.futures.Future):
                task.cancel()
                return
            with suppress(RuntimeError):  # its event loop is closed
                task.get_loop().call_soon_threadsafe(task.cancel)

        self.on_end(cancel)
        return task

    def report(self, outcome: Outcome, *, exit: int = 0) -> None:
        """Set the outcome that the server records for this run of a job. Call it inside the block.

        `exit` is an optional exit code or signal number. If you report a success, a later exception or the loss of the
        lock still overrides it, but `sys.exit(0)` and an admin's stop don't.
        """
        if outcome not in get_args(Outcome):
            raise ValueError(f"invalid outcome {outcome!r}: use one of {', '.join(get_args(Outcome))}")
        if type(exit) is not int or not 0 <= exit <= MAX_EXIT:
            raise ValueError(f"invalid exit {exit!r}: use a whole number from 0 to {MAX_EXIT}")
        if not self._work.is_job:
            raise ValueError("only a job has an outcome: pass job=True to hold")
        if self._lease.ended or self._lease.is_left:
            raise RuntimeError("the outcome is already reported: call report inside the block")
        self._work.reported = Ending(outcome, exit)
