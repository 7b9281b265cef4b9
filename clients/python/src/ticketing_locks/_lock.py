"""A lock as the work sees it, and the count of its lease."""

import asyncio
import math
import os
import queue
import threading
from collections.abc import Callable
from contextlib import suppress

from ._errors import LockLost
from ._values import Duration, now, seconds

MARGIN = 1 / 20  # the part of the lease that the work gets for stopping
TICK = 1  # timers stand still while the machine sleeps, so waits read the clock this often


class Lease:
    """The state that the work and the renewing thread share.

    Readers compare it with the clock themselves, so a stuck thread can't hide a loss. It uses no Condition or
    Event: an exception from a signal handler can leave those locked.
    """

    def __init__(self, length: float) -> None:
        self.length = length
        self.ended = False  # the work is over, or will never start
        self.obstacle = ""  # why the last request failed
        self._end = math.inf  # until the grant
        self._loss = ""
        self._pid = os.getpid()
        self._mutex = threading.RLock()
        self._listeners: list[Callable[[], object]] = []

    def inherited(self) -> bool:
        return self._pid != os.getpid()

    def left(self) -> float:
        return self._end - now()

    def loss(self) -> str:
        """Return why the lock was lost, or "". A lost lock stays lost."""
        if self.inherited():
            return "it belongs to the parent process"
        with self._mutex:
            if self.left() <= 0:
                self.lose(f"the lease was not renewed in time: {self.obstacle or 'this process or the server paused'}")
            return self._loss

    def over(self) -> bool:
        return self.ended or bool(self.loss())

    def extend(self, valid_until: float) -> None:
        with self._mutex:
            if not self.loss():
                self._end, self.obstacle = valid_until - self.length * MARGIN, ""

    def lose(self, reason: str) -> None:
        with self._mutex:
            if not self._loss and not self.ended:
                self._loss = reason
                self.notify()

    def end(self) -> None:
        with self._mutex:
            self.loss()
            self.ended = True
        self.notify()

    def notify(self) -> None:
        for listener in self._listeners.copy():
            with suppress(RuntimeError):  # its event loop is closed
                listener()

    def wait(self, condition: Callable[[], bool], timeout: float = math.inf) -> bool:
        deadline = now() + timeout
        changes: queue.SimpleQueue[None] = queue.SimpleQueue()
        self._listeners.append(listener := lambda: changes.put(None))
        try:
            while not condition() and now() < deadline:
                with suppress(queue.Empty):
                    changes.get(timeout=self._step(deadline))
            return condition()
        finally:
            self._listeners.remove(listener)

    async def wait_async(self, condition: Callable[[], bool], limit: float = math.inf) -> None:
        deadline = now() + limit
        loop, changed = asyncio.get_running_loop(), asyncio.Event()
        self._listeners.append(listener := lambda: loop.call_soon_threadsafe(changed.set))
        try:
            while not condition() and now() < deadline:
                timer = loop.call_later(self._step(deadline), changed.set)
                await changed.wait()
                timer.cancel()
                changed.clear()
        finally:
            self._listeners.remove(listener)

    def _step(self, deadline: float) -> float:
        return max(0, min(TICK, deadline - now(), math.inf if self.over() else self.left()))


class Lock:
    """One grant of a key. Any thread may use it."""

    def __init__(self, lease: Lease, key: str, token: int, exclusive: bool, durable: bool) -> None:
        self._lease = lease
        self.key = key
        self.token = token
        """The fencing token: greater than that of every earlier grant."""
        self.exclusive = exclusive
        self.durable = durable
        """Tokens increase across restarts of the server."""

    def __repr__(self) -> str:
        return f"<Lock {self.key!r} token={self.token}>"

    @property
    def remaining(self) -> float:
        """The seconds for which the lock lasts without another renewal. 0 after its loss or release."""
        return 0 if self._lease.over() else max(0, self._lease.left())

    @property
    def lost(self) -> bool:
        """The lock ended before its block did, so the work must stop."""
        return bool(self._lease.loss())

    def check(self) -> None:
        """Raise LockLost unless the lock is still held."""
        if self._lease.over():
            raise LockLost(self.key, f"lost: {self._lease.loss() or 'its block has ended'}")

    def sleep(self, duration: Duration) -> None:
        """Sleep like time.sleep, but raise LockLost as soon as the lock ends."""
        self._lease.wait(self._lease.over, seconds("duration", duration, 0, math.inf))
        self.check()

    def on_lost(self, callback: Callable[[], object]) -> None:
        """Call a function in another thread if the lock is lost, such as `process.kill`."""

        def watch() -> None:
            if self._lease.wait(self._lease.over) and self.lost:
                callback()

        threading.Thread(target=watch, name=f"ticketing watch {self.key}", daemon=True).start()
