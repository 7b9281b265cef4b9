"""Lets a task use an iterator that blocks."""

import asyncio
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from contextvars import Context
from typing import Generic, TypeVar

from ._alarm import Alarm
from ._threads import Thread

LINGER = 5  # seconds for which the thread waits for the next fetch; an abandoned task may never close its fetcher

T = TypeVar("T")


class Fetcher(Generic[T]):
    """It has a thread of its own, because a wait can be endless, and would block the event loop's pool.

    The thread stays between two items, because its start blocks the event loop until the system has scheduled it.
    """

    def __init__(self, name: str, items: Iterator[T]) -> None:
        self._name, self._items = name, items
        self._alarm = Alarm()
        self._mutex = threading.RLock()  # only in plain with blocks, which a signal can't leave locked
        self._wanted: Future[T] | None = None
        self._thread: Thread | None = None
        self._is_closed = False

    async def fetch(self) -> T:
        """Return the next item. Only one task at a time may call this."""
        result: Future[T] = Future()
        with self._mutex:
            self._wanted = result
            self._alarm.ring()
            if not (self._thread and self._thread.is_running()):
                self._thread = Thread(self._name, self._run)
                self._thread.start()
        return await Context().run(asyncio.wrap_future, result)  # no work that an enclosing hold awaits

    def close(self) -> None:
        """Let the thread end as soon as the iterator returns."""
        self._is_closed = True
        self._alarm.ring()

    def _run(self) -> None:
        while result := self._await_fetch():
            if not result.set_running_or_notify_cancel():
                continue
            try:
                result.set_result(next(self._items))
            except Exception as error:
                result.set_exception(error)

    def _await_fetch(self) -> Future[T] | None:
        self._alarm.wait(0 if self._is_closed else LINGER)
        with self._mutex:
            result, self._wanted = self._wanted, None
            if not result:
                self._thread = None
        return result
