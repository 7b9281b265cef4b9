"""A lock as the work sees it."""

import asyncio
import concurrent.futures
import math
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any, NoReturn, TypeVar, get_args

from ._errors import LockLost
from ._lease import Lease, Stop, stop_error
from ._outcome import MAX_EXIT, Ending, Outcome
from ._threads import Thread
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


class Lock:
    """One grant of a key, or of several. Any thread may use it."""

    def __init__(self, work: Work, key: str) -> None:
        self._work, self._lease = work, work.lease
        grant = work.grants[key]
        self.key = key
        """With several keys: the first one that was passed to `hold`."""
        self.token = grant.token
        """The fencing token: greater than that of every earlier grant."""
        self.exclusive = grant.exclusive
        self.durable = grant.durable
        """Tokens increase across restarts of the server."""
        self.tick = grant.tick
        """With a schedule: the tick to which this run belongs."""
        self.warning = grant.warning
        """The server's doubt about the job's period or schedule, or "". The library also logs it."""

    def __repr__(self) -> str:
        return f"<Lock {self.key!r} token={self.token}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError(
            "cannot pickle or copy a Lock, which only its process renews: "
            "pass lock.key and lock.token, or fence.detach(lock) for a fence"
        )

    @property
    def tokens(self) -> dict[str, int]:
        """The fencing token of each key of the hold."""
        return {key: grant.token for key, grant in self._work.grants.items()}

    def of(self, key: str) -> "Lock":
        """Return the same hold with the `key` and `token` of another of its keys, for example for a fence."""
        return Lock(self._work, key)

    @property
    def remaining(self) -> float:
        """The seconds for which the lock lasts without another renewal. 0 after its loss or release."""
        return 0 if self._lease.over() else max(0, self._lease.left())

    @property
    def stopped(self) -> Stop | None:
        """An operator's request to stop the work, or None. The lock stays held until the block ends."""
        return self._lease.see_stop()

    @property
    def ended(self) -> bool:
        """The lock is lost, released or `stopped`, so all work under it must stop."""
        return bool(self.stopped) or self._lease.over()

    @property
    def lost(self) -> bool:
        """The lock ended before its block did, or a stop, cancellation, interrupt or timeout breaks the block off."""
        broken_off = self._lease.ending.broken_off if self._lease.ended else bool(self.stopped)
        return broken_off or bool(self._lease.loss())

    def check(self) -> None:
        """Raise LockLost unless the work may go on. After an operator's request, that is its subclass Stopped."""
        stop = self.stopped
        if stop and not self._lease.loss():
            raise stop_error(stop)
        if self._lease.over():
            raise LockLost(self._lease.lost_key or self.key, f"lost: {self._lease.loss() or 'its block has ended'}")

    def sleep(self, duration: Duration) -> None:
        """Sleep like time.sleep, but raise as soon as `check` would."""
        self._lease.wait(self._lease.must_stop, seconds("duration", duration, 0, math.inf))
        self.check()

    def on_end(self, callback: Callable[[], object]) -> None:
        """Call a function in another thread when the lock has `ended`. The release waits up to 1 s for it."""
        lease = self._lease

        def watch() -> None:
            try:
                lease.wait(lease.must_stop)
                lease.see_stop()
                callback()
            finally:
                thread.expect_end()
                lease.watchers.remove(watch)
                lease.notify()

        lease.watchers.append(watch)
        thread = Thread(f"watch {self.key}", watch)
        thread.start()

    def on_lost(self, callback: Callable[[], object]) -> None:
        """Like `on_end`, but only if the lock is `lost`."""
        self.on_end(lambda: callback() if self.lost else None)

    def cancel_on_end(self, task: F) -> F:
        """Cancel a task or future when the lock has `ended` for any reason, and return it."""

        def cancel() -> None:
            if isinstance(task, concurrent.futures.Future):
                task.cancel()
                return
            with suppress(RuntimeError):  # its event loop is closed
                task.get_loop().call_soon_threadsafe(task.cancel)

        self.on_end(cancel)
        return task

    def report(self, outcome: Outcome, *, exit: int = 0) -> None:
        """Choose the outcome that the end of the block reports. `exit` is an exit code or a signal's number.

        A later exception or loss overrides a success, except for `sys.exit(0)` and an operator's stop.
        """
        if outcome not in get_args(Outcome):
            raise ValueError(f"invalid outcome {outcome!r}: use one of {', '.join(get_args(Outcome))}")
        if type(exit) is not int or not 0 <= exit <= MAX_EXIT:
            raise ValueError(f"invalid exit {exit!r}: use a whole number from 0 to {MAX_EXIT}")
        if not self._work.is_job:
            raise ValueError("only a job has an outcome: pass job=True to hold")
        if self._lease.ended:
            raise RuntimeError("the outcome is already reported: call report inside the block")
        self._work.reported = Ending(outcome, exit)
