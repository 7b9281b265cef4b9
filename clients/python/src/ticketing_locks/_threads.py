"""The library's threads, and what makes it safe to fork after a hold.

A thread that has used TLS takes a global mutex of OpenSSL while it exits, after its Python code has ended. A child that
is forked in that moment inherits the locked mutex, and its first handshake waits for ever. So a hold returns only when
its threads are gone. Nothing here relies on Python's fork hooks, because uWSGI doesn't run them.

Threads are not kept for reuse: an idle one would make Python warn about each fork, and would have to exit at some time.
The only exception is the keeper of a busy process.
"""

import asyncio
import math
import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Generic, TypeVar

from ._values import now

# In seconds.
EXIT_WAIT = 1  # how long a caller waits for the threads that are about to end
SILENCE = 0.1  # a thread that has waited this long for a server is outside OpenSSL, and is not awaited
FIRST_PAUSE, MAX_PAUSE = 0.00005, 0.005  # between two looks at a thread
MAX_NAP = 0.0002  # replaces a longer pause in an event loop, which it blocks

T = TypeVar("T")


class PerProcess(Generic[T]):
    """A value that a forked child must not inherit, such as a mutex that may be locked."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values: dict[int, T] = {}
        if hasattr(os, "register_at_fork"):  # a descendant can get the process ID of an ancestor
            os.register_at_fork(after_in_child=self._values.clear)

    def get(self) -> T:
        pid = os.getpid()
        try:
            return self._values[pid]
        except KeyError:
            return self._values.setdefault(pid, self._create())


_ending: PerProcess[set["Thread"]] = PerProcess(set)


class Thread(threading.Thread):
    """A daemon thread. Callers of `settle` wait for it from `expect_end` on, at the latest when its function ends."""

    def __init__(
        self, name: str, function: Callable[[], object], *, is_brief: bool = False, renews: bool = False
    ) -> None:
        super().__init__(name=f"ticketing {name}", target=function, daemon=True)
        self.waits_since = math.inf  # for a server
        self.renews = renews  # so it must run no code of the application
        self._is_brief = is_brief
        self._process = os.getpid()
        self._starter = threading.get_native_id()

    def start(self) -> None:
        super().start()
        if self._is_brief:
            self.expect_end()

    def run(self) -> None:
        try:
            super().run()
        finally:
            self.expect_end()

    def expect_end(self) -> None:
        ending = _ending.get()
        ending.difference_update([thread for thread in ending.copy() if thread.is_gone()])
        ending.add(self)

    def is_running(self) -> bool:
        """Like is_alive, but also right in a child that was forked without Python's hooks."""
        return self._process == os.getpid() and self.is_alive()

    def is_gone(self) -> bool:
        """Before Python 3.13, join and is_alive don't cover the C library's clean-up. Only Linux shows its end."""
        if self.is_running():
            return False
        is_greenlet = self.native_id == self._starter
        return is_greenlet or not os.path.exists(f"/proc/self/task/{self.native_id}")


@contextmanager
def waiting() -> Iterator[None]:
    """Mark a block in which the current thread waits for a server, outside OpenSSL."""
    thread = threading.current_thread()
    if not isinstance(thread, Thread):
        yield
        return
    thread.waits_since = now()
    try:
        yield
    finally:
        thread.waits_since = math.inf


def is_main_thread() -> bool:
    return threading.get_ident() == threading.main_thread().ident


def must_settle() -> bool:
    return bool(_ending.get())


def settle(limit: float = math.inf) -> None:
    """Wait until the threads that are about to end are gone."""
    for pause in _pauses(limit):
        time.sleep(pause)


async def settle_async(limit: float) -> None:
    """Like `settle`. It doesn't use the loop's timers, which take a millisecond, and stand still under freezegun."""
    for pause in _pauses(limit):
        if pause > MAX_NAP:
            time.sleep(MAX_NAP)  # noqa: ASYNC251 - too short to delay other tasks
        await asyncio.sleep(0)


def _pauses(limit: float) -> Iterator[float]:
    ending = _ending.get()
    began, pause = now(), FIRST_PAUSE
    for thread in ending.copy() - {threading.current_thread()}:
        while now() - thread.waits_since < SILENCE:
            if thread.is_gone() or now() - began >= EXIT_WAIT:  # a stuck thread must not delay each later hold
                ending.discard(thread)
                break
            if now() - began >= limit:
                return
            yield pause
            pause = min(2 * pause, MAX_PAUSE)
